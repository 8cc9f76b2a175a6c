/** Bodies and files of POP consumption, with RocketMQ's abbreviated names. */
import {
  type BodyOf,
  body,
  bool,
  int,
  listOf,
  maybe,
  numberTableOf,
  oneOf,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';
import { versionAhead } from './canary.ts';

/** `b` of `batchAck`: Base64 of a little-endian bit set, in which bit 0 stands for `startOffset`. */
export function encodeAckBits(startOffset: number, offsets: readonly number[]): string {
  const bits = Buffer.alloc(((Math.max(startOffset, ...offsets) - startOffset) >> 3) + 1);
  for (const offset of offsets) {
    const bit = offset - startOffset;
    bits[bit >> 3] = (bits[bit >> 3] ?? 0) | (1 << (bit & 7));
  }
  return bits.toString('base64');
}

/** Returns a test for whether the bit set contains an offset. */
export function decodeAckBits(startOffset: number, encoded: string): (offset: number) => boolean {
  const bits = Buffer.from(encoded, 'base64');
  return (offset) => {
    const bit = offset - startOffset;
    return ((bits[Math.floor(bit / 8)] ?? 0) & (1 << (bit & 7))) !== 0;
  };
}

/** The messages that the last ordered pop took from a queue. */
export const orderInfo = body({
  /** The attempt id of the pop. */
  a: maybe(text),
  /** One bit for each acknowledged message. */
  cm: whole,
  /** The invisible time. */
  i: whole,
  /** When the queue was last consumed. */
  l: whole,
  /** The first queue offset, then the distance of each further offset from the first. */
  o: listOf(whole),
  /** By offset: how often the message was delivered before. */
  oc: maybe(numberTableOf(whole)),
  /** By offset: when the message is visible again, if that was changed. */
  ot: maybe(numberTableOf(whole)),
  popTime: whole,
  /** Only in Gantry: one bit for each message whose next delivery is no retry. */
  sp: maybe(whole),
});
export type OrderInfo = BodyOf<typeof orderInfo>;

/** `consumerOrderInfo.json`: by `topic@group` and queue. */
export const orderInfoTable = body({ table: tableOf(numberTableOf(orderInfo)) });
export type OrderInfoTable = BodyOf<typeof orderInfoTable>;

/** A message of the revive topic: a checkpoint (tag `ck`) or an acknowledgement (`ack`, `bAck`). */
export const reviveNote = body({
  /** In acknowledgements: one offset, or -1 and a list. */
  ao: maybe(whole),
  aol: maybe(listOf(whole)),
  /** In checkpoints: one bit for each acknowledged message. */
  bm: maybe(int),
  bn: maybe(text),
  c: text,
  /** In checkpoints: the distance of each message from `so`; if absent, `n` messages in a row. */
  d: maybe(listOf(whole)),
  it: maybe(whole),
  n: maybe(int),
  pt: whole,
  q: int,
  reviveTime: maybe(whole),
  ro: maybe(whole),
  so: whole,
  /** In checkpoints: the next delivery does not count as a retry. */
  sp: maybe(bool),
  t: text,
});
export type ReviveNote = BodyOf<typeof reviveNote>;

/** A group's state in one queue. The format is Gantry's: see `broker/pop/journal.ts`. */
const popJournalEntry = body({
  topic: text,
  group: text,
  queueId: int,
  /** Where the next pop begins; -1: the committed offset. If absent, `lock` and `ahead` stay too. */
  next: maybe(whole),
  lock: maybe(orderInfo),
  ahead: maybe(versionAhead),
  checkpoints: listOf(listOf(whole)),
  /** The indexes of the checkpoints whose next delivery is no retry. */
  suspended: maybe(listOf(whole)),
});
export type PopJournalEntry = BodyOf<typeof popJournalEntry>;

export const popJournalRecord = body({
  /** The records from this queue offset on contain the whole state. */
  from: whole,
  /** The log must be kept from this offset on. */
  neededFrom: whole,
  /** The state includes all revive notes before this offset of the timer topic; -1 if unknown. */
  notesEnd: whole,
  entries: listOf(popJournalEntry),
});
export type PopJournalRecord = BodyOf<typeof popJournalRecord>;

/** The unacknowledged message with the lowest offset in a queue. */
const oldestInFlight = body({
  queueOffset: whole,
  /** Its deliveries so far, including the current one. */
  attempts: whole,
  /** When it was popped. Without order, a new invisible time counts as a pop. */
  popTimestamp: whole,
  visibleTimestamp: whole,
});

const popQueueState = body({
  topic: text,
  queueId: int,
  inFlight: whole,
  oldest: maybe(oldestInFlight),
  /** Where the next pop begins. The committed offset may be behind it. */
  nextOffset: maybe(whole),
  /** Age of the oldest message that is in flight or not yet popped; 0 if there is none. */
  lagMs: whole,
  /** Whether the messages in flight were popped in order. */
  isOrdered: bool,
  /** Whether an order lock keeps the group from popping now. */
  isLocked: bool,
});
export type PopQueueState = BodyOf<typeof popQueueState>;

/** Only in Gantry: the answer to GET_POP_STATE. It has no queues if the group does not pop. */
export const popGroupState = body({
  queues: listOf(popQueueState),
  /** Messages that the group has received in the last minute, up to this moment. */
  recentDeliveries: whole,
  /** Only if the request names a message. The answer then has no queues. */
  stage: maybe(oneOf(['waiting', 'inFlight', 'passed'])),
});
export type PopGroupState = BodyOf<typeof popGroupState>;
