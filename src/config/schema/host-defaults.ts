import type { Host } from '../../model/cluster.ts';
import { completeHost } from './defaults.ts';
import { host } from './host.ts';
import { defaultsOf } from './fields.ts';

/** The host settings when cluster.yaml has no `host` section. */
export const HOST_DEFAULTS: Host = completeHost(defaultsOf(host));
