import { done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const OBSERVABILITY: Subject = {
  title: 'Metrics and logs',
  defaults: [
    {
      id: 'C12',
      what: 'The controller manager serves its metrics only on 127.0.0.1',
      consequence: 'Prometheus reports it as down.',
      answer: done`${step('settings/kube-controller-manager', '--bind-address=0.0.0.0')} opens port 10257, which requires a login. ${step('settings/metrics-guard')} closes it to everything but pods, nodes and ${field('metrics.from')}. ${field('metrics.listen')} keeps the default.`,
    },
    {
      id: 'C13',
      what: 'The scheduler serves its metrics only on 127.0.0.1',
      consequence: 'Prometheus reports it as down.',
      answer: done`${step('settings/kube-scheduler', '--bind-address=0.0.0.0')} opens port 10259, with the same protection as in C12 (${field('metrics.listen')}).`,
    },
    {
      id: 'C14',
      what: 'etcd serves its metrics only on 127.0.0.1',
      consequence: 'No alert warns you of a full database or a slow disk.',
      answer: done`${step('etcd/settings', '--listen-metrics-urls=http://0.0.0.0:2381')} opens a port that serves only metrics (${field('metrics.listen')}). It has no login, so ${step('settings/metrics-guard')} closes it to other networks. Every pod can read it, unless a NetworkPolicy prevents that.`,
    },
    {
      id: 'C15',
      what: 'kube-proxy serves its metrics only on 127.0.0.1',
      consequence: 'Prometheus reports it as down.',
      answer: done`${step('settings/kube-proxy')} opens port 10249, with the same protection as in C14 (${field('metrics.listen')}).`,
    },
    {
      id: 'C16',
      what: 'There is no audit log',
      consequence: 'You cannot find out who deleted an object or read a Secret.',
      answer: done`${step('settings/audit-policy')} logs changes, requests of people and reads of Secrets to /var/log/kubernetes-audit/audit.log on each control plane. ${field('audit.rules')} adds rules, ${field('audit.files')} limits the size, and ${field('audit.enabled')} turns it off.`,
    },
    {
      id: 'C17',
      what: 'The control plane serves profiles at /debug/pprof',
      consequence: 'Profiles show internal details, and taking one slows the component down.',
      answer: done`${step('settings/kube-apiserver', '--profiling=false')} turns them off, and so do the steps of the other two components. ${field('metrics.profiling')} turns them on.`,
    },
    {
      id: 'C18',
      what: 'Events are deleted after one hour',
      consequence: 'In the morning, kubectl describe no longer shows what happened at night.',
      answer: otherwise`Events are stored in etcd, and a workload in a crash loop creates many. ${field('platform.logging')} keeps them outside of etcd. To keep them longer in etcd, set event-ttl in ${field('apiServer.args')}.`,
    },
  ],
};
