import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { namespacePath, namesOf } from '../../src/lab/names.ts';
import type { Lab } from '../../src/lab/spec.ts';

/** What a visitor has seen. */
export interface Visits {
  readonly good: number;
  /** A line for each failed request: its time, the address, and the error or status. */
  readonly failed: readonly string[];
}

/** Requests that end after this many rounds, about an hour. */
const ROUNDS = 18_000;

/**
 * Requests a page from each address five times a second, from outside the cluster and with a new connection each time. The returned function
 * ends this.
 */
export function visitor(lab: Lab, addresses: readonly string[]): () => Promise<Visits> {
  // One process: starting curl for each request would take a tenth of a core from the lab.
  const script = `
    for (let i = 0; i < ${ROUNDS}; i++) {
      for (const at of ${JSON.stringify(addresses)}) {
        const said = await new Promise((answered) =>
          http
            .get('http://' + at, { agent: false, signal: AbortSignal.timeout(3000) }, (answer) =>
              answer.on('end', () => answered(answer.statusCode)).on('error', answered).resume(),
            )
            .on('error', answered),
        );
        console.log(said === 200 ? 'good' : [new Date().toISOString(), at, said].join(' '));
      }
      await new Promise((rested) => setTimeout(rested, 200));
    }`;
  const child = spawn(
    'nsenter',
    [
      `--net=${namespacePath(namesOf(lab.name).operator)}`,
      process.execPath,
      '--input-type=module',
      '--eval',
      `import http from 'node:http';${script}`,
    ],
    { detached: true, stdio: ['ignore', 'pipe', 'ignore'] },
  );
  let text = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  return async () => {
    process.kill(-(child.pid ?? 0), 'SIGKILL');
    await once(child, 'close');
    const lines = text.split('\n').slice(0, -1);
    const failed = lines.filter((line) => line !== 'good');
    return { good: lines.length - failed.length, failed };
  };
}

/**
 * A web server with two pods on different nodes, and its port on every node. For `kubectl apply`.
 *
 * The processors of a lab are always busy, so a pod without a CPU request waits for seconds. kubeadm gives kube-proxy none, and it would still
 * send requests to a pod that has stopped. The LimitRange gives a request to the kube-proxy pods that an upgrade creates.
 */
export const WEB = {
  port: 30080,
  text: `
apiVersion: v1
kind: LimitRange
metadata: { name: cpu, namespace: kube-system }
spec: { limits: [{ type: Container, defaultRequest: { cpu: 50m } }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  template:
    metadata: { labels: { app: web } }
    spec:
      topologySpreadConstraints:
        - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchLabels: { app: web } } }
      containers:
        - name: web
          image: docker.io/library/nginx:1.28.0
          resources: { requests: { cpu: 20m } }
          readinessProbe: { httpGet: { path: /, port: 80 }, periodSeconds: 1, timeoutSeconds: 5 }
          # The Service stops sending requests before the web server stops.
          lifecycle: { preStop: { exec: { command: [sleep, "10"] } } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] }
`,
} as const;
