/** Ranges of IP addresses, written as an address or in CIDR notation. */
import ipaddr from 'ipaddr.js';
import { findIp } from '../../protocol/mod.ts';

type Ip = ipaddr.IPv4 | ipaddr.IPv6;

export interface AddressRange {
  readonly start: Ip;
  readonly bits: number;
}

const RANGE = /^([\da-f.:]+)(?:\/(\d{1,3}))?$/i;

/** The library's own parser is not used, because it reads `10.1` as an address and `010` as 8. */
export function parseRange(text: string): AddressRange | undefined {
  const [, host = '', digits] = RANGE.exec(text.trim()) ?? [];
  const bytes = findIp(host);
  if (bytes === undefined) return undefined;
  const bits = digits === undefined ? 8 * bytes.length : Number(digits);
  return bits <= 8 * bytes.length ? { start: ipaddr.fromByteArray([...bytes]), bits } : undefined;
}

export function isInRanges(host: string, ranges: readonly AddressRange[]): boolean {
  const bytes = findIp(host);
  if (bytes === undefined) return false;
  const address = ipaddr.fromByteArray([...bytes]);
  return ranges.some(
    ({ start, bits }) => address.kind() === start.kind() && address.match(start, bits),
  );
}
