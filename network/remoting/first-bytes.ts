/**
 * Detects the protocol of a new connection from its first bytes, which may arrive in pieces.
 *
 * A frame is shorter than 16 MiB, so its length word starts with a zero. The other protocols start
 * with a larger byte.
 */
export type Opening = 'frames' | 'TLS' | 'PROXY protocol' | 'HTTP' | 'HTTP/2' | 'something else';

/** The highest first byte of a frame. It allows for a frame limit raised above 16 MiB. */
const FRAME_FIRST_BYTE_MAX = 0x0c;
const TLS_HANDSHAKE = 0x16;
export const PROXY_V1 = Buffer.from('PROXY ');
export const PROXY_V2 = Buffer.from('\r\n\r\n\0\r\nQUIT\n');

const starts: readonly (readonly [Opening, Buffer])[] = [
  ['PROXY protocol', PROXY_V1],
  ['PROXY protocol', PROXY_V2],
  ['HTTP/2', Buffer.from('PRI ')],
  ...['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'CONNECT', 'TRACE'].map(
    (method) => ['HTTP', Buffer.from(`${method} `)] as const,
  ),
];

/** Returns undefined if more bytes are needed. The longest entry of `starts` is always enough. */
export function detectProtocol(bytes: Buffer): Opening | undefined {
  const [first] = bytes;
  if (first === undefined) return undefined;
  if (first <= FRAME_FIRST_BYTE_MAX) return 'frames';
  if (first === TLS_HANDSHAKE) return 'TLS';
  const possible = starts.filter(([, start]) => hasSamePrefix(bytes, start));
  const whole = possible.find(([, start]) => bytes.length >= start.length);
  if (whole !== undefined) return whole[0];
  return possible.length > 0 ? undefined : 'something else';
}

function hasSamePrefix(bytes: Buffer, start: Buffer): boolean {
  const length = Math.min(bytes.length, start.length);
  return bytes.compare(start, 0, length, 0, length) === 0;
}
