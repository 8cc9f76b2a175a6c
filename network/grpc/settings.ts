/** SETTINGS frames: encodes the server's frame, and reads the needed values from a peer's frame. */
import type { Frame } from './frame-reader.ts';
import {
  ConnectionError,
  ERROR,
  FLAG,
  HEADER_LIST_BYTES_MAX,
  HEADER_TABLE_BYTES,
  INT31_MAX,
  PAYLOAD_BYTES_MAX,
  RECEIVE_WINDOW_BYTES,
  SETTING,
  STREAMS_MAX,
} from './frames.ts';

const SETTING_BYTES = 6;
const RANGES = new Map<number, { min: number; max: number; code: number }>([
  [SETTING.ENABLE_PUSH, { min: 0, max: 1, code: ERROR.PROTOCOL }],
  [SETTING.INITIAL_WINDOW_SIZE, { min: 0, max: INT31_MAX, code: ERROR.FLOW_CONTROL }],
  [SETTING.MAX_FRAME_SIZE, { min: PAYLOAD_BYTES_MAX, max: 0xff_ffff, code: ERROR.PROTOCOL }],
]);

export const SERVER_SETTINGS = Buffer.concat([
  encodeSetting(SETTING.MAX_CONCURRENT_STREAMS, STREAMS_MAX),
  encodeSetting(SETTING.INITIAL_WINDOW_SIZE, RECEIVE_WINDOW_BYTES),
  encodeSetting(SETTING.MAX_HEADER_LIST_SIZE, HEADER_LIST_BYTES_MAX),
]);

export interface ClientSettings {
  initialWindow?: number;
  hasSmallerTable: boolean;
}

/** Undefined for an acknowledgement. Throws a `ConnectionError`. */
export function readSettings({
  buffer,
  start,
  end,
  flags,
  payloadBytes,
}: Frame): ClientSettings | undefined {
  const isAck = (flags & FLAG.ACK) !== 0;
  if (isAck ? payloadBytes > 0 : payloadBytes % SETTING_BYTES !== 0) {
    const expected = isAck ? '0' : `a multiple of ${SETTING_BYTES}`;
    throw new ConnectionError(
      ERROR.FRAME_SIZE,
      `Expected ${expected} bytes in SETTINGS, is ${payloadBytes}`,
    );
  }
  if (isAck) return undefined;
  const settings: ClientSettings = { hasSmallerTable: false };
  for (let at = start; at < end; at += SETTING_BYTES) {
    const id = buffer.readUInt16BE(at);
    const value = buffer.readUInt32BE(at + 2);
    checkRange(id, value);
    if (id === SETTING.INITIAL_WINDOW_SIZE) settings.initialWindow = value;
    if (id === SETTING.HEADER_TABLE_SIZE && value < HEADER_TABLE_BYTES) {
      settings.hasSmallerTable = true;
    }
  }
  return settings;
}

export function encodeSetting(id: number, value: number): Buffer {
  const bytes = Buffer.alloc(SETTING_BYTES);
  bytes.writeUInt16BE(id);
  bytes.writeUInt32BE(value, 2);
  return bytes;
}

function checkRange(id: number, value: number): void {
  const range = RANGES.get(id);
  if (range === undefined || (value >= range.min && value <= range.max)) return;
  throw new ConnectionError(
    range.code,
    `Expected setting ${id} from ${range.min} to ${range.max}, is ${value}`,
  );
}
