/** An IP address and port as stored in records and message ids: 4 or 16 bytes, then an i32. */
import { hasBytesAt } from '../bytes/copy-compare.ts';
import { Failure } from '../failures/failures.ts';

export interface Host {
  readonly address: Buffer;
  readonly port: number;
}

export function hostBytes(isIpv6: boolean): 8 | 20 {
  return isIpv6 ? 20 : 8;
}

/** Reads a host. The address is copied, because the host may outlive the record's buffer. */
export function readHost(buffer: Buffer, position: number, bytes: 8 | 20): Host {
  const address = Buffer.alloc(bytes - 4);
  for (let at = 0; at < address.length; at++) address[at] = buffer[position + at] as number;
  return { address, port: buffer.readInt32BE(position + address.length) };
}

const KNOWN_HOSTS = 251;
/** A cache of recent hosts, indexed by a hash of port and address. A collision replaces the entry. */
const knownHosts = Array<Host | undefined>(KNOWN_HOSTS).fill(undefined);

/** Like `readHost`, but reuses the object of a recent host. `view` has the same bytes as the buffer. */
export function readKnownHost(
  buffer: Buffer,
  view: DataView,
  position: number,
  bytes: 8 | 20,
): Host {
  const port = view.getInt32(position + bytes - 4);
  const place = ((port ^ view.getInt32(position + bytes - 8)) & 0x3fff_ffff) % KNOWN_HOSTS;
  const known = knownHosts[place];
  const isKnown =
    known?.port === port &&
    known.address.length === bytes - 4 &&
    hasBytesAt(known.address, buffer, position);
  return isKnown ? known : (knownHosts[place] = readHost(buffer, position, bytes));
}

/** Returns the position after the host. */
export function writeHost(buffer: Buffer, { address, port }: Host, position: number): number {
  address.copy(buffer, position);
  return buffer.writeInt32BE(port, position + address.length);
}

/** Converts `10.0.0.1`, `2001:db8::1` or `::ffff:10.0.0.1` (which counts as IPv4) to bytes. */
export function parseIp(text: string): Buffer {
  const address = findIp(text);
  if (address !== undefined) return address;
  throw new Failure(
    'InvalidParameter',
    `Cannot use "${text}" as a host: expected an IPv4 or IPv6 address`,
  );
}

export function findIp(text: string): Buffer | undefined {
  const mapped = /^::ffff:(\d[\d.]*)$/i.exec(text);
  const dotted = mapped?.[1] ?? text;
  if (dotted.includes(':')) return findIpv6(dotted);
  const parts = dotted.split('.');
  if (parts.length !== 4) return undefined;
  const bytes = parts.map((part) => (/^\d{1,3}$/.test(part) ? Number(part) : 256));
  return bytes.every((byte) => byte <= 255) ? Buffer.from(bytes) : undefined;
}

function findIpv6(text: string): Buffer | undefined {
  const shortest = findShortestIpv6(text.replace(/%.*/s, ''));
  if (shortest === undefined) return undefined;
  const [head = '', tail = ''] = shortest
    .split('::')
    .map((half) => half.replaceAll(/([^:]+):?/g, (_, group: string) => group.padStart(4, '0')));
  return Buffer.from(head + tail.padStart(32 - head.length, '0'), 'hex');
}

/** Formats the address for people and for `ip:port` fields. IPv6 is written in its shortest form. */
export function formatIp(address: Buffer): string {
  if (address.length === 4) return `${address[0]}.${address[1]}.${address[2]}.${address[3]}`;
  const longest = address.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:');
  return findShortestIpv6(longest) ?? longest;
}

/** Node's parser of URLs checks and shortens the address, because the client may contain no library. */
function findShortestIpv6(text: string): string | undefined {
  if (!/^[\da-f:]+$/i.test(text)) return undefined;
  return URL.parse(`http://[${text}]`)?.hostname.slice(1, -1);
}
