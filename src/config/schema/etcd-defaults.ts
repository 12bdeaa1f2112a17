import type { EtcdSettings } from '../../model/etcd.ts';
import { etcd } from './etcd.ts';
import { defaultsOf } from './fields.ts';

/** The etcd settings when cluster.yaml has no `etcd` section. */
export const ETCD_DEFAULTS: EtcdSettings = defaultsOf(etcd);
