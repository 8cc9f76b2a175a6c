/** The numbers of HTTP/2 (RFC 9113), and the limits that this server announces. */

export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
/** Length (3 bytes), type, flags, stream id (4 bytes). */
export const FRAME_HEAD_BYTES = 9;
/** Before each gRPC message: whether it is compressed, and its length (4 bytes). */
export const MESSAGE_HEAD_BYTES = 5;
/** The largest stream id and the largest flow-control window. */
export const INT31_MAX = 0x7fff_ffff;
export const DEFAULT_WINDOW_BYTES = 65_535;

/** The maximum frame payload in both directions. It is the default, which every peer accepts. */
export const PAYLOAD_BYTES_MAX = 16_384;
export const HEADER_TABLE_BYTES = 4096;
export const HEADER_LIST_BYTES_MAX = 16_384;
/** The stream limit is high, because a consumer keeps one long poll open for each queue. */
export const STREAMS_MAX = 10_000;
/** The receive window of the connection and of each stream. It is refilled when half is used. */
export const RECEIVE_WINDOW_BYTES = 16 * 1024 * 1024;

export const FRAME = {
  DATA: 0,
  HEADERS: 1,
  PRIORITY: 2,
  RST_STREAM: 3,
  SETTINGS: 4,
  PUSH_PROMISE: 5,
  PING: 6,
  GOAWAY: 7,
  WINDOW_UPDATE: 8,
  CONTINUATION: 9,
} as const;

export const FLAG = { ACK: 1, END_STREAM: 1, END_HEADERS: 4, PADDED: 8, PRIORITY: 32 } as const;

export const SETTING = {
  HEADER_TABLE_SIZE: 1,
  ENABLE_PUSH: 2,
  MAX_CONCURRENT_STREAMS: 3,
  INITIAL_WINDOW_SIZE: 4,
  MAX_FRAME_SIZE: 5,
  MAX_HEADER_LIST_SIZE: 6,
} as const;

export const ERROR = {
  NONE: 0,
  PROTOCOL: 1,
  INTERNAL: 2,
  FLOW_CONTROL: 3,
  STREAM_CLOSED: 5,
  FRAME_SIZE: 6,
  REFUSED_STREAM: 7,
  CANCEL: 8,
  COMPRESSION: 9,
  ENHANCE_YOUR_CALM: 11,
} as const;

/** The peer broke the protocol. It gets the code and the message in a GOAWAY frame. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** A stream id or a window increment, without the reserved bit. */
export function readInt31(buffer: Buffer, at: number): number {
  return buffer.readInt32BE(at) & INT31_MAX;
}
