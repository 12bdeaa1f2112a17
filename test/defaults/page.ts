import { cell } from '../../src/report/markup.ts';
import { answerCell } from './link.ts';
import type { Default, Subject } from '../../src/steps/defaults/item.ts';

const row = ({ id, what, consequence, answer }: Default): string =>
  `| ${id} | ${cell(what)} | ${cell(consequence)} | ${answerCell(answer)} |`;

const CIS = `## CIS Kubernetes Benchmark

Aqua Security's kube-bench (commit a73ce378, \`--benchmark cis-1.12\`) reports these failures on a lab cluster of one node with Kubernetes 1.36:

| check | it asks for | why Landfall differs |
|---|---|---|
| 1.1.12 | the data of etcd belong to a user etcd | kubeadm runs etcd as root. Only root can open the folder, and another owner would only add a user who can. |
| 1.2.30 | \`--service-account-extend-token-expiration=false\` | Programs that read their token only once would fail after an hour. If the metric \`serviceaccount_stale_tokens_total\` stays 0, set it in \`apiServer.args\`. |
| 1.3.7, 1.4.2 | the controller manager and the scheduler listen on 127.0.0.1 | Monitoring needs them (C12, C13). \`metrics.listen: localhost\` meets both checks, and 4.3.1 about kube-proxy. |
| 4.1.1 | mode 600 for the systemd unit of kubelet | The file comes from a public package, and systemd shows its content to every user anyway. |

Its warnings about a limit of processes and about seccomp (4.2.13, 4.2.14) are wrong: it does not read the files in the \`--config-dir\` of kubelet.`;

/** The text of docs/defaults.md. */
export function defaultsPage(subjects: readonly Subject[]): string {
  const head = [
    '# Questionable defaults of kubeadm',
    '<!-- Generated from src/steps/defaults. To update it: npm run generate -->',
    'kubeadm creates a cluster that works. Some of its defaults cause trouble only later: when a certificate expires, a disk fills up or a host dies. This page lists them with what Landfall does: the [step](steps.md) that changes the default, and the field of [cluster.yaml](cluster-yaml.md) that controls it.',
    'It describes a new cluster. An older one keeps its behavior until you [adopt the new defaults](settings.md#older-clusters). `landfall explain C19` shows a single entry.',
  ];
  const body = subjects.flatMap(({ title, defaults }) => [
    `## ${title}`,
    ['| | default | consequence | Landfall |', '|---|---|---|---|', ...defaults.map(row)].join('\n'),
  ]);
  return `${[...head, ...body, CIS].join('\n\n')}\n`;
}
