/** The record types and response codes used here (RFC 1035, sections 3.2.2 and 4.1.1). */
const TYPE_A = 1;
const CLASS_IN = 1;
const NXDOMAIN = 3;
const NOT_IMPLEMENTED = 4;

/** The name in the question, in lower case, and the offset after it; undefined if it is incomplete or compressed. */
function readName(
  packet: Buffer,
  start: number,
): { readonly name: string; readonly end: number } | undefined {
  const labels: string[] = [];
  for (let at = start; ; ) {
    const length = packet[at];
    if (length === undefined || length > 63) return undefined;
    if (length === 0) return { name: labels.join('.').toLowerCase(), end: at + 1 };
    if (at + 1 + length > packet.length) return undefined;
    labels.push(packet.toString('latin1', at + 1, at + 1 + length));
    at += 1 + length;
  }
}

/**
 * The answer of a name server with these names and their IPv4 addresses. For all other names it answers at once that they do not exist.
 * Without it, a lab host's resolver would wait five seconds for every unknown name. Undefined if the packet is not a query (RFC 1035,
 * section 4.1).
 */
export function dnsAnswer(query: Buffer, names: ReadonlyMap<string, string>): Buffer | undefined {
  if (query.length < 17 || query.readUInt16BE(4) !== 1 || ((query[2] ?? 0) & 0x80) !== 0) return undefined;
  const asked = readName(query, 12);
  if (asked === undefined || asked.end + 4 > query.length) return undefined;
  const question = query.subarray(12, asked.end + 4);
  const opcode = ((query[2] ?? 0) >> 3) & 15;
  const address = names.get(asked.name) ?? addressInName(asked.name);
  const isAddress =
    query.readUInt16BE(asked.end) === TYPE_A && query.readUInt16BE(asked.end + 2) === CLASS_IN;
  const records = address !== undefined && isAddress && opcode === 0 ? [addressRecord(address)] : [];
  const code = opcode !== 0 ? NOT_IMPLEMENTED : address === undefined ? NXDOMAIN : 0;
  const head = Buffer.alloc(12);
  query.copy(head, 0, 0, 2);
  // An authoritative response, with the opcode of the question and its recursion flag. Recursion is available.
  head[2] = 0x84 | (opcode << 3) | ((query[2] ?? 0) & 1);
  head[3] = 0x80 | code;
  head.writeUInt16BE(1, 4);
  head.writeUInt16BE(records.length, 6);
  return Buffer.concat([head, question, ...records]);
}

/** The address that a name spells: `shop.10-77-1-240.test` leads to 10.77.1.240. So every address of a lab has a domain. */
function addressInName(name: string): string | undefined {
  return /(?:^|\.)(10(?:-\d{1,3}){3})\.test$/.exec(name)?.[1]?.replaceAll('-', '.');
}

/** An address record for the name in the question (a pointer to offset 12), valid for a minute. */
function addressRecord(address: string): Buffer {
  const fixed = Buffer.from([0xc0, 12, 0, TYPE_A, 0, CLASS_IN, 0, 0, 0, 60, 0, 4]);
  return Buffer.concat([fixed, Buffer.from(address.split('.').map(Number))]);
}
