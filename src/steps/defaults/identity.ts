import { command, done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const IDENTITY: Subject = {
  title: 'Endpoint, certificates, identity',
  defaults: [
    {
      id: 'C01',
      what: 'All nodes use the address of the first control plane',
      consequence: 'You cannot add a second control plane, and you cannot replace the first one.',
      answer: done`Every cluster has a name for its API server from the start: ${step('control-plane/kubeadm-config', 'controlPlaneEndpoint: api.harbour.internal:6443')}. Each node resolves it (${step('prepare/endpoint-name')}). ${field('endpoint.address')} sets a name of your own, and ${field('endpoint.virtualIP')} an address that moves between the control planes. To change the endpoint of a running cluster, use ${command('apply')} with --move-endpoint.`,
    },
    {
      id: 'C02',
      what: 'The certificate of the API server lists only the name and address of its host and the internal names',
      consequence: 'Clients that use a public address, a tunnel or a load balancer reject the certificate.',
      answer: done`${step('control-plane/api-names')} adds the endpoint, the addresses of the node and the names in ${field('endpoint.names')}. You can add names later: no component restarts.`,
    },
    {
      id: 'C03',
      what: 'All certificates expire one year after the cluster was created, at the same minute',
      consequence: 'The whole control plane stops on that day.',
      answer: done`${step('control-plane/certificates')} renews them during an apply, and ${step('control-plane/renewal')} on each control plane automatically. ${field('certificates.validity')}, ${field('certificates.renewBefore')} and ${field('certificates.renewal')} control how long, when and whether.`,
    },
    {
      id: 'C04',
      what: 'The certificate authorities expire after ten years, and kubeadm cannot replace them',
      consequence: 'By then, few people remember how the cluster was created.',
      answer: done`${step('workloads/authorities')} warns one year before (${field('certificates.authorityNotice')}). ${field('certificates.authorityValidity')} sets how long they are valid. Landfall does not replace them either.`,
    },
    {
      id: 'C05',
      what: 'Each kubelet signs its own serving certificate',
      consequence:
        'Clients that read logs, open a shell or fetch metrics cannot tell a kubelet from an impostor at its address.',
      answer: done`${step('control-plane/serving')} lets kubelets request certificates from the cluster. ${field('certificates.kubelets')} keeps the default.`,
    },
    {
      id: 'C06',
      what: 'Nothing approves the certificate signing requests of kubelets',
      consequence: 'kubectl logs and exec fail with a TLS error, and again a year later.',
      answer: done`${step('serving/granted')} approves a request only if its name and address are those of the node in cluster.yaml. ${field('certificates.approval')} controls whether the control planes continue to do so automatically.`,
    },
    {
      id: 'C07',
      what: 'The API server accepts any certificate from a kubelet',
      consequence: 'An impostor at the address of a node receives what you type into kubectl exec.',
      answer: done`${step('serving/insisted')} requires certificates signed by the cluster, once every node has one. ${field('certificates.kubelets')} keeps the default.`,
    },
    {
      id: 'C08',
      what: 'super-admin.conf stays on the first control plane',
      consequence: 'A copy of this file has full access for a year. No RBAC rule can revoke it.',
      answer: done`${step('control-plane/super-admin')} removes it, and ${field('certificates.superAdmin')} keeps it. ${command('kubeconfig')} gives you admin.conf, whose rights come from an RBAC rule that you can delete.`,
    },
    {
      id: 'C09',
      what: 'A join token is valid for a day, and the encrypted control plane keys for two hours',
      consequence: 'A join on the next day fails, so people create tokens that never expire.',
      answer: done`${step('join/ticket')} creates a token for each join that is valid for 30 minutes, and ${step('join/no-tokens')} revokes it. There is no setting: the hosts that join are those in ${field('nodes')}.`,
    },
    {
      id: 'C10',
      what: 'The cluster-info ConfigMap is readable without login',
      consequence: 'A public API server shows its address and its certificate authority to everybody.',
      answer: otherwise`Joining hosts need it, and every TLS handshake shows the same. To protect a public API server, close its port: ${field('firewall.mode')} and ${step('firewall/rules')}.`,
    },
    {
      id: 'C11',
      what: 'All clusters use the same issuer for service account tokens',
      consequence: 'A cloud provider or a vault cannot tell the tokens of one cluster from those of another.',
      answer: done`${field('certificates.tokenIssuer')} sets the issuer of a new cluster, and ${step('control-plane/token-issuer')} checks that it stays the same. Landfall does not rotate the key.`,
    },
  ],
};
