import { sh } from '../../shell/sh.ts';
import type { Scene } from '../../steps/base/phase.ts';
import { ETCD_FILES } from '../../steps/base/places.ts';
import type { Step } from '../../steps/base/step.ts';
import { timer, withoutTimer } from '../../steps/kinds/timer.ts';

const UNIT = 'landfall-host-metrics';
const PROGRAM = `/usr/local/sbin/${UNIT}`;

/** The folder from which node-exporter reads the output of the timer. */
export const HOST_METRICS = `/run/${UNIT}`;

const SCRIPT = sh`
  #!/bin/sh
  # Written by Landfall: metrics of this host that only root can read.
  umask 022
  mkdir -p ${HOST_METRICS} && cd ${HOST_METRICS} || exit 1
  {
    for file in /etc/kubernetes/pki/*.crt /etc/kubernetes/pki/etcd/*.crt /etc/kubernetes/admin.conf /etc/kubernetes/controller-manager.conf \
      /etc/kubernetes/scheduler.conf /var/lib/kubelet/pki/*-current.pem; do
      end=$(case $file in *.conf) sed -n 's/^ *client-certificate-data: //p' "$file" | base64 -d ;; *) cat "$file" ;; esac 2>/dev/null |
        openssl x509 -noout -enddate 2>/dev/null) || continue
      echo "landfall_certificate_expiry_seconds{file=\"$file\"} $(date -d "\${end#*=}" +%s)"
    done
    if [ -e ${ETCD_FILES.timer} ]; then
      echo "landfall_etcd_snapshot_seconds $({ echo 0; stat -c %Y ${ETCD_FILES.snapshots}/*.db 2>/dev/null; } | sort -n | tail -n 1)"
    fi
    if [ -e /run/reboot-required ]; then echo 'landfall_reboot_required 1'; fi
  } >new && mv new host.prom`;

/** The timer that measures what node-exporter cannot. Without `platform.monitoring`, it is removed. */
export function hostMetricsStep({ cluster }: Scene): Step {
  const step = timer(
    {
      id: 'monitoring/host-metrics',
      title: 'Report certificates and snapshots to Prometheus',
      why: 'node-exporter cannot read the certificates of the host or the snapshots of etcd. Without this timer, no alert would fire before a certificate expires.',
      see: ['https://github.com/prometheus/node_exporter#textfile-collector'],
    },
    {
      unit: UNIT,
      does: 'Write metrics of certificates and snapshots',
      program: { path: PROGRAM, content: `${SCRIPT.text}\n` },
      when: ['OnActiveSec=1', 'OnUnitInactiveSec=10min', 'AccuracySec=1'],
    },
  );
  const withFolder = {
    ...step,
    undo: sh`
    ${step.undo ?? sh``}
    rm -rf ${HOST_METRICS}`,
  };
  return cluster.platform?.monitoring === undefined
    ? withoutTimer(withFolder, 'Stop reporting to Prometheus', PROGRAM)
    : withFolder;
}
