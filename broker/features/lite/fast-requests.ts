/**
 * The fast paths of lite pops and acknowledgements. They read the header in place and answer without
 * promises. `consumer-handlers.ts` does the work itself, and also takes all unusual headers.
 */

import {
  answer,
  type FastHandler,
  OPEN_REQUESTS_MAX,
  type Outgoing,
  type ServerConnection,
} from '../../../network/remoting/mod.ts';
import {
  ACCESS_FIELDS,
  brokerRequests,
  type HeaderScan,
  NamedFields,
  ONEWAY_FLAG,
  responseCodes,
  type Serialization,
} from '../../../protocol/mod.ts';
import type { Safety, SafetyWaiter } from '../../storing/journal/log-tables.ts';
import { acknowledge, isLite, responseOf, startPop } from './consumer-handlers.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import type { PopListener, Popped } from './lite-pop.ts';

const ACK = { consumerGroup: 0, topic: 1, queueId: 2, extraInfo: 3, offset: 4, liteTopic: 5 };
const POP = {
  consumerGroup: 0,
  topic: 1,
  clientId: 2,
  maxMsgNum: 3,
  invisibleTime: 4,
  pollTime: 5,
  bornTime: 6,
  attemptId: 7,
  hasSubscribed: 8,
  asksRemoved: 9,
};
const FLAGS: ReadonlyMap<string | undefined, boolean> = new Map([
  ['true', true],
  ['false', false],
]);
const IGNORED = ['bname', ...ACCESS_FIELDS];
const DONE: Outgoing = { code: responseCodes.SUCCESS };

export interface FastLiteParts {
  readonly lite: LiteConsumers;
  readonly onDone: (name: string, code: number, durationMs: number) => void;
}

export function fastLiteAck(parts: FastLiteParts): FastHandler {
  const { lite } = parts;
  const fields = new NamedFields([...Object.keys(ACK), ...IGNORED]);
  return (scan, buffer, connection) => {
    if (!lite.hasGroups || !isUsual(scan, connection) || !fields.find(scan, buffer)) return false;
    const header = readAck(fields, scan, buffer);
    if (header === undefined || !isLite(lite, header)) return false;
    const request = new OpenRequest(parts, 'ACK_MESSAGE', scan, connection);
    try {
      acknowledge(lite, header);
      request.answerWhenSafe(DONE);
    } catch (error) {
      request.onRefused(error);
    }
    return true;
  };
}

export function fastLitePop(parts: FastLiteParts): FastHandler {
  const fields = new NamedFields([...Object.keys(POP), ...IGNORED]);
  return (scan, buffer, connection) => {
    if (!isUsual(scan, connection) || !fields.find(scan, buffer)) return false;
    const header = readPop(fields, scan, buffer);
    if (header === undefined) return false;
    const request = new OpenRequest(parts, 'POP_LITE_MESSAGE', scan, connection);
    try {
      startPop(parts.lite, connection, header, request);
    } catch (error) {
      request.onRefused(error);
    }
    return true;
  };
}

function isUsual({ flag }: HeaderScan, { openRequests }: ServerConnection): boolean {
  return (flag & ONEWAY_FLAG) === 0 && openRequests < OPEN_REQUESTS_MAX;
}

function readAck(fields: NamedFields, scan: HeaderScan, buffer: Buffer) {
  const liteTopic = fields.text(scan, buffer, ACK.liteTopic);
  if (liteTopic === undefined) return undefined;
  const consumerGroup = fields.text(scan, buffer, ACK.consumerGroup);
  const topic = fields.text(scan, buffer, ACK.topic);
  const extraInfo = fields.text(scan, buffer, ACK.extraInfo);
  const queueId = fields.number(scan, buffer, ACK.queueId);
  const offset = fields.number(scan, buffer, ACK.offset);
  if (!consumerGroup || !topic || !extraInfo || queueId !== 0 || !(offset >= 0)) return undefined;
  return { consumerGroup, topic, extraInfo, liteTopic, queueId, offset };
}

function readPop(fields: NamedFields, scan: HeaderScan, buffer: Buffer) {
  const consumerGroup = fields.text(scan, buffer, POP.consumerGroup);
  const topic = fields.text(scan, buffer, POP.topic);
  const clientId = fields.text(scan, buffer, POP.clientId);
  const attemptId = fields.text(scan, buffer, POP.attemptId, '');
  const hasSubscribed = FLAGS.get(fields.text(scan, buffer, POP.hasSubscribed, 'false'));
  const asksRemoved = FLAGS.get(fields.text(scan, buffer, POP.asksRemoved, 'false'));
  const maxMsgNum = fields.number(scan, buffer, POP.maxMsgNum);
  const invisibleTime = fields.number(scan, buffer, POP.invisibleTime);
  const pollTime = fields.number(scan, buffer, POP.pollTime);
  const bornTime = fields.number(scan, buffer, POP.bornTime, 0);
  if (!consumerGroup || !topic || !clientId || attemptId === undefined) return undefined;
  if (hasSubscribed === undefined || asksRemoved === undefined) return undefined;
  if (maxMsgNum !== (maxMsgNum | 0) || Number.isNaN(invisibleTime + pollTime + bornTime)) {
    return undefined;
  }
  return {
    consumerGroup,
    topic,
    clientId,
    attemptId,
    hasSubscribed,
    asksRemoved,
    maxMsgNum,
    invisibleTime,
    pollTime,
    bornTime,
  };
}

class OpenRequest implements PopListener, SafetyWaiter {
  readonly flag = 0;
  readonly opaque: number;
  readonly serialization: Serialization;
  readonly #parts: FastLiteParts;
  readonly #name: string;
  readonly #connection: ServerConnection;
  readonly #startMs: number;
  #outcome = DONE;

  constructor(parts: FastLiteParts, name: string, scan: HeaderScan, connection: ServerConnection) {
    this.opaque = scan.opaque;
    this.serialization = scan.serialization;
    this.#parts = parts;
    this.#name = name;
    this.#connection = connection;
    this.#startMs = parts.lite.parts.clock.monotonicMs();
    connection.openRequests++;
  }

  onPopped(popped: Popped): void {
    const { code, remark, header, body } = responseOf(popped);
    const fields = brokerRequests.POP_LITE_MESSAGE.response.encode(header);
    const outcome = { code, remark, fields, body };
    if (popped.outcome === 'found') this.answerWhenSafe(outcome);
    else this.#answer(outcome);
  }

  onRefused(error: unknown): void {
    this.#answer(this.#connection.refusalFor(this.#name, error));
  }

  answerWhenSafe(outcome: Outgoing): void {
    this.#outcome = outcome;
    this.#connection.addWaitingAnswer(outcome.body?.length ?? 0);
    this.#parts.lite.journal.tellWhenSafe(this);
  }

  onSafety(safety: Safety): void {
    this.#connection.removeWaitingAnswer(this.#outcome.body?.length ?? 0);
    if (typeof safety === 'string') this.#answer(this.#outcome);
    else this.onRefused(safety);
  }

  #answer(outcome: Outgoing): void {
    const { lite, onDone } = this.#parts;
    this.#connection.openRequests--;
    answer(this, outcome, this.#connection);
    onDone(this.#name, outcome.code, lite.parts.clock.monotonicMs() - this.#startMs);
  }
}
