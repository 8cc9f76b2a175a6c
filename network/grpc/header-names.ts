/**
 * The header names that a server reads. Each has a slot: its position in the decoded values.
 * A name is looked up by its bytes, so no string is made for it.
 */

export const SLOT = {
  /** The header has no slot. The decoder adds its name and value to `listed`. */
  LISTED: -3,
  /** Not allowed in an HTTP/2 request. */
  FORBIDDEN: -2,
  IGNORED: -1,
  METHOD: 0,
  SCHEME: 1,
  PATH: 2,
  AUTHORITY: 3,
  CONTENT_TYPE: 4,
  ENCODING: 5,
  TIMEOUT: 6,
  TE: 7,
  CONTENT_LENGTH: 8,
} as const;

/** In the order of `SLOT`. */
const OWN_NAMES = [
  ':method',
  ':scheme',
  ':path',
  ':authority',
  'content-type',
  'grpc-encoding',
  'grpc-timeout',
  'te',
  'content-length',
];
const HTTP1_NAMES = [
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
];

const HYPHEN = 0x2d;

/** RFC 7541, appendix A. Indexes start at 1. */
const STATIC_TABLE = `:authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http
:scheme=https|:status=200|:status=204|:status=206|:status=304|:status=400|:status=404|:status=500
accept-charset|accept-encoding=gzip, deflate|accept-language|accept-ranges|accept
access-control-allow-origin|age|allow|authorization|cache-control|content-disposition
content-encoding|content-language|content-length|content-location|content-range|content-type|cookie
date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range
if-unmodified-since|last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization
range|referer|refresh|retry-after|server|set-cookie|strict-transport-security|transfer-encoding
user-agent|vary|via|www-authenticate`;

/** Milliseconds for `grpc-timeout`, text for the other slots. */
export type HeaderValue = string | number | undefined;

export interface HeaderField {
  slot: number;
  /** The header's name. Set only for `SLOT.LISTED`. */
  name: string;
  nameBytes: number;
  valueBytes: number;
  value: HeaderValue;
  hasValidValue: boolean;
}

export class HeaderNames {
  readonly slotCount: number;
  readonly metadataSlots: readonly number[];
  readonly staticTable: readonly HeaderField[];
  /** The headers that the plain HTTP service asks for, and that have a slot. */
  readonly httpSlots: readonly (readonly [name: string, slot: number])[];
  readonly #known: readonly Buffer[];
  readonly #listed: readonly Buffer[];

  /** `httpNames` are the `headerNames` of an `HttpService`. */
  constructor(metadataNames: readonly string[], httpNames: readonly string[] = []) {
    const names = [...new Set([...OWN_NAMES, ...metadataNames])];
    this.httpSlots = names.flatMap((name, slot) =>
      httpNames.includes(name) ? [[name, slot]] : [],
    );
    this.#listed = httpNames.map((name) => Buffer.from(name));
    this.slotCount = names.length;
    this.metadataSlots = metadataNames.map((name) => names.indexOf(name));
    this.#known = [...names, ...HTTP1_NAMES].map((name) => Buffer.from(name));
    this.staticTable = STATIC_TABLE.split(/[|\n]/).map((row) => {
      const [name = '', value = ''] = row.split('=');
      const slot = this.slotOf(Buffer.from(name), 0, name.length);
      const sizes = { nameBytes: name.length, valueBytes: value.length };
      return { slot, name, ...sizes, value, hasValidValue: true };
    });
  }

  slotOf(buffer: Buffer, start: number, end: number): number {
    const known = this.#known;
    for (let slot = 0; slot < known.length; slot++) {
      const name = known[slot];
      if (name !== undefined && hasBytes(name, buffer, start, end)) {
        return slot < this.slotCount ? slot : SLOT.FORBIDDEN;
      }
    }
    if (!isValidName(buffer, start, end)) return SLOT.FORBIDDEN;
    for (const name of this.#listed) {
      const stop = name[name.length - 1] === HYPHEN ? Math.min(end, start + name.length) : end;
      if (hasBytes(name, buffer, start, stop)) return SLOT.LISTED;
    }
    return SLOT.IGNORED;
  }
}

/** For a few bytes, faster than `Buffer.compare`. Runs backwards, as names mostly differ at the end. */
export function hasBytes(known: Uint8Array, buffer: Buffer, start: number, end: number): boolean {
  if (known.length !== end - start) return false;
  for (let index = end - start - 1; index >= 0; index--) {
    if (known[index] !== buffer[start + index]) return false;
  }
  return true;
}

/** Visible ASCII without colons and capital letters (RFC 9113, section 8.2.1). */
function isValidName(buffer: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = buffer[at] ?? 0;
    if (byte <= 0x20 || byte >= 0x7f || byte === 0x3a || (byte >= 0x41 && byte <= 0x5a)) {
      return false;
    }
  }
  return end > start;
}

/** No NUL, no line break, and no blank at either end (RFC 9113, section 8.2.1). */
export function isValidValue(buffer: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = buffer[at] ?? 0;
    if (byte > 0x20) continue;
    if (byte === 0 || byte === 0x0a || byte === 0x0d) return false;
    if ((byte === 0x20 || byte === 0x09) && (at === start || at === end - 1)) return false;
  }
  return true;
}
