/**
 * The clients that run, but do not listen to the broker yet: a consumer that has just joined, and all
 * who must connect again after a crash. They take their time on the real clock. If the broker's clock
 * skipped meanwhile, it would pass no retry and no check of theirs.
 *
 * Some never come, because they are closed or paused. So each is awaited only for `waitMs`.
 */
import { heartbeatData } from '../../protocol/bodies/mod.ts';
import { PROPERTY, parseProperties, retryTopic, type WireFields } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { SENDS } from './client-times.ts';
import type { Request } from './unfinished.ts';

interface Attendee {
  /** The groups that have said that they poll without a call of the application. */
  readonly groups: Set<string>;
  /** What it has listened to: topics and queues of those groups, and checks of transactions. */
  readonly posts: Set<string>;
  /** The topics that it has announced, as posts. */
  readonly announced: Set<string>;
}

export class Attendance {
  readonly waitMs: number;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** One for each connection. */
  readonly #attendees = new Map<Request['client'], Attendee>();
  /** The end of the wait for each vacant post. */
  readonly #vacant = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, waitMs: number) {
    this.#clock = clock;
    this.waitMs = waitMs;
  }

  get isComplete(): boolean {
    const nowMs = this.#clock.monotonicMs();
    for (const [post, endMs] of this.#vacant) if (endMs <= nowMs) this.#vacant.delete(post);
    return this.#vacant.size === 0;
  }

  /** What the broker after this one must wait for. `open` are the requests without an answer. */
  listPosts(open: readonly Request[]): string[] {
    const known = this.#attendees.values().flatMap(({ posts }) => posts);
    const polled = open.flatMap(({ fields }) => postsOfPoll(fields));
    return [...new Set([...this.#vacant.keys(), ...known, ...polled])];
  }

  expect(posts: readonly string[]): void {
    const endMs = this.#clock.monotonicMs() + this.waitMs;
    for (const post of posts) this.#vacant.set(post, endMs);
  }

  onRequest({ client, fields, name }: Request, body: Buffer): void {
    const attendee = this.#attendees.getOrInsertComputed(client, () => ({
      groups: new Set(),
      posts: new Set(),
      announced: new Set(),
    }));
    if (name === 'HEART_BEAT') this.#onHeartbeat(attendee, body);
    const send = SENDS[name];
    if (send !== undefined) noteTransaction(attendee, fields[send.properties]);
    for (const post of postsOfPoll(fields)) {
      this.#vacant.delete(post);
      if (attendee.groups.has(fields['consumerGroup'] ?? '')) attendee.posts.add(post);
    }
  }

  forget(client: Request['client']): void {
    for (const post of this.#attendees.get(client)?.announced ?? []) this.#vacant.delete(post);
    this.#attendees.delete(client);
  }

  #onHeartbeat(attendee: Attendee, body: Buffer): void {
    const { consumerDataSet, producerDataSet } = readHeartbeat(body);
    for (const { groupName } of producerDataSet) {
      const post = postOfChecker(groupName);
      if (this.#vacant.delete(post)) attendee.posts.add(post);
    }
    for (const { consumeType, groupName, subscriptionDataSet } of consumerDataSet) {
      if (consumeType === 'CONSUME_ACTIVELY') continue;
      attendee.groups.add(groupName);
      for (const { topic } of subscriptionDataSet) {
        if (topic !== retryTopic(groupName)) this.#announce(attendee, `${groupName} ${topic}`);
      }
    }
  }

  /** A further member of a group may get no queue, so one member that listens is enough. */
  #announce({ announced }: Attendee, post: string): void {
    if (announced.has(post)) return;
    announced.add(post);
    if (!this.#attendees.values().some(({ posts }) => posts.has(post))) this.expect([post]);
  }
}

/** Of a pull or a pop: its topic, and its queue. Other requests have none. */
function postsOfPoll(fields: WireFields): string[] {
  if (!('suspendTimeoutMillis' in fields || 'pollTime' in fields)) return [];
  const topic = `${fields['consumerGroup']} ${fields['topic']}`;
  return [topic, `${topic} ${fields['queueId']}`];
}

/** The colon is in no name of a consumer group. */
function postOfChecker(group: string): string {
  return `checker: ${group}`;
}

function noteTransaction({ posts }: Attendee, properties = ''): void {
  const group = parseProperties(properties).get(PROPERTY.PRODUCER_GROUP);
  if (group !== undefined) posts.add(postOfChecker(group));
}

function readHeartbeat(body: Buffer) {
  try {
    return heartbeatData.decode(body);
  } catch {
    // The broker refuses the request itself.
    return { consumerDataSet: [], producerDataSet: [] };
  }
}
