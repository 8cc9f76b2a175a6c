/** Ranges of IP addresses, written as an address or in CIDR notation. */
import { findIp } from '../protocol/mod.ts';

export interface AddressRange {
  readonly address: Buffer;
  readonly bits: number;
}

const RANGE = /^(\d{1,3}(?:\.\d{1,3}){3}|[\da-f.]*:[\da-f:.]+)(?:\/(\d{1,3}))?$/i;

export function parseRange(text: string): AddressRange | undefined {
  const [, host, bits] = RANGE.exec(text.trim()) ?? [];
  const address = host === undefined ? undefined : findIp(host);
  if (address === undefined) return undefined;
  const range = { address, bits: bits === undefined ? 8 * address.length : Number(bits) };
  return range.bits <= 8 * address.length ? range : undefined;
}

export function isInRanges(host: string, ranges: readonly AddressRange[]): boolean {
  const address = findIp(host);
  return address !== undefined && ranges.some((range) => contains(range, address));
}

function contains({ address: start, bits }: AddressRange, address: Buffer): boolean {
  if (address.length !== start.length) return false;
  for (let at = 0; 8 * at < bits; at++) {
    const mask = 0xff00 >> Math.min(8, bits - 8 * at);
    if ((((start[at] ?? 0) ^ (address[at] ?? 0)) & mask) !== 0) return false;
  }
  return true;
}
