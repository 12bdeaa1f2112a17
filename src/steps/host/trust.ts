import { lines, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import type { Scene } from '../base/phase.ts';
import { OPTIONAL_FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { DEFAULT_FAMILY } from '../os/families.ts';

const BUNDLE = '/etc/ssl/certs/ca-certificates.crt';
const REFRESH = sh`update-ca-certificates --fresh >/dev/null`;

/** Adds the CAs of cluster.yaml to the list of trusted CAs on the host. */
export function trustSteps({ cluster }: Scene): readonly Step[] {
  const { trust } = cluster;
  if (trust === undefined) return [];
  const dir = OPTIONAL_FILES.authorities;
  const draft = `${dir}.new`;
  const write = trust.map(({ file, pem }) => sh`printf '%s' ${pem} >${`${draft}/${file}`}`);
  return [
    {
      id: 'trust/authorities',
      title: 'Install your CA certificates',
      why: 'Your registry, mirror or proxy may have a certificate from your own CA. Without that CA on the host, connections fail with "certificate signed by unknown authority". CAs that you remove from cluster.yaml are removed here too.',
      see: ['man 8 update-ca-certificates'],
      read: sh`
        for path in ${`${dir}/`}*; do
          if [ -e "$path" ]; then echo "\${path##*/} $(stat -c '%04a %U:%G' "$path") $(sha256sum <"$path" | cut -c 1-64)"; fi
        done | grep . || echo none`,
      want:
        trust.length === 0
          ? 'none'
          : trust
              .map(({ file, sha256 }) => `${file} 0644 root:root ${sha256}`)
              .sort()
              .join('\n'),
      make: sh`
        rm -rf ${draft}
        mkdir -p ${draft}
        ${lines(sh`:`, ...write)}
        find ${draft} -type f -exec sync {} +
        rm -rf ${dir}
        mv -T ${draft} ${dir}`,
      undo: sh`
        if [ -e ${dir} ] || [ -e ${draft} ]; then
          rm -rf ${dir} ${draft}
          ${REFRESH}
        fi`,
      clues: DISK_CLUES,
    },
    {
      id: 'trust/known',
      title: 'Update the list of trusted CAs',
      why: 'Programs read one list with all trusted CAs, not the single files. Until the list is updated, a new CA is not trusted, and a removed one still is.',
      see: ['man 8 update-ca-certificates'],
      after: ['trust/authorities'],
      read: sh`
        certs() { awk '/-BEGIN CERT/ { one = ""; next } /-END CERT/ { print one; next } { one = one $0 }' "$@" 2>/dev/null; }
        all=$(certs ${BUNDLE})
        {
          for path in ${`${dir}/`}*.crt; do
            [ -e "$path" ] || continue
            printf '%s\n' "$all" | grep -qxF -e "$(certs "$path")" || echo "\${path##*/} is not in the list"
          done
          find /etc/ssl/certs -xtype l -lname ${`${dir}/*`} -printf '%l was removed but is still trusted\n'
        } | grep . || echo 'up to date'`,
      want: 'up to date',
      make: REFRESH,
      clues: [
        {
          match: /update-ca-certificates: not found/,
          means: 'the package ca-certificates is not installed',
          try: `${DEFAULT_FAMILY.byHand.install} ca-certificates`,
        },
        ...DISK_CLUES,
      ],
    },
  ];
}
