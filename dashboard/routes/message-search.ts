/**
 * Finds messages by an id, a key or a tag. Brokers index these by topic. So if no topic is given, all
 * topics are searched, a few in each call: first the busiest and largest, then all in the order of
 * their names.
 */
import {
  findMessagePage,
  isTopicMissing,
  mayBeCut,
  type TopicRow,
  withPlainBody,
} from '../../admin/mod.ts';
import type { Shape } from '../../admin/shapes/mod.ts';
import {
  NetworkError,
  type ReceivedMessage,
  RemoteRefusal,
  type SearchPosition,
} from '../../client/mod.ts';
import { responseCodes, WAITING_TOPICS } from '../../protocol/mod.ts';
import type { messageHits } from '../api/answers/messages.ts';
import { ApiError } from '../api/api-error.ts';
import { type LiveMasters, liveMasters } from '../state/masters.ts';
import { type MessageSummary, summaryOf } from './message-lists.ts';
import type { Call } from './route.ts';

const OFFSET_ID = /^(?:[\da-f]{32}|[\da-f]{56})$/i;
const LIKELY = 16;
const TOPICS_AT_ONCE = 8;
const BUDGET_MS = 700;
const HITS_MAX = 200;

type Hits = Shape<typeof messageHits>;

export interface SearchInput {
  readonly text: string;
  readonly topic?: string;
  readonly by?: 'key' | 'tag';
  /** The last topic that was searched. With `by`, the position at which older messages begin. */
  readonly cursor?: string;
}

export async function searchMessages(call: Call, input: SearchInput): Promise<Hits> {
  if (input.by !== undefined) return searchPage(call, input);
  const { clock } = call.connection.runtime;
  const search = new Search(call, input.text.trim());
  const { topic, cursor } = input;
  if (cursor === undefined && (await search.byOffsetId())) return search.result(1, []);
  if (topic !== undefined) {
    await search.inTopics([topic]);
    return search.result(1, []);
  }
  const { topics } = call.collector.snapshot;
  const namesBy = (column: 'inPerSecond' | 'messages'): string[] =>
    topics.sorted(column, true).flatMap((row) => (isSearched(call, row) ? row.topic : []));
  const busiest = namesBy('inPerSecond');
  const all = [...busiest, ...WAITING_TOPICS.filter((one) => search.mayView(one))];
  if (cursor === undefined && all.length > 2 * LIKELY) {
    await search.inTopics(busiest.slice(0, LIKELY));
    await search.inTopics(namesBy('messages').slice(0, LIKELY));
  }
  const left = all.filter((name) => name > (cursor ?? '')).toSorted();
  const endMs = clock.monotonicMs() + BUDGET_MS;
  let last: string | undefined;
  while (
    left.length > 0 &&
    (last === undefined || (clock.monotonicMs() < endMs && !search.isFull))
  ) {
    const part = left.splice(0, TOPICS_AT_ONCE);
    await search.inTopics(part);
    last = part.at(-1);
  }
  return search.result(all.length, left, last);
}

async function searchPage(call: Call, { by, cursor, text, topic }: SearchInput): Promise<Hits> {
  if (topic === undefined) throw new ApiError('BadRequest', `A search by ${by} needs a topic`);
  const after: SearchPosition | undefined =
    cursor === undefined ? undefined : Object.fromEntries(new URLSearchParams(cursor));
  const query = { topic, key: text.trim(), by, after };
  const { messages, next } = await findMessagePage(call.connection, query);
  const hits = [];
  for (const message of messages) hits.push(await readHit(call, message));
  // Reports the broker groups without a master, because they were not searched.
  const { gaps } = liveMasters(call.connection, call.collector.topology);
  return {
    messages: hits,
    cursor: next === undefined ? null : new URLSearchParams(next).toString(),
    topicsLeft: 0,
    topicCount: 1,
    isCut: false,
    errors: gaps.slice(0, 3).map((gap) => `${gap.brokerName}: ${gap.error}`),
  };
}

async function readHit(
  { connection, person }: Call,
  stored: ReceivedMessage,
): Promise<MessageSummary> {
  const hasBody = person.mayUse('reader', stored.topic, 'Get');
  return summaryOf(hasBody ? await withPlainBody(connection, stored) : stored, hasBody);
}

function isSearched({ config, person }: Call, { kind, topic }: TopicRow): boolean {
  const isOfUsers = kind === 'normal' || kind === 'dead letter';
  return isOfUsers && topic !== config.traceTopic && person.mayUse('viewer', topic, 'Get');
}

/** Treats a denial as "not found": the text may be another team's id, or only look like an id. */
function noneIfForbidden(error: unknown): [] {
  if (error instanceof RemoteRefusal && error.code === responseCodes.NO_PERMISSION) return [];
  throw error;
}

class Search {
  readonly #call: Call;
  readonly #text: string;
  readonly #hits = new Map<string, MessageSummary>();
  readonly #masters: LiveMasters;
  readonly #errors: Set<string>;
  #isCut = false;

  constructor(call: Call, text: string) {
    this.#call = call;
    this.#text = text;
    this.#masters = liveMasters(call.connection, call.collector.topology);
    this.#errors = new Set(this.#masters.gaps.map((gap) => `${gap.brokerName}: ${gap.error}`));
  }

  get isFull(): boolean {
    return this.#hits.size >= HITS_MAX;
  }

  mayView(topic: string): boolean {
    return this.#call.person.mayUse('viewer', topic, 'Get');
  }

  /** Returns whether the text is the offset id of a message that the person may see. */
  async byOffsetId(): Promise<boolean> {
    if (!OFFSET_ID.test(this.#text)) return false;
    const found = this.#call.connection.search.findByOffsetId(this.#text);
    await this.#add(
      found.then((message) => (message === undefined ? [] : [message]), noneIfForbidden),
    );
    return this.#hits.size > 0;
  }

  async inTopics(topics: readonly string[]): Promise<void> {
    const { all, inspector } = this.#masters;
    const searches = topics.flatMap((topic) =>
      all.flatMap((master) => [
        inspector.findByKey(master, topic, this.#text),
        inspector.findCopies(master, topic, this.#text),
      ]),
    );
    await Promise.all(searches.map((found) => this.#add(found)));
  }

  result(topicCount: number, left: readonly string[], last?: string): Hits {
    const messages = [...this.#hits.values()];
    return {
      messages: messages.toSorted((one, other) => other.storeTimestamp - one.storeTimestamp),
      cursor: left.length === 0 ? null : (last ?? ''),
      topicsLeft: left.length,
      topicCount,
      isCut: this.#isCut,
      errors: [...this.#errors].slice(0, 3),
    };
  }

  async #add(found: Promise<readonly ReceivedMessage[]>): Promise<void> {
    try {
      const messages = await found;
      this.#isCut ||= mayBeCut(messages);
      for (const message of messages) {
        const { topic, brokerName, queueId, queueOffset } = message;
        if (!this.mayView(topic)) continue;
        const summary = await readHit(this.#call, message);
        this.#hits.set(`${topic} ${brokerName} ${queueId} ${queueOffset}`, summary);
      }
    } catch (error) {
      if (isTopicMissing(error)) return;
      if (!(error instanceof NetworkError || error instanceof RemoteRefusal)) throw error;
      this.#errors.add(error.message);
    }
  }
}
