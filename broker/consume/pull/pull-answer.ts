/** Sends a pull's answer. The header is made of prepared pieces, with the same bytes as `encodeCommand`. */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import {
  ANSWER_FLAG,
  binaryField,
  JAVA,
  Piece,
  putDecimal,
  responseCodes,
  VERSION,
  ViewCache,
} from '../../../protocol/mod.ts';
import type { DeliveryStore, QueueRead, ReadStatus } from '../../../store/mod.ts';

export type PullStatus = ReadStatus | 'OFFSET_RESET';

/** Maximum size of the header, plus the extra bytes that the last `Piece` may write past its end. */
export const PULL_HEADER_BYTES_MAX = 512;

export interface Asked {
  readonly opaque: number;
  readonly isBinary: boolean;
}

export interface Outcome {
  readonly status: PullStatus;
  readonly bodyBytes: number;
  /** The requested offset. */
  readonly offset: number;
  readonly nextOffset: number;
  readonly minOffset: number;
  readonly maxOffset: number;
  readonly topicSysFlag: number;
  readonly groupSysFlag: number;
  /** The id of the broker that the client should use for its next pull; 0 is the master. */
  readonly nextBrokerId: number;
  /** For static topics: what a client must add to the offsets of the messages. */
  readonly offsetDelta: number | undefined;
}

export function codeOf(status: PullStatus, offset: number): number {
  switch (status) {
    case 'FOUND':
      return responseCodes.SUCCESS;
    case 'NO_MATCHED_MESSAGE':
    case 'MESSAGE_WAS_REMOVING':
      return responseCodes.PULL_RETRY_IMMEDIATELY;
    case 'OFFSET_FOUND_NULL':
    case 'OFFSET_OVERFLOW_ONE':
      return responseCodes.PULL_NOT_FOUND;
    case 'NO_MESSAGE_IN_QUEUE':
      return offset === 0 ? responseCodes.PULL_NOT_FOUND : responseCodes.PULL_OFFSET_MOVED;
    case 'OFFSET_OVERFLOW_BADLY':
    case 'OFFSET_TOO_SMALL':
    case 'OFFSET_RESET':
      return responseCodes.PULL_OFFSET_MOVED;
  }
}

export type PutHeader = (output: Buffer, at: number) => number;

/**
 * Sends a header and the messages. Returns false if the log does not contain the expected records.
 * Throws `DiskError` if the log cannot be read. In both cases nothing is sent.
 *
 * Long ranges of the log are lent to the connection and sent without a copy. Ranges are short if
 * messages of other queues lie in between. A few short ranges are copied directly after the header.
 * Many short ranges are copied into a buffer of the store.
 */
export function sendMessages(
  connection: ServerConnection,
  read: QueueRead,
  store: DeliveryStore,
  putHeader: PutHeader,
): boolean {
  if (read.transfer === 'copy') {
    const at = connection.reserve(PULL_HEADER_BYTES_MAX + read.bytes);
    const start = putHeader(connection.output, at);
    if (!store.copy(read, connection.output, start)) return false;
    connection.outputEnd = start + read.bytes;
    return true;
  }
  const lent = store.lend(read);
  if (lent === undefined) return false;
  const at = connection.reserve(PULL_HEADER_BYTES_MAX);
  connection.outputEnd = putHeader(connection.output, at);
  connection.lend(lent.buffers, () => lent.giveBack());
  return true;
}

const views = new ViewCache();

/**
 * Encodes the header of an answer; a body of `bodyBytes` follows it. `PULL_HEADER_BYTES_MAX` bytes
 * must be free from `at` on. Returns the end of the header.
 */
export function putPullHeader(output: Buffer, at: number, asked: Asked, outcome: Outcome): number {
  const view = views.of(output);
  const end = asked.isBinary
    ? putBinary(view, at + 8, asked.opaque, outcome)
    : putJson(view, at + 8, asked.opaque, outcome);
  view.setInt32(at, end - at - 4 + outcome.bodyBytes);
  view.setInt32(at + 4, end - at - 8);
  if (asked.isBinary) view.setInt8(at + 4, 1);
  return end;
}

const piece = (text: string): Piece => new Piece(Buffer.from(text));
const jsonCode = piece('{"code":');
const jsonBroker = piece(',"extFields":{"suggestWhichBrokerId":"');
const jsonNext = piece('","nextBeginOffset":"');
const jsonMin = piece('","minOffset":"');
const jsonMax = piece('","maxOffset":"');
const jsonTopic = piece('","topicSysFlag":"');
const jsonGroup = piece('","groupSysFlag":"');
const jsonDelta = piece('","offsetDelta":"');
const jsonOpaque = piece(`"},"flag":${ANSWER_FLAG},"language":"JAVA","opaque":`);
const jsonEnds = perStatus((status) =>
  piece(`,"remark":"${status}","serializeTypeCurrentRPC":"JSON","version":${VERSION}}`),
);

function putJson(view: DataView, start: number, opaque: number, outcome: Outcome): number {
  const { status } = outcome;
  let at = putDecimal(view, jsonCode.put(view, start), codeOf(status, outcome.offset));
  at = putDecimal(view, jsonBroker.put(view, at), outcome.nextBrokerId);
  at = putDecimal(view, jsonNext.put(view, at), outcome.nextOffset);
  at = putDecimal(view, jsonMin.put(view, at), outcome.minOffset);
  at = putDecimal(view, jsonMax.put(view, at), outcome.maxOffset);
  if (outcome.offsetDelta !== undefined) {
    at = putDecimal(view, jsonDelta.put(view, at), outcome.offsetDelta);
  }
  at = putDecimal(view, jsonTopic.put(view, at), outcome.topicSysFlag);
  at = putDecimal(view, jsonGroup.put(view, at), outcome.groupSysFlag);
  at = putDecimal(view, jsonOpaque.put(view, at), opaque);
  return jsonEnds[status].put(view, at);
}

const OPAQUE_AT = 5;
const REMARK_AT = 17;

const binaryStarts = perStatus((status) => {
  const fixed = Buffer.alloc(REMARK_AT);
  fixed[2] = JAVA;
  fixed.writeInt16BE(VERSION, 3);
  fixed.writeInt32BE(ANSWER_FLAG, 9);
  fixed.writeInt32BE(status.length, REMARK_AT - 4);
  const fieldsBytes = Buffer.alloc(4);
  return new Piece(Buffer.concat([fixed, Buffer.from(status), fieldsBytes]));
});
const binaryBroker = new Piece(binaryField('suggestWhichBrokerId'));
const binaryNext = new Piece(binaryField('nextBeginOffset'));
const binaryMin = new Piece(binaryField('minOffset'));
const binaryMax = new Piece(binaryField('maxOffset'));
const binaryTopic = new Piece(binaryField('topicSysFlag'));
const binaryGroup = new Piece(binaryField('groupSysFlag'));
const binaryDelta = new Piece(binaryField('offsetDelta'));

function putBinary(view: DataView, start: number, opaque: number, outcome: Outcome): number {
  const { status } = outcome;
  let at = binaryStarts[status].put(view, start);
  view.setInt16(start, codeOf(status, outcome.offset));
  view.setInt32(start + OPAQUE_AT, opaque);
  at = putField(view, at, binaryBroker, outcome.nextBrokerId);
  at = putField(view, at, binaryNext, outcome.nextOffset);
  at = putField(view, at, binaryMin, outcome.minOffset);
  at = putField(view, at, binaryMax, outcome.maxOffset);
  if (outcome.offsetDelta !== undefined) {
    at = putField(view, at, binaryDelta, outcome.offsetDelta);
  }
  at = putField(view, at, binaryTopic, outcome.topicSysFlag);
  at = putField(view, at, binaryGroup, outcome.groupSysFlag);
  const fieldsAt = start + REMARK_AT + status.length + 4;
  view.setInt32(fieldsAt - 4, at - fieldsAt);
  return at;
}

/** Writes a field. The value's length precedes the value, but is filled in last. */
function putField(view: DataView, start: number, name: Piece, value: number): number {
  const from = name.put(view, start);
  const end = putDecimal(view, from, value);
  view.setInt32(from - 4, end - from);
  return end;
}

function perStatus<T>(make: (status: PullStatus) => T): Readonly<Record<PullStatus, T>> {
  return {
    FOUND: make('FOUND'),
    NO_MATCHED_MESSAGE: make('NO_MATCHED_MESSAGE'),
    MESSAGE_WAS_REMOVING: make('MESSAGE_WAS_REMOVING'),
    NO_MESSAGE_IN_QUEUE: make('NO_MESSAGE_IN_QUEUE'),
    OFFSET_FOUND_NULL: make('OFFSET_FOUND_NULL'),
    OFFSET_TOO_SMALL: make('OFFSET_TOO_SMALL'),
    OFFSET_OVERFLOW_ONE: make('OFFSET_OVERFLOW_ONE'),
    OFFSET_OVERFLOW_BADLY: make('OFFSET_OVERFLOW_BADLY'),
    OFFSET_RESET: make('OFFSET_RESET'),
  };
}
