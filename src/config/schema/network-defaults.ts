import { clusterFile } from './cluster.ts';
import { defaultsOf } from './fields.ts';

/** The network settings when cluster.yaml has no `network` section. */
export const NETWORK_DEFAULTS = defaultsOf(clusterFile.shape.network);
