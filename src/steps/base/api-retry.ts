import { PROBE_TIMEOUT } from '../../shell/compile.ts';
import { TIMED_OUT } from './clues.ts';
import type { Probe, Step } from './step.ts';

/** Seconds that an overloaded API server may take to return what was just written to it. */
const PATIENCE = 30;

/**
 * What kubectl prints when the API server, or etcd behind it, did not answer in time, is just starting, or closed the connection, as when a
 * virtual address moves. The request may or may not have been carried out. An extended regular expression.
 */
export const API_TIMEOUT_PATTERN = [
  PROBE_TIMEOUT,
  TIMED_OUT,
  'connection reset by peer',
  'client connection lost',
  'when reading response body',
  'Unable to connect to the server: .*(EOF|GOAWAY)',
  'was refused - did you specify',
  '\\[-\\][a-z0-9/-]+ failed: reason withheld',
  'etcdserver: (request timed out|leader changed)',
  'Error from server \\((Timeout|TooManyRequests|ServiceUnavailable)\\)',
  'currently unable to handle the request',
].join('|');

/** The fields that repeat a change which needs the API server, for steps whose check does not. */
export const API_RETRY = { again: API_TIMEOUT_PATTERN, within: PATIENCE, awaits: 'the API server' } as const;

const asksApi = ({ name, needs, partOf }: Probe): boolean =>
  name === 'api' || [needs, partOf].some((other) => other !== undefined && asksApi(other.probe));

/**
 * Repeats a step that writes to the API server when one answer is missing, because etcd or the host was busy for a moment. Both the change
 * and the check are repeated, for a time that the step can set itself. A step that restarts something runs only once: whether it has
 * restarted must be checked first.
 */
export function withApiRetry(step: Step): Step {
  if (step.make === undefined || !(step.probes ?? []).some(asksApi)) return step;
  return {
    ...step,
    ...(step.disturbs === undefined ? { again: step.again ?? API_TIMEOUT_PATTERN } : {}),
    ...(step.within === undefined ? { within: PATIENCE, awaits: 'the API server' } : {}),
  };
}
