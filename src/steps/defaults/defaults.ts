import { ETCD } from './etcd.ts';
import { HOSTS } from './hosts.ts';
import { IDENTITY } from './identity.ts';
import { NETWORK } from './network.ts';
import { NODES } from './nodes.ts';
import { OBSERVABILITY } from './observability.ts';
import { SECURITY } from './security.ts';
import type { Default, Subject } from './item.ts';

/** The questionable defaults, for docs/defaults.md, `explain` and the runbook. A test checks that each step and field in them exists. */
export const SUBJECTS: readonly Subject[] = [IDENTITY, OBSERVABILITY, SECURITY, ETCD, NODES, NETWORK, HOSTS];

/** All defaults, in the order of their numbers. */
export const DEFAULTS: readonly Default[] = SUBJECTS.flatMap(({ defaults }) => defaults);
