import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { namespacePath, namesOf } from '../../src/lab/names.ts';
import type { Lab } from '../../src/lab/spec.ts';

/** What a visitor has seen. */
export interface Visits {
  readonly good: number;
  /** A line for each failed request: its time, the address, and the error of curl. */
  readonly failed: readonly string[];
}

/** Requests that end after this many rounds, about an hour. */
const ROUNDS = 18_000;

/**
 * Requests a page from each address five times a second, from outside the cluster and with a new connection each time. The returned function
 * ends this.
 */
export function visitor(lab: Lab, addresses: readonly string[]): () => Promise<Visits> {
  const script = `
    i=0
    while [ "$i" -lt ${ROUNDS} ]; do
      i=$((i + 1))
      for at in ${addresses.join(' ')}; do
        said=$(curl -sS -m 3 -o /dev/null -w '%{http_code}' "http://$at/" 2>&1)
        if [ "$said" = 200 ]; then echo good; else echo "$(date +%T) $at $said" | tr '\\n' ' '; echo; fi
      done
      sleep 0.2
    done`;
  const child = spawn(
    'nsenter',
    [`--net=${namespacePath(namesOf(lab.name).operator)}`, 'bash', '-c', script],
    {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    },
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

/** A web server with two pods on different nodes, and its port on every node. For `kubectl apply`. */
export const WEB = {
  port: 30080,
  text: `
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
