/**
 * A producer and a consumer group, and what they may expect: an offset of a queue has one message for
 * ever, a group skips nothing and repeats little, and each delayed message comes, never early.
 */
import { isLightName } from '../../../../protocol/mod.ts';
import { type Fields, type GroupClient, READERS } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';
import { QueueModel } from './queue-model.ts';
import type { Stream } from './streams.ts';

/** A commit must survive if its master has acknowledged another one this much later. */
const REPEAT_MS = 100;
const REPEAT_WITHOUT_REPLICAS_MS = 5000;

interface Commit {
  readonly offset: number;
  readonly atMs: number;
  /** The number of elections so far. Commits with the same number had the same master. */
  readonly elections: number;
  /** After a loss of the log's end, the master says when it takes less. */
  readonly mayBeCut: boolean;
}

/** What the model knows of the group, beyond the answers to its clients. */
interface KnownGroup {
  readonly isSingle?: boolean;
  elections(): number;
  repeatsMax(): number;
}

const UNKNOWN_GROUP: KnownGroup = { elections: () => 0, repeatsMax: () => 0 };

export class MessageModel implements Model {
  readonly queue: QueueModel;
  acknowledged = 0;
  isSending = true;
  /** False if a broker without a journal may undo the progress of the last seconds. */
  hasJournal = true;
  /** True if repeats have no bound, as when a message may also come through another group. */
  mayRepeat = false;
  /** How long the client may be held up before it notes the time of a commit. */
  clientPauseMs = 0;
  readonly #complain: Complain;
  readonly #stream: Stream;
  readonly #group: KnownGroup;
  /** The acknowledged commits, oldest first. */
  readonly #commits: Commit[] = [];
  /** The offsets of commits without an answer. Such a commit may arrive after later ones, once. */
  readonly #unanswered = new Set<number>();
  /** The repeats of brokers without a journal, which have no bound. */
  #excused = 0;
  #isUnderWay = false;

  constructor(complain: Complain, stream: Stream, group = UNKNOWN_GROUP) {
    this.#complain = complain;
    this.#stream = stream;
    this.#group = group;
    this.queue = new QueueModel(stream.readTopic ?? stream.topic, complain);
  }

  /** `isDrained` shows later that these have come. */
  get worked(): number {
    return this.acknowledged;
  }

  get isDrained(): boolean {
    return !this.#isUnderWay && this.queue.isDrained;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    const { attributes, create, topic } = this.#stream;
    await (create?.(client) ?? client.createTopic(topic, attributes));
    void this.#send(client);
    void this.#consume(connect());
  }

  audit(client: GroupClient): Promise<void> {
    return this.queue.audit(client);
  }

  onExpiry(): void {
    if (this.#stream.isKept !== true) this.queue.onExpiry();
  }

  finish(): Promise<void> | void {
    const { early, vagueRefusal } = this.queue;
    if (early !== undefined) this.#complain(`"${early}" came before its time`);
    if (vagueRefusal !== undefined) this.#complain(`the refusal ${vagueRefusal} names no fate`);
    const repeats = this.queue.repeats - this.#excused;
    if (this.mayRepeat || repeats <= this.#group.repeatsMax()) return;
    this.#complain(`${repeats} ${this.queue.topic} came again, ${this.#group.repeatsMax()} may`);
  }

  async #send(client: GroupClient): Promise<never> {
    const { pauseMs, send, topic } = this.#stream;
    for (let count = 0; ; count++) {
      await client.pause(pauseMs);
      if (!this.isSending) continue;
      this.#isUnderWay = true;
      if (await send(client, `${topic}-${count}`, this.queue)) this.acknowledged++;
      this.#isUnderWay = false;
    }
  }

  /** From time to time it asks where to go on, as the next owner of the queue would. */
  async #consume(client: GroupClient): Promise<never> {
    const { random } = client.runtime;
    const place = { consumerGroup: READERS, topic: this.queue.topic, queueId: 0 };
    // In a light queue a commit expires with its messages, and the first offset takes its place.
    const setZeroIfNotFound = isLightName(this.queue.topic);
    for (let hasFailed = true; ;) {
      await client.pause(Math.max(150, this.#stream.pauseMs));
      if (!this.hasJournal) this.#excused = this.queue.repeats;
      if (hasFailed || random.below(10) === 0) {
        const ask = () => client.ask('QUERY_CONSUMER_OFFSET', { ...place, setZeroIfNotFound });
        this.#checkCommitted(Number((await client.readFromMaster(ask)).fields['offset'] ?? -1));
      }
      hasFailed = !(await this.queue.receive(client));
      const offset = this.queue.next;
      if (hasFailed || offset === (this.#commits.at(-1)?.offset ?? 0)) continue;
      hasFailed = !(await this.#commit(client, place, offset));
    }
  }

  /** Resolves with whether it is acknowledged. */
  async #commit(client: GroupClient, place: Fields, offset: number): Promise<boolean> {
    const { runtime, unanswered } = client;
    const answer = await client.attempt('UPDATE_CONSUMER_OFFSET', {
      ...place,
      commitOffset: offset,
    });
    if (client.unanswered > unanswered) this.#unanswered.add(offset);
    if (answer === undefined) return false;
    if (answer.remark) client.onLossReported(`a commit is answered with "${answer.remark}"`);
    const [atMs, elections] = [runtime.clock.monotonicMs(), this.#group.elections()];
    this.#commits.push({ offset, atMs, elections, mayBeCut: Boolean(answer.remark) });
    return true;
  }

  #checkCommitted(offset: number): void {
    const commits = this.#commits;
    const repeatMs = this.#group.isSingle ? REPEAT_WITHOUT_REPLICAS_MS : REPEAT_MS;
    const uncut = commits.filter((one) => !one.mayBeCut);
    const safe = this.hasJournal ? safeOffsetOf(uncut, repeatMs + this.clientPauseMs) : -1;
    if (offset > this.queue.next) {
      this.#complain(`${this.queue.topic}: the group skips to ${offset}`);
    }
    if (offset < safe && !this.#unanswered.delete(offset)) {
      this.#complain(
        `${this.queue.topic}: the group goes back to ${offset}, although ${safe} was committed`,
      );
    }
    // What a failover has undone is no longer promised.
    while ((commits.at(-1)?.offset ?? -1) > offset) commits.pop();
  }
}

/** The first commit is safe at once. */
function safeOffsetOf(commits: readonly Commit[], repeatMs: number): number {
  const lastMs = new Map(commits.map(({ atMs, elections }) => [elections, atMs]));
  const isSafe = ({ atMs, elections }: Commit) => atMs < (lastMs.get(elections) ?? 0) - repeatMs;
  return (commits.findLast(isSafe) ?? commits[0])?.offset ?? -1;
}
