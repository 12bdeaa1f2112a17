import { CEPH_NAMESPACE } from '../../model/storage.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Step } from '../base/step.ts';

/**
 * The warnings of Ceph that mean that a copy or a daemon is missing. Others, such as an earlier crash, can last for weeks and do not
 * make it less safe to stop a node. Every error counts too.
 */
const SERIOUS =
  '^((OSD|MON|MGR)_DOWN|PG_(AVAILABILITY|DEGRADED)|OBJECT_UNFOUND|POOL_NO_REDUNDANCY|TOO_FEW_OSDS|FS_(DEGRADED|WITH_FAILED_MDS)|MDS_INSUFFICIENT_STANDBY)$';

const REPORT = String.raw`{{with .status.ceph}}at {{.lastChecked}}{{"\n"}}{{with .capacity}}bytes {{.bytesUsed}} {{.bytesTotal}}{{"\n"}}{{end}}{{range $name, $check := .details}}check {{$name}} {{$check.severity}} {{$check.message}}{{"\n"}}{{end}}{{end}}`;

/**
 * Prints `bytes USED TOTAL`, and lines `problem TEXT` and `warning TEXT`. They come from the report that Rook writes into the CephCluster,
 * which a worker may read too.
 * @param since a time for `date -d`. An older report is a problem.
 */
export function cephReport(
  scene: Pick<Scene, 'cluster' | 'node' | 'facts'>,
  since: Shell = sh`'3 minutes ago'`,
): Shell {
  return sh`
    ${kubectl(scene)} -n ${CEPH_NAMESPACE} get cephcluster ${CEPH_NAMESPACE} -o go-template=${REPORT} |
      awk -v since="$(date -u -d ${since} +%FT%TZ)" -v serious=${SERIOUS} '
        $1 == "at" && $2 ~ /^[0-9]/ && $2 >= since { recent = 1 }
        $1 == "bytes"
        $1 == "check" { name = $2; kind = name ~ serious || $3 != "HEALTH_WARN" ? "problem " : "warning "; sub(/^check [^ ]* [^ ]* /, ""); print kind $0 " (" name ")" }
        END { if (!recent) print "problem Rook has no recent report on Ceph" }'`;
}

export const HEALTH_DETAIL = `kubectl -n ${CEPH_NAMESPACE} exec deploy/rook-ceph-tools -- ceph health detail`;

export const HEALTH_CLUES: readonly Clue[] = [
  {
    match: /\(POOL_NO_REDUNDANCY\)/,
    means: 'a pool has only one copy, so its volumes stop when one node stops',
    try: `give the pool three copies; ${HEALTH_DETAIL} names it`,
  },
  {
    match: /\((OSD|MON)_DOWN\)/,
    means: 'a disk or a node of Ceph is down, and a second failure could stop all volumes',
    try: `start or replace it, then run the same command again; ${HEALTH_DETAIL} names it`,
  },
  {
    match: /\(([A-Z_]+|error)\)/,
    means: 'Ceph has an error, or lacks copies or daemons; it continues to repair what it can',
    try: `run the same command again when landfall status shows Ceph as healthy; for the cause: ${HEALTH_DETAIL}`,
    isConsequence: true,
  },
  {
    match: /no recent report/,
    means: 'the operator of Rook does not run, or cannot reach Ceph',
    try: `kubectl -n ${CEPH_NAMESPACE} logs deploy/rook-ceph-operator`,
  },
];

/** Ceph has all its copies and daemons. */
export function healthyStep(scene: Scene, about: Pick<Step, 'id' | 'why'>): Step {
  return {
    ...about,
    title: 'Check the health of Ceph',
    see: ['https://docs.ceph.com/en/latest/rados/operations/health-checks/'],
    probes: [apiQuery(scene, 'ceph_report', cephReport(scene))],
    read: sh`probe ceph_report | awk 'sub(/^problem /, "") { print; any = 1 } END { if (!any) print NR ? "all data has its copies" : "no answer" }'`,
    want: 'all data has its copies',
    within: 600,
    awaits: 'Ceph to have all its copies',
    clues: HEALTH_CLUES,
  };
}
