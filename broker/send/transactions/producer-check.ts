/**
 * Asks a producer how a transaction ended. It answers with END_TRANSACTION.
 *
 * Each check carries its whole message, so checks go out only as fast as producers read them.
 */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import {
  clientRequests,
  type DecodedRecord,
  encodeRecord,
  HALF_TOPIC,
  PROPERTY,
  type PropertyLookup,
  parseIp,
  parseProperties,
} from '../../../protocol/mod.ts';
import type { Clock, Random } from '../../../runtime/mod.ts';
import type { Member } from '../../clients/consumers.ts';
import type { Producers } from '../../clients/producers.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Intake } from '../../storing/intake.ts';
import type { SendAnswer } from '../../storing/send-answer.ts';

export interface CheckParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly config: BrokerConfig;
  readonly producers: Producers;
  readonly intake: Pick<Intake, 'spans'>;
  readonly answer: Pick<SendAnswer, 'messageId'>;
}

/** Number of checks for which the original sender is preferred to other producers. */
const SENDER_CHECKS_MAX = 2;

/** Checks pause while more than this many bytes wait to be stored, or to be sent to a producer. */
const PENDING_BYTES_MAX = 1_048_576;
/** How long checks wait for a producer that does not read. */
const READ_MS_MAX = 1000;
/** No check goes to a producer with more unsent bytes than this. Twice as many disconnect it. */
const UNSENT_BYTES_MAX = 8_388_608;

export class ProducerChecks {
  readonly #parts: CheckParts;
  #storingBytes = 0;
  /** Recently asked producers that still have much unread data. */
  readonly #readers = new Set<ServerConnection>();
  #readUntilMs = 0;

  constructor(parts: CheckParts) {
    this.#parts = parts;
  }

  mustWait(): boolean {
    const isLate = this.#parts.clock.monotonicMs() > this.#readUntilMs;
    for (const reader of this.#readers) {
      if (isLate || reader.waitingBytes <= PENDING_BYTES_MAX) this.#readers.delete(reader);
    }
    return this.#readers.size > 0 || this.#storingBytes > PENDING_BYTES_MAX;
  }

  /** Whether a producer that may decide the transaction is connected, and can take a check now. */
  canAsk(half: DecodedRecord, properties: PropertyLookup): boolean {
    return findBest(this.#parts.producers, half, properties).some(canTakeCheck);
  }

  /** Counts a copy that is being stored. When it is stored, call this again with negative `bytes`. */
  countStoring(bytes: number): void {
    this.#storingBytes += bytes;
  }

  ask(half: DecodedRecord): void {
    const { clock, producers, random } = this.#parts;
    const properties = parseProperties(half.properties);
    const best = findBest(producers, half, properties);
    // Accept a busy producer if necessary, because the copy for this check is already stored.
    const members = best.filter(best.some(canTakeCheck) ? canTakeCheck : canTakeStoredCheck);
    const member = members.length > 0 ? members[random.below(members.length)] : undefined;
    if (member === undefined) return;
    sendCheck(this.#parts, member, half, properties);
    this.#parts.intake.spans?.transaction(half, properties, 'check');
    if (member.connection.waitingBytes <= PENDING_BYTES_MAX) return;
    this.#readers.add(member.connection);
    this.#readUntilMs = clock.monotonicMs() + READ_MS_MAX;
  }
}

function canTakeCheck({ connection }: Member): boolean {
  return connection.waitingBytes <= UNSENT_BYTES_MAX;
}

function canTakeStoredCheck({ connection }: Member): boolean {
  return connection.waitingBytes <= 2 * UNSENT_BYTES_MAX;
}

function sendCheck(
  { answer, config }: CheckParts,
  member: Member,
  half: DecodedRecord,
  properties: PropertyLookup,
): void {
  const key = properties.get(PROPERTY.UNIQUE_KEY) ?? '';
  const topic = properties.get(PROPERTY.REAL_TOPIC) ?? '';
  const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID) ?? 0);
  member.connection.notify({
    code: clientRequests.CHECK_TRANSACTION_STATE.code,
    fields: {
      topic: HALF_TOPIC,
      tranStateTableOffset: String(half.queueOffset),
      commitLogOffset: String(half.logOffset),
      msgId: key,
      transactionId: key,
      offsetMsgId: answer.messageId(half.logOffset),
      bname: config.brokerName,
    },
    body: encodeRecord({ ...half, topic, queueId }),
  });
}

/**
 * Chooses whom to ask, in this order: the sender, producers with transactions in this topic, producers
 * on the sender's host, the whole producer group. A restarted broker knows only the sender's host.
 */
function findBest(
  producers: Producers,
  { bornHost }: DecodedRecord,
  properties: PropertyLookup,
): readonly Member[] {
  const topic = properties.get(PROPERTY.REAL_TOPIC) ?? '';
  const group = producers.findDeciders(properties.get(PROPERTY.PRODUCER_GROUP) ?? '', properties);
  const isEarly = Number(properties.get(PROPERTY.TRANSACTION_CHECK_TIMES)) <= SENDER_CHECKS_MAX;
  const ofHost = group.filter(
    ({ connection }) => isEarly && parseIp(connection.remote.host).equals(bornHost.address),
  );
  const senders = ofHost.filter(({ connection }) => connection.remote.port === bornHost.port);
  if (senders.length > 0) return senders;
  const ofTopic = group.filter(({ connection }) => producers.hasTransactions(connection, topic));
  return [ofTopic, ofHost].find(({ length }) => length > 0) ?? group;
}
