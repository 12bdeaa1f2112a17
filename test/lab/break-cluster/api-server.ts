import { expect, test } from 'vitest';
import type { Lab } from '../../../src/lab/spec.ts';
import type { Plan } from '../../../src/plan/plan.ts';
import type { RunEvent } from '../../../src/run/event.ts';
import { THOROUGH } from '../../thorough.ts';
import { type Desk, landfall, well, wellOnHost } from '../harness.ts';
import { eventually, live } from '../live.ts';
import { during, expectTold } from '../told.ts';

/** The API server of a one-node cluster hangs, pauses, or waits for a webhook. */
export function apiServerTests(lab: () => Lab, place: () => Desk): void {
  const byHand = (script: string): Promise<string> => wellOnHost(lab(), 'cp-0', script);
  /** Sends a signal to the API server's process. `STOP` makes it hang and keeps its connections open. */
  const signal = (script: string): Promise<string> =>
    byHand(
      `for p in /proc/[0-9]*; do if [ "$(cat "$p/comm" 2>/dev/null)" = kube-apiserver ]; then pid=\${p#/proc/}; fi; done\n${script}`,
    );
  const planned = async (): Promise<Plan> => JSON.parse((await well(place(), 'plan', '--json')).stdout);
  const open = ({ hosts }: Plan) =>
    hosts.flatMap((host) => host.findings.filter((f) => f.forecast !== 'right'));

  test('an API server hangs: plan waits for it once, and says why other steps are unknown', async () => {
    const healthy = await planned();
    expect(open(healthy)).toEqual([]);
    let hung: Plan | undefined;
    await during(
      () => signal('kill -STOP "$pid"'),
      () => signal('kill -CONT "$pid"'),
      async () => {
        hung = await planned();
      },
    );
    const found = open(hung as Plan);
    const ready = found.find((f) => f.step === 'control-plane/api-ready');
    expect(ready).toMatchObject({ forecast: 'wrong', reading: 'not ready' });
    expect(found.filter((f) => f.forecast !== 'unknown')).toEqual([ready]);
    // These steps check the host itself. They are unknown because of the steps before them.
    const silent = found.filter((f) => !/deadline exceeded|Client\.Timeout/.test(f.note ?? ''));
    expect(silent.map((f) => f.step)).toEqual([
      'control-plane/serving-settings',
      'control-plane/approver',
      'control-plane/serving',
      'network/conflist',
      'network/loaded',
      'network/bridge',
      'network/service-rules',
      'settings/kube-apiserver',
      'settings/kube-controller-manager',
      'settings/kube-scheduler',
      'secrets/active',
      'etcd/snapshot',
      'network/dns-answers',
    ]);
    expect(found.length - silent.length).toBeGreaterThan(8);
    expect((hung?.ms ?? Infinity) - healthy.ms).toBeLessThan(25_000);
    await eventually('the API server to be itself again', async () =>
      open(await planned()).length === 0 ? true : undefined,
    );
  });

  test('an API server pauses for a second now and then: plan stays empty', async () => {
    // With cgroup v1, systemd may not notice that the last process of a unit has ended. So the unit has a short timeout.
    const beat =
      'systemd-run -q --unit=slow --collect -p TimeoutStopSec=2 sh -c \'while kill -STOP "$0"; do sleep 1; kill -CONT "$0"; sleep 3; done\'';
    await during(
      () => signal(`${beat} "$pid"`),
      () => signal('systemctl stop slow; kill -CONT "$pid"'),
      async () => {
        for (let i = 0; i < 2; i += 1) expect(open(await planned())).toEqual([]);
        await byHand('systemctl is-active slow');
      },
    );
  });

  const RECORD = 'record/applied';
  const kubectl = 'kubectl --kubeconfig=/etc/kubernetes/admin.conf';
  const forget = `${kubectl} -n kube-system delete configmap landfall-applied --ignore-not-found`;
  /**
   * A webhook that must approve the record of the applied configuration. Landfall can always read the record, but write it only if the
   * webhook answers.
   */
  const webhook = `${kubectl} apply -f - <<'END'
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: gate
webhooks:
  - name: gate.landfall.test
    clientConfig:
      url: https://127.0.0.1:9444/
    failurePolicy: Fail
    sideEffects: None
    timeoutSeconds: 10
    admissionReviewVersions: [v1]
    rules:
      - apiGroups: ['']
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [configmaps]
    matchConditions:
      - name: record
        expression: object.metadata.name == "landfall-applied"
END
`;
  const silence =
    'systemd-run -q --unit=silence --collect perl -MIO::Socket::INET -e \'my $l = IO::Socket::INET->new(Listen => 100, LocalAddr => "127.0.0.1:9444") or die; sleep 1000\'';
  const ungated = () =>
    byHand(
      `${kubectl} delete validatingwebhookconfiguration gate --ignore-not-found; systemctl stop silence 2>/dev/null || :`,
    );

  test('the API server does not answer a request in time: apply repeats it', async () => {
    await during(
      () => byHand(`${forget}\n${silence}\n${webhook}`),
      ungated,
      async () => {
        const run = live(place(), lab().name, 'apply', '--yes', '--no-proof');
        const again = (e: RunEvent) =>
          e.is === 'output' && e.step === RECORD && e.text === 'no answer in time: trying again';
        expect(await run.first(again)).toBeDefined();
        await ungated();
        expect((await run.ended).status).toBe(0);
      },
    );
  });

  test('a webhook has no server: apply names it, and does not repeat the request', async () => {
    await during(
      () => byHand(`${forget}\n${webhook}`),
      ungated,
      async () => {
        const ended = await landfall(place(), 'apply', '--yes', '--no-proof');
        expectTold(ended, {
          exit: 1,
          code: RECORD,
          says: /gate\.landfall\.test.*webhook .*\(H83\).*get validatingwebhookconfigurations/,
        });
        expect(`${ended.stdout}${ended.stderr}`).not.toContain('trying again');
      },
    );
    await well(place(), 'apply', '--yes', '--no-proof');
  });

  test.runIf(THOROUGH)('an API server hangs during the last check of apply: apply waits for it', async () => {
    await byHand(forget);
    const run = live(place(), lab().name, 'apply', '--yes', '--no-proof');
    await during(
      async () => {
        await run.first((e) => e.is === 'step' && e.step === RECORD && e.state === 'made');
        await signal('kill -STOP "$pid"');
      },
      () => signal('kill -CONT "$pid"'),
      async () => {
        const waits = (e: RunEvent) =>
          e.is === 'step' && e.step === 'control-plane/api-ready' && e.state === 'waiting';
        expect(await run.first(waits)).toBeDefined();
      },
    );
    expect((await run.ended).status).toBe(0);
    expect((await well(place(), 'plan', '--exit-code')).status).toBe(0);
  });
}
