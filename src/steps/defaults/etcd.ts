import { command, done, field, problem, step } from './answer.ts';
import type { Subject } from './item.ts';

export const ETCD: Subject = {
  title: 'etcd',
  defaults: [
    {
      id: 'C29',
      what: 'The database of etcd may grow to 2 GB',
      consequence:
        'When it is full, the API server only reads. Events and custom resources can fill it within a year.',
      answer: done`${step('etcd/settings', '--quota-backend-bytes=8589934592')} raises the quota, also on a running cluster, one control plane at a time. ${field('etcd.quota')} sets another size; etcd recommends 8Gi at most.`,
    },
    {
      id: 'C30',
      what: 'Deleted data leaves free space in the database file, which never shrinks',
      consequence: 'The file reaches its quota while most of it is empty.',
      answer: done`${step('etcd/upkeep', 'ask defrag')} defragments a database that is mostly free space, one member at a time and the leader last, after it has handed over. ${step('etcd/upkeep-timer')} runs it. ${field('etcd.defragment')} turns it off: a member does not answer for some seconds meanwhile.`,
    },
    {
      id: 'C31',
      what: 'Nothing makes snapshots of etcd',
      consequence:
        'After you lose most control planes, or delete a namespace by mistake, there is no backup to restore.',
      answer: done`${step('etcd/snapshot')} makes a snapshot every hour and verifies its checksum. ${field('etcd.snapshots.every')}, ${field('etcd.snapshots.keep')} and ${field('etcd.snapshots.days')} control how many are kept. They are on the disks of the control planes, readable only by root: copy them to another place yourself.`,
    },
    {
      id: 'C32',
      what: 'etcd shares a disk with images and logs',
      consequence:
        'etcd waits for the disk at every write. Above 10 ms, its members elect new leaders again and again, and API requests time out.',
      answer: done`${step('preflight/etcd-disk')} measures the disk before the cluster is created, and asks etcd afterwards. ${field('nodes[].slowDisk')} accepts a slower disk. You can mount a disk of its own at /var/lib/etcd.`,
    },
    {
      id: 'C33',
      what: 'The heartbeat interval is 100 ms, and the election timeout 1000 ms',
      consequence: 'Over a slow network or on a busy disk, etcd declares healthy members dead.',
      answer: done`${field('etcd.heartbeat')} and ${field('etcd.election')} change them, and ${step('etcd/settings', '--election-timeout=1000')} applies them. Landfall refuses two values that do not fit together: ${problem('etcd/election')}.`,
    },
    {
      id: 'C34',
      what: 'kubeadm joins any number of control planes',
      consequence:
        'With two control planes the cluster stops when either one fails. That is less reliable than one.',
      answer: done`${field('nodes[].role')} allows one, three, five or seven control planes, and ${problem('nodes/count')} refuses other numbers. ${command('node remove worker-2')} and ${step('join/quorum')} check the quorum before a node leaves or joins.`,
    },
    {
      id: 'C35',
      what: 'kubeadm chooses the version of etcd, but keeps a version that you have set yourself',
      consequence: 'After some upgrades, an old etcd runs with a new API server.',
      answer: done`${step('control-plane/kubeadm-config')} sets no version of etcd, so it follows ${field('kubernetes')}. ${step('control-plane/images')} pulls the image that kubeadm names.`,
    },
  ],
};
