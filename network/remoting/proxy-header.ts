/**
 * Reads the header of the PROXY protocol, versions 1 and 2, in which a load balancer passes on the
 * address of its client.
 *
 * In version 2, the fields after the addresses are skipped, because none of them matters here.
 */
import { Failure, formatIp, MalformedFrame, parseIp } from '../../protocol/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import { PROXY_V1, PROXY_V2 } from './first-bytes.ts';

export interface ProxyHeader {
  readonly bytes: number;
  /** The client's address; undefined if the balancer connects for itself or knows no address. */
  readonly source: Address | undefined;
}

/** Maximum size of a version 1 header, with two full IPv6 addresses and the line end. */
const V1_BYTES_MAX = 107;
/** The length field allows 64 KiB, but the addresses and a few extensions fit in this size. */
const V2_BYTES_MAX = 4096;
const V2_FIXED_BYTES = 16;
/** Size of an IP address, by address family (the upper four bits of the header's 14th byte). */
const ADDRESS_BYTES: Readonly<Record<number, number>> = { 1: 4, 2: 16 };

/** Undefined while the header is incomplete. Throws `MalformedFrame` if it cannot become valid. */
export function readProxyHeader(bytes: Buffer): ProxyHeader | undefined {
  return bytes[0] === PROXY_V1[0] ? readText(bytes) : readBinary(bytes);
}

function readText(bytes: Buffer): ProxyHeader | undefined {
  const end = bytes.subarray(0, V1_BYTES_MAX).indexOf('\r\n');
  if (end < 0 && bytes.length < V1_BYTES_MAX) return undefined;
  if (end < 0) throw new MalformedFrame(`PROXY header has no end in ${V1_BYTES_MAX} bytes`);
  const line = bytes.toString('latin1', 0, end);
  const [, family, host = '', , port = ''] = line.split(' ');
  if (family === 'UNKNOWN') return { bytes: end + 2, source: undefined };
  const isWhole = /^PROXY TCP[46](?: [\da-fA-F:.]+){2}(?: \d{1,5}){2}$/.test(line);
  if (!isWhole || Number(port) > 65_535) throw unreadable(line);
  return { bytes: end + 2, source: { host: plainIp(host, line), port: Number(port) } };
}

function readBinary(bytes: Buffer): ProxyHeader | undefined {
  if (bytes.length < V2_FIXED_BYTES) return undefined;
  const versionAndCommand = bytes.readUInt8(PROXY_V2.length);
  const family = bytes.readUInt8(PROXY_V2.length + 1) >> 4;
  const end = V2_FIXED_BYTES + bytes.readUInt16BE(PROXY_V2.length + 2);
  if (versionAndCommand >> 4 !== 2 || (versionAndCommand & 15) > 1) {
    throw new MalformedFrame(`PROXY header has version and command ${versionAndCommand}`);
  }
  if (end > V2_BYTES_MAX) {
    throw new MalformedFrame(`PROXY header may have ${V2_BYTES_MAX} bytes, is to have ${end}`);
  }
  if (bytes.length < end) return undefined;
  const length = ADDRESS_BYTES[family];
  const isLocal = (versionAndCommand & 15) === 0;
  if (isLocal || length === undefined) return { bytes: end, source: undefined };
  if (end < V2_FIXED_BYTES + 2 * length + 4) {
    throw new MalformedFrame(`PROXY header of ${end} bytes is too short for its addresses`);
  }
  const host = formatIp(bytes.subarray(V2_FIXED_BYTES, V2_FIXED_BYTES + length));
  const port = bytes.readUInt16BE(V2_FIXED_BYTES + 2 * length);
  return { bytes: end, source: { host, port } };
}

/** Normalizes an IP address, so that IPv6 has its shortest form, as everywhere else. */
function plainIp(host: string, line: string): string {
  try {
    return formatIp(parseIp(host));
  } catch (error) {
    if (error instanceof Failure) throw unreadable(line);
    throw error;
  }
}

function unreadable(line: string): MalformedFrame {
  return new MalformedFrame(`PROXY header cannot be read: ${JSON.stringify(line)}`);
}
