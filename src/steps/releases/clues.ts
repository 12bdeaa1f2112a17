import { ADDON_NAMES } from '../../model/platform.ts';
import { API_CLUES } from '../base/clues.ts';
import type { Clue } from '../base/step.ts';
import { RELEASE_LABEL } from './release.ts';

/** A webhook that the API server must ask does not answer. */
export const WEBHOOK_CLUE: Clue = {
  match: /failed calling webhook "(?<WEBHOOK>[^"]+)"/,
  means:
    'the webhook WEBHOOK does not answer yet, and the API server accepts these objects only with its consent',
  try: 'run the command again when the pod of the webhook is ready. If it is, check that no NetworkPolicy or firewall blocks it for the control planes',
};

/** Why the installation of a release can fail. */
export function installClues(name: string): readonly Clue[] {
  const keep = ADDON_NAMES.some((one) => one === name)
    ? `. To keep your own installation, set platform.addons.${name}.install: false`
    : '';
  return [
    {
      match: /^! (?<OBJECT>\S+ \S+) belongs to someone/,
      means: 'OBJECT exists, and Landfall does not overwrite what it has not created',
      try: `delete the objects above, or let Landfall take them over: kubectl label KIND NAME ${RELEASE_LABEL}=${name}${keep}`,
    },
    {
      match: /^! (?<OBJECT>\S+ \S+) belongs to (?<OWNER>.+)/,
      means: 'OBJECT belongs to OWNER, and two owners would undo the changes of each other',
      try: `remove it in one of the two places, or set platform.managedBy if the other tool manages all add-ons${keep}`,
    },
    WEBHOOK_CLUE,
    {
      match: /^the chart has another result each time/,
      means: 'the chart generates a password or a certificate, and each apply would replace it',
      try: 'create the Secret with kubectl, and name it in the values; most charts call this existingSecret',
    },
    {
      match: /^the hook (?<HOOK>\S+) in (?<NAMESPACE>\S+) has not succeeded/,
      means: 'the chart runs HOOK during its installation, and it has failed or has not ended',
      try: 'kubectl -n NAMESPACE logs HOOK',
    },
    {
      match: /^Error: .*(values don't meet|execution error|parse error|template:|kubeVersion)/,
      means: 'the chart rejects its values or this version of Kubernetes',
      try: 'correct values or version in cluster.yaml, as the message says',
    },
    {
      match: /no matches for kind "(?<KIND>[^"]+)"/,
      means: 'the cluster does not know the kind KIND in this version',
      try: 'correct apiVersion and kind, or install the chart that defines the kind first',
    },
    {
      match: /field is immutable|updates to statefulset spec/,
      means: 'Kubernetes does not allow this change to an existing object',
      try: 'undo the change; or delete the object with kubectl, and run landfall apply to create it again',
    },
    {
      match:
        /is invalid: |field not declared in schema|failed to create typed patch|denied the request|namespaces "\S+" not found/,
      means: 'the API server rejects an object',
      try: 'correct the manifest or the values, as the message says',
    },
  ];
}

/** Why objects cannot be deleted. */
export const DELETION_CLUES: readonly Clue[] = [
  {
    match: /timed out waiting for the condition on (?<OBJECT>\S+)/,
    means: 'OBJECT is not deleted yet: a pod still uses it, or it has a finalizer that no controller removes',
    try: 'kubectl describe OBJECT, in its namespace',
  },
  WEBHOOK_CLUE,
  ...API_CLUES,
];
