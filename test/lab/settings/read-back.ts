import { execText } from '../../depot/exec.ts';
import { expect } from 'vitest';
import { fromOutside } from '../../../src/lab/host.ts';
import type { Lab } from '../../../src/lab/spec.ts';
import { ETCDCTL } from '../etcd.ts';
import { onHost, wellOnHost } from '../harness.ts';

/* Reads the defaults of a new cluster back from the running components, never from their files. */

/** kubectl for the API server of the host on which it runs. */
export const KUBE = 'kubectl --kubeconfig /etc/kubernetes/admin.conf --server https://127.0.0.1:6443';

/** The arguments of a running program. One that has just lost its leadership gets a minute to start again. */
export const argumentsOf = async (lab: Lab, host: string, program: string): Promise<readonly string[]> =>
  (
    await wellOnHost(
      lab,
      host,
      `for _ in $(seq 60); do pid=$(pgrep -xo ${program.slice(0, 15)}) && break; sleep 1; done; cat /proc/$pid/cmdline`,
    )
  ).split('\0');

/** The configuration that the kubelet of a node runs with. */
export const kubeletConfig = async (lab: Lab, host: string, node = host): Promise<unknown> =>
  JSON.parse(await wellOnHost(lab, host, `${KUBE} get --raw /api/v1/nodes/${node}/proxy/configz`))
    .kubeletconfig;

async function expectKubelet(lab: Lab, host: string, node: string): Promise<void> {
  expect(await kubeletConfig(lab, host, node)).toMatchObject({
    seccompDefault: true,
    podPidsLimit: 4096,
    shutdownGracePeriod: '30s',
    systemReserved: { cpu: '100m', pid: '1000' },
    kubeReserved: { memory: expect.stringMatching(/Mi$/) },
    evictionHard: { 'memory.available': expect.not.stringMatching(/^100Mi$/), 'imagefs.available': '15%' },
  });
  const seen = await wellOnHost(
    lab,
    node,
    'systemd-inhibit --list; grep Seccomp: /proc/$(pgrep -xo flanneld)/status; curl -s 127.0.0.1:10249/proxyMode; stat -c " %a" /var/lib/kubelet/config.yaml',
  );
  expect(seen).toMatch(/kubelet.*shutdown.*Seccomp:\s2\nnftables 600/s);
}

async function expectMetrics(lab: Lab, host: string): Promise<void> {
  const address = lab.hosts.find(({ name }) => name === host)?.address;
  const urls = [
    `http://${address}:2381`,
    `http://${address}:10249`,
    `https://${address}:10257`,
    `https://${address}:10259`,
  ];
  const codes = (options: string): string =>
    urls.map((url) => `curl -sk ${options} -o /dev/null -w '%{http_code} ' ${url}/metrics || :`).join('; ');
  expect(await wellOnHost(lab, host, codes('-m 20 --retry 6 --retry-connrefused'))).toMatch(
    /200 .*200 .*40[13] .*40[13] $/,
  );
  expect(await execText([...fromOutside(lab, ['sh', '-c', codes("--noproxy '*' -m 0.3")])])).toContain(
    '000 000 000 000',
  );
}

async function expectApiServer(lab: Lab, host: string): Promise<void> {
  const name = `new-${Date.now()}`;
  const kube = `${KUBE} -n ${name}`;
  const ask = (script: string): Promise<string> => wellOnHost(lab, host, script);
  await ask(`${kube} create namespace ${name}; ${kube} create serviceaccount default || :
    ${kube} create secret generic word --from-literal=word=word-of-${name}
    ${kube} create configmap gone; ${kube} delete configmap gone`);

  const pod = `${kube} run one --image=none --dry-run=server`;
  expect((await onHost(lab, host, `${pod} --privileged`)).stderr).toContain('violates PodSecurity "baseline');
  expect(await ask(`${pod} -o 'jsonpath={.spec.tolerations[*].tolerationSeconds}'`)).toBe('60 60');

  const stored = await ask(`${ETCDCTL} get /registry/secrets/${name}/word --print-value-only`);
  expect(stored).toMatch(/^k8s:enc:secretbox:v1:/);
  expect(stored).not.toContain('word-of');

  const log = await ask(`grep ${name} /var/log/kubernetes-audit/audit.log`);
  expect(log).not.toContain(btoa(`word-of-${name}`));
  const entries = log
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(entries.find(({ verb }) => verb === 'delete')).toMatchObject({
    user: { username: 'kubernetes-admin' },
    objectRef: { resource: 'configmaps', name: 'gone' },
  });
  await ask(`${kube} delete namespace ${name} --wait=false`);
}

/** Fails unless a control plane, and the kubelets of these workers, run with the defaults of a new cluster. */
export async function expectNewDefaults(
  lab: Lab,
  host: string,
  workers: readonly string[] = [],
): Promise<void> {
  for (const program of ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
    expect(await argumentsOf(lab, host, program)).toContain('--profiling=false');
  await Promise.all([
    expectApiServer(lab, host),
    expectMetrics(lab, host),
    ...[host, ...workers].map((node) => expectKubelet(lab, host, node)),
  ]);
  const spread = `${KUBE} -n kube-system get pods -l k8s-app=kube-dns -o 'jsonpath={..whenUnsatisfiable}'`;
  expect(await wellOnHost(lab, host, spread)).toContain('DoNotSchedule DoNotSchedule');
}
