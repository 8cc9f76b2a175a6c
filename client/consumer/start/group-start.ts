/**
 * Lets a group begin at its named start on brokers that do not know it, such as RocketMQ's. Those give
 * a new group all messages that are still in memory. So the client commits the start of every queue.
 *
 * A group that has an offset in the topic is not new. It reads a queue without an offset from the first
 * message, because that queue came while the group was away.
 *
 * Bound: one answer for each topic and broker group that the member reads.
 */
import {
  brokerRequests,
  EXACT_NAME,
  Failure,
  MASTER_ID,
  responseCodes,
} from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import type { MessageQueue } from '../../messages/message.ts';
import { KeptAnswers } from '../../session/kept-answers.ts';
import { findReplica, subscribeQueues } from '../../session/route.ts';
import type { Session } from '../../session/session.ts';

const { QUERY_CONSUMER_OFFSET, UPDATE_CONSUMER_OFFSET } = brokerRequests;
/** Another member that is just committing the group's start has finished after this time. */
const OTHER_MEMBER_MS = 1000;

type Place = Pick<MessageQueue, 'topic' | 'brokerName'>;

export interface GroupStartParts {
  readonly session: Session;
  readonly group: string;
  /** If false, the start is a time, which also holds for a group that is not new. */
  readonly isAtEnd: boolean;
  readonly findStart: (queue: MessageQueue, address: string) => Promise<number>;
}

export class GroupStart {
  readonly #parts: GroupStartParts;
  readonly #needs = new KeptAnswers<boolean>();
  /** By topic: whether the named start holds for queues without an offset. */
  readonly #beginnings = new KeptAnswers<boolean>();
  readonly #prepared = new KeptAnswers<unknown>();

  constructor(parts: GroupStartParts) {
    this.#parts = parts;
  }

  /** A broker that says whether a group is ordered also knows named starts. */
  isNeededAt(place: Place): Promise<boolean> {
    return this.#needs.find(keyOf(place), async () => {
      const [queue = { ...place, queueId: 0 }] = this.#queuesAt(place);
      return (await this.#query(queue, true)).isOrdered === undefined;
    });
  }

  async offsetIn(queue: MessageQueue): Promise<{ offset: number; isStored: boolean }> {
    const holds = await this.#beginnings.find(queue.topic, () => this.#begin(queue.topic));
    const { offset } = await this.#query(queue);
    if (offset !== undefined) return { offset, isStored: true };
    return { offset: holds ? await this.#commitStart(queue) : 0, isStored: false };
  }

  /** Gives the queues of a broker group their starts, before its first pop. */
  prepare(place: Place): Promise<unknown> {
    return this.#prepared.find(keyOf(place), () =>
      Promise.all(this.#queuesAt(place).map((queue) => this.offsetIn(queue))),
    );
  }

  /** Rejects while a broker of the topic does not answer, because it may know the group. */
  async #begin(topic: string): Promise<boolean> {
    const all = this.#queuesOf(topic);
    const needs = await Promise.all(all.map((queue) => this.isNeededAt(queue)));
    const queues = all.filter((_queue, at) => needs[at]);
    const answers = await Promise.all(queues.map((queue) => this.#query(queue)));
    const open = queues.filter((_queue, at) => answers[at]?.offset === undefined);
    if (open.length === queues.length) {
      await Promise.all(open.map((queue) => this.#commitStart(queue)));
      return true;
    }
    if (open.length > 0) await sleep(this.#parts.session.runtime.clock, OTHER_MEMBER_MS);
    return !this.#parts.isAtEnd;
  }

  async #commitStart(queue: MessageQueue): Promise<number> {
    const { findStart, group, session } = this.#parts;
    const address = this.#requireBroker(queue);
    const commitOffset = await findStart(queue, address);
    await session.ask(address, UPDATE_CONSUMER_OFFSET, {
      header: { ...this.#headerOf(queue), commitOffset },
      fields: EXACT_NAME,
      what: `let "${group}" begin in "${queue.topic}"`,
    });
    return commitOffset;
  }

  async #query(queue: MessageQueue, asksOrder?: true) {
    const { group, session } = this.#parts;
    const { header } = await session.ask(this.#requireBroker(queue), QUERY_CONSUMER_OFFSET, {
      header: { ...this.#headerOf(queue), setZeroIfNotFound: false, asksOrder },
      fields: EXACT_NAME,
      outcomes: [responseCodes.QUERY_NOT_FOUND],
      what: `look up the offset of "${group}"`,
    });
    return header;
  }

  #headerOf({ topic, brokerName, queueId }: MessageQueue) {
    return { consumerGroup: this.#parts.group, topic, queueId, bname: brokerName };
  }

  #queuesOf(topic: string): MessageQueue[] {
    const route = this.#parts.session.routes.peek(topic);
    return route === undefined ? [] : subscribeQueues(route);
  }

  #queuesAt({ topic, brokerName }: Place): MessageQueue[] {
    return this.#queuesOf(topic).filter((queue) => queue.brokerName === brokerName);
  }

  #requireBroker({ topic, brokerName }: Place): string {
    const route = this.#parts.session.routes.peek(topic);
    const address = route && findReplica(route, brokerName, MASTER_ID);
    if (address !== undefined) return address;
    throw new Failure('BrokerNotFound', `Cannot read "${topic}": broker "${brokerName}" is gone`);
  }
}

function keyOf({ topic, brokerName }: Place): string {
  return `${topic}@${brokerName}`;
}
