/**
 * Refuses the sends of an overloaded server (`runtime/limits/overload.ts`). There may be many refusals
 * for each stored send, so nothing is decoded, and the answer is a copy with the request's `opaque`.
 */
import {
  ANSWER_FLAG,
  brokerRequests,
  encodeCommand,
  FATE_FIELD,
  type HeaderScan,
  ONEWAY_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import { OVERLOAD_REASON } from '../../../runtime/mod.ts';
import { toCommand } from '../command-to-send.ts';
import type { Outbox } from '../outbox.ts';

const SEND = brokerRequests.SEND_MESSAGE.code;
const SEND_V2 = brokerRequests.SEND_MESSAGE_V2.code;
const SEND_BATCH = brokerRequests.SEND_BATCH_MESSAGE.code;

const REFUSAL = {
  code: responseCodes.SYSTEM_BUSY,
  remark: OVERLOAD_REASON,
  fields: { [FATE_FIELD]: 'notStored' },
};
const LONGEST_OPAQUE = -(2 ** 31);
const BINARY = encodeCommand(toCommand(REFUSAL, 0, ANSWER_FLAG, 'ROCKETMQ'));
const BINARY_OPAQUE_START = 13;
const JSON_FRAME = encodeCommand(toCommand(REFUSAL, LONGEST_OPAQUE, ANSWER_FLAG, 'JSON'));
const JSON_OPAQUE_START = JSON_FRAME.indexOf(String(LONGEST_OPAQUE));
const JSON_OPAQUE_END = JSON_OPAQUE_START + String(LONGEST_OPAQUE).length;
const SPACE = 0x20;
const MINUS = 0x2d;
const ZERO = 0x30;
// JSON allows spaces before a number, so each `opaque` fits the same place.
JSON_FRAME.fill(SPACE, JSON_OPAQUE_START, JSON_OPAQUE_END);

/** A oneway send is never refused, because its sender would not learn of it. */
export function isAwaitedSend({ code, flag }: HeaderScan): boolean {
  const isSend = code === SEND_V2 || code === SEND_BATCH || code === SEND;
  return isSend && (flag & (ANSWER_FLAG | ONEWAY_FLAG)) === 0;
}

export function refuseLateSend({ serialization, opaque }: HeaderScan, outbox: Outbox): void {
  const frame = serialization === 'JSON' ? JSON_FRAME : BINARY;
  const start = outbox.reserve(frame.length);
  const { output } = outbox;
  output.set(frame, start);
  outbox.outputEnd = start + frame.length;
  if (frame === BINARY) output.writeInt32BE(opaque, start + BINARY_OPAQUE_START);
  else writeBefore(output, start + JSON_OPAQUE_END, opaque);
}

function writeBefore(output: Buffer, end: number, value: number): void {
  let at = end;
  let rest = Math.abs(value) >>> 0;
  do {
    const tens = (rest / 10) >>> 0;
    output[--at] = ZERO + rest - 10 * tens;
    rest = tens;
  } while (rest > 0);
  if (value < 0) output[at - 1] = MINUS;
}
