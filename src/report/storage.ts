import { type Disk, diskName } from '../model/disk.ts';
import type { Facts } from '../model/facts.ts';
import { dataPlaces, ROOK_FOLDER, type StorageStatus } from '../model/storage.ts';
import type { Look } from './look.ts';
import { pad, padLeft, printable, width } from './width.ts';
import { bytes } from './words.ts';

/** The part of `landfall status` about storage. */
export function storageLines(all: readonly StorageStatus[], { paint, signs }: Look): readonly string[] {
  return [
    paint.strong('Storage'),
    ...all.flatMap(({ name, healthy, used, total, reasons, warnings }) => {
      const room =
        total === 0
          ? ''
          : ` ${signs.dot} ${bytes(used)} of ${bytes(total)} used (${Math.round((100 * used) / total)} %)`;
      return [
        `  ${healthy ? paint.right(signs.right) : paint.wrong(signs.wrong)} ${name} is ${healthy ? '' : 'not '}healthy${room}`,
        ...reasons.map((reason) => `      ${printable(reason)}`),
        ...warnings.map((warning) => `      ${paint.differs('warning:')} ${printable(warning)}`),
      ];
    }),
  ];
}

/** Says where the data of volumes stays when these hosts leave the cluster; empty if they have none. */
export function keptDataText(hosts: Readonly<Record<string, Pick<Facts, 'storage'>>>): string {
  const places = dataPlaces(hosts);
  if (places.length === 0) return '';
  const hasCeph = Object.values(hosts).some(({ storage }) =>
    storage?.some(({ path }) => path === ROOK_FOLDER),
  );
  return [
    'The data of volumes stays here:',
    ...places.map((place) => `  ${printable(place)}`),
    hasCeph
      ? `The keys and monitor data of Ceph stay in ${ROOK_FOLDER}/kept-*. To erase a disk: landfall disks wipe NODE DISK`
      : 'Delete it there when you no longer need it.',
    '',
  ].join('\n');
}

function usable({ state, paths }: Disk, { paint }: Look): string {
  if (state === 'unusable') return 'no';
  if (paths.length === 0) return 'no stable name';
  return { empty: paint.right('yes'), ceph: 'in use', data: paint.differs('after a wipe') }[state];
}

/** A table of disks. */
export function disksTable(disks: readonly Disk[], look: Look): readonly string[] {
  const head = ['NODE', 'DISK', 'SIZE', 'TYPE', 'USABLE', 'CONTENT'];
  const rows = [
    head.map((word) => look.paint.faint(word)),
    ...disks.map((disk) => [
      disk.host,
      printable(diskName(disk)),
      bytes(disk.bytes),
      printable(disk.type),
      usable(disk, look),
      printable(disk.content),
    ]),
  ];
  const columns = head.map((_, i) => Math.max(...rows.map((row) => width(row[i] ?? ''))));
  return rows.map((row) =>
    row
      .map((cell, i) => (head[i] === 'SIZE' ? padLeft : pad)(cell, columns[i] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
