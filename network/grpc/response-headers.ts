/** The header blocks of responses. They use no dynamic HPACK table, so they suit every connection. */

/** Clients accept 8 KiB of trailers by default. A status message takes up to 9 bytes per character. */
const MESSAGE_CHARACTERS_MAX = 800;

/** Indexes of the static table: 8 is `:status: 200`, 31 is the name `content-type`. */
const STATUS_200 = [0x80 | 8];
const CONTENT_TYPE = [0x0f, 31 - 0x0f, ...encodeString('application/grpc')];

export const RESPONSE_HEADERS = Buffer.from([...STATUS_200, ...CONTENT_TYPE]);
export const OK_TRAILERS = Buffer.from(encodeField('grpc-status', '0'));

export function trailersOf(status: number, message: string): Buffer {
  if (status === 0 && message === '') return OK_TRAILERS;
  return Buffer.from([
    ...encodeField('grpc-status', String(status)),
    ...(message === '' ? [] : encodeField('grpc-message', encodePercent(message))),
  ]);
}

/** The only header block of the response to a request that is refused before any method runs. */
export function refusalHeaders(httpStatus: number, status: number, message: string): Buffer {
  return Buffer.from([
    ...encodeField(':status', String(httpStatus)),
    ...CONTENT_TYPE,
    ...encodeField('grpc-accept-encoding', 'identity,gzip'),
    ...trailersOf(status, message),
  ]);
}

export function httpHeaders(status: number, headers: Readonly<Record<string, string>>): Buffer {
  let block = literalOf(':status', String(status));
  for (const name in headers) block += literalOf(name, headers[name] ?? '');
  return Buffer.from(block, 'latin1');
}

/** Like `encodeField`, but returns a string with one character for each byte. */
function literalOf(name: string, value: string): string {
  if (name.length >= 0x7f || value.length >= 0x7f) {
    return String.fromCharCode(...encodeField(name, value));
  }
  return `\0${String.fromCharCode(name.length)}${name}${String.fromCharCode(value.length)}${value}`;
}

/** Also encodes a space at either end of the text, because HTTP/2 forbids it in a value. */
function encodePercent(message: string): string {
  const text = message.slice(0, MESSAGE_CHARACTERS_MAX).toWellFormed();
  return text.replaceAll(/[^ -$&-~]+|^ | $/g, (part) => encodeURIComponent(part));
}

export function encodeField(name: string, value: string): number[] {
  return [0, ...encodeString(name), ...encodeString(value)];
}

function encodeString(ascii: string): number[] {
  const length = [Math.min(ascii.length, 0x7f)];
  let rest = ascii.length - 0x7f;
  for (; rest >= 0x80; rest >>= 7) length.push(0x80 | (rest & 0x7f));
  if (rest >= 0) length.push(rest);
  return [...length, ...Buffer.from(ascii)];
}
