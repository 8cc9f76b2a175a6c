/**
 * Finds the start offset in a queue that has no saved offset. `last` means the end of the queue at the
 * time when the client started. If a queue is discovered later, it may already have newer messages, so
 * the offset is looked up by the client's start time.
 *
 * Gantry's brokers let a group begin at the start that it names. For others, see `group-start.ts`.
 */
import { brokerRequests, EXACT_NAME, isRetryTopic, responseCodes } from '../../../protocol/mod.ts';
import type { MessageQueue } from '../../messages/message.ts';
import { KeptAnswers } from '../../session/kept-answers.ts';
import type { Session } from '../../session/session.ts';
import type { StartFrom } from '../subscription.ts';
import { GroupStart } from './group-start.ts';

const { GET_MAX_OFFSET, QUERY_CONSUMER_OFFSET, SEARCH_OFFSET_BY_TIMESTAMP } = brokerRequests;
const INIT_MODES = { first: 0, last: 1 } as const;

/** The `OffsetStore` of a broadcasting member. It also keeps the time of the member's first start. */
interface Store {
  get(key: string): unknown;
  set(key: string, value: number): unknown;
}

export class StartPlace {
  readonly #session: Session;
  readonly #stated: StartFrom | undefined;
  readonly #store: Store | undefined;
  readonly #createdMs: number;
  /** By topic: when an earlier process with the same store began. Undefined if this is the first. */
  readonly #earlierStarts = new KeptAnswers<Date | undefined>();
  #from: StartFrom;
  #groupStart: GroupStart | undefined;

  constructor(session: Session, from: StartFrom | undefined, store?: Store) {
    this.#session = session;
    this.#from = from ?? 'last';
    this.#stated = from;
    this.#store = this.#from === 'last' ? store : undefined;
    this.#createdMs = Math.floor(session.runtime.clock.wallMs());
  }

  /** Replaces the position `last` with the current time. Call this when the client has started. */
  settle(): void {
    if (this.#from === 'last') this.#from = new Date(this.#session.runtime.clock.wallMs());
  }

  /**
   * Saves the time of the first start, so that a restart skips nothing in a queue or topic that came
   * meanwhile. If the store fails, `offsetIn` tries again and rejects.
   */
  async remember(topics: readonly string[]): Promise<void> {
    if (this.#store === undefined) return;
    await Promise.allSettled(topics.map((topic) => this.#findEarlierStart(topic)));
  }

  /** Where a group goes on in the queue, or begins. `isStored` is false if the client has chosen. */
  async offsetOf(group: string, queue: MessageQueue, address: string) {
    const { header } = await this.#session.ask(address, QUERY_CONSUMER_OFFSET, {
      header: { consumerGroup: group, ...wire(queue), startMs: this.#startMs },
      fields: EXACT_NAME,
      outcomes: [responseCodes.QUERY_NOT_FOUND],
      what: `look up the offset of "${group}"`,
    });
    const { offset } = header;
    if (isRetryTopic(queue.topic)) return { offset: offset ?? 0, isStored: offset !== undefined };
    // RocketMQ's brokers also answer 0 to a new group, whatever start it has named.
    const groupStart = (offset ?? 0) === 0 ? this.#findGroupStart(group) : undefined;
    if (groupStart !== undefined && (await groupStart.isNeededAt(queue))) {
      return groupStart.offsetIn(queue);
    }
    if (offset !== undefined) return { offset, isStored: true };
    return { offset: await this.offsetIn(queue, address), isStored: false };
  }

  /** The fields of a pop that say where a new group begins. */
  async findPopStart(group: string, place: Pick<MessageQueue, 'topic' | 'brokerName'>) {
    if (this.#stated === 'first') return { initMode: INIT_MODES.first };
    const groupStart = this.#findGroupStart(group);
    if (groupStart === undefined || !(await groupStart.isNeededAt(place))) {
      return { initMode: INIT_MODES.last, startMs: this.#startMs };
    }
    await groupStart.prepare(place);
    // A queue that still has no offset is younger than the group.
    return { initMode: INIT_MODES.first };
  }

  /** For a client without a group's offsets. */
  async offsetIn(queue: MessageQueue, address: string): Promise<number> {
    const earlier = this.#store && (await this.#findEarlierStart(queue.topic));
    const from = earlier ?? this.#from;
    if (from === 'first') return 0;
    const { remoting } = this.#session;
    const header = wire(queue);
    const { header: found } =
      from === 'last'
        ? await remoting.request(address, GET_MAX_OFFSET, { header, fields: EXACT_NAME })
        : await remoting.request(address, SEARCH_OFFSET_BY_TIMESTAMP, {
            header: { ...header, timestamp: from.getTime() },
            fields: EXACT_NAME,
          });
    // `settle` ran during the request. Ask again by time, as the end offset could skip new messages.
    if (from === 'last' && this.#from !== 'last') return this.offsetIn(queue, address);
    return found.offset ?? 0;
  }

  /** For brokers, which let the group begin there. Undefined if the application has named no start. */
  get #startMs(): number | undefined {
    const from = this.#from;
    if (this.#stated === undefined) return undefined;
    if (from === 'last') return Number.MAX_SAFE_INTEGER;
    return from === 'first' ? 0 : from.getTime();
  }

  #findGroupStart(group: string): GroupStart | undefined {
    if (this.#stated === undefined || this.#stated === 'first') return undefined;
    return (this.#groupStart ??= new GroupStart({
      session: this.#session,
      group,
      isAtEnd: this.#stated === 'last',
      findStart: (queue, address) => this.offsetIn(queue, address),
    }));
  }

  #findEarlierStart(topic: string): Promise<Date | undefined> {
    return this.#earlierStarts.find(topic, () => this.#readStart(`${topic}@%START%`));
  }

  async #readStart(key: string): Promise<Date | undefined> {
    const savedMs = await this.#store?.get(key);
    if (typeof savedMs === 'number') return new Date(savedMs);
    await this.#store?.set(key, this.#createdMs);
    return undefined;
  }
}

export function wire({ topic, brokerName, queueId }: MessageQueue) {
  return { topic, queueId, bname: brokerName };
}
