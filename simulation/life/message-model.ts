/**
 * Producers and a consumer group, and what they may expect: an offset of a queue has one message for
 * ever, a group skips nothing and repeats little, and each delayed message comes.
 */
import type { GroupClient } from './group-client.ts';
import { type Complain, QueueModel, READERS } from './queue-model.ts';

const ORDERS = 'orders';
const REMINDERS = 'reminders';
/** Commits that were acknowledged this long before the last one must survive. */
const REPEAT_MS = 100;

interface Commit {
  readonly offset: number;
  readonly atMs: number;
}

export class MessageModel {
  readonly #complain: Complain;
  readonly #orders: QueueModel;
  readonly #reminders: QueueModel;
  /** The acknowledged commits, oldest first. */
  readonly #commits: Commit[] = [];
  acknowledged = 0;
  /** While this is false, a lost master may take acknowledged messages with it, so none is sent. */
  isSending = true;
  /** False while a master without a journal may undo the commits of the last seconds. */
  keepsCommits = true;

  constructor(complain: Complain) {
    this.#complain = complain;
    this.#orders = new QueueModel(ORDERS, complain);
    this.#reminders = new QueueModel(REMINDERS, complain);
  }

  /** Whether the consumers have received all that was acknowledged. */
  get isDrained(): boolean {
    return this.#orders.isDrained && this.#reminders.isDrained;
  }

  /** Further deliveries of messages whose names begin with `kind`. */
  repeatsOf(kind: 'delayed' | 'timed'): number {
    return this.#reminders.repeatsOf(kind);
  }

  /** A delayed or timed message has come through another broker group. */
  noteElsewhere(name: string): void {
    this.#reminders.noteElsewhere(name);
  }

  start(connect: () => GroupClient): void {
    for (const name of ['first', 'second']) void this.#sendOrders(connect(), name);
    void this.#sendReminders(connect());
    void this.#consumeOrders(connect());
    void this.#consumeReminders(connect());
  }

  async #sendOrders(client: GroupClient, name: string): Promise<never> {
    const { random } = client.runtime;
    for (let count = 0; ; count++) {
      await client.pause(100);
      if (!this.isSending) continue;
      const body = `${name} ${count}`.padEnd(random.below(2000), '.');
      const offset = await client.send(ORDERS, body);
      if (offset === undefined) continue;
      this.#orders.note(offset, body);
      this.acknowledged++;
    }
  }

  async #sendReminders(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(300);
      if (!this.isSending) continue;
      const isTimed = count % 2 === 0;
      const name = `${isTimed ? 'timed' : 'delayed'} ${count}`;
      const delayMs = 100 + client.runtime.random.below(2000);
      const properties = isTimed ? `TIMER_DELAY_MS\u0001${delayMs}\u0002` : 'DELAY\u00011\u0002';
      if ((await client.send(REMINDERS, name, properties)) === undefined) continue;
      this.#reminders.expect(name);
    }
  }

  async #consumeReminders(client: GroupClient): Promise<never> {
    for (;;) {
      await client.pause(400);
      await this.#reminders.receive(client);
    }
  }

  /** From time to time it asks where to go on, as the next owner of the queue would. */
  async #consumeOrders(client: GroupClient): Promise<never> {
    const { clock, random } = client.runtime;
    const place = { consumerGroup: READERS, topic: ORDERS, queueId: 0 };
    for (let hasFailed = true; ; ) {
      await client.pause(80);
      if (hasFailed || random.below(10) === 0) {
        const ask = () =>
          client.ask('QUERY_CONSUMER_OFFSET', { ...place, setZeroIfNotFound: false });
        this.#checkCommitted(Number((await client.readFromMaster(ask)).fields['offset'] ?? -1));
      }
      hasFailed = !(await this.#orders.receive(client));
      const offset = this.#orders.next;
      if (hasFailed || offset === (this.#commits.at(-1)?.offset ?? 0)) continue;
      const answer = await client.attempt('UPDATE_CONSUMER_OFFSET', {
        ...place,
        commitOffset: offset,
      });
      if (answer === undefined) hasFailed = true;
      else this.#commits.push({ offset, atMs: clock.monotonicMs() });
    }
  }

  #checkCommitted(offset: number): void {
    const commits = this.#commits;
    const safe = this.keepsCommits ? safeOffsetOf(commits) : -1;
    if (offset > this.#orders.next) this.#complain(`the group skips to ${offset}`);
    if (offset < safe) {
      this.#complain(`the group goes back to ${offset}, although ${safe} was committed`);
    }
    // What a failover has undone is no longer promised.
    while ((commits.at(-1)?.offset ?? -1) > offset) commits.pop();
  }
}

/** The first commit is safe at once. */
function safeOffsetOf(commits: readonly Commit[]): number {
  const lastMs = commits.at(-1)?.atMs ?? 0;
  return (commits.findLast(({ atMs }) => atMs < lastMs - REPEAT_MS) ?? commits[0])?.offset ?? -1;
}
