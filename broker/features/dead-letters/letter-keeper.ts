/**
 * Keeps the dead letters that nobody has handled beyond the retention time. In each round, the master
 * counts them and writes the due ones again. Until then, a hold keeps their files. A replica needs no
 * hold, because it gets the copies before it learns that a file may go.
 */
import { groupOfLetters, isDeadLetterTopic } from '../../../protocol/mod.ts';
import { DiskError, type InternalErrors, type Log, type Timer } from '../../../runtime/mod.ts';
import { type RetentionStore, StoreError } from '../../../store/mod.ts';
import { queuesOf } from '../../clients/progress.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import { logOffsetFrom } from '../../storing/message-reader.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { LetterMoves, type LetterMovesParts } from './letter-moves.ts';
import { LetterQueue, type LetterQueueParts } from './letter-queue.ts';
import { LetterReader, type LetterReaderParts } from './letter-reader.ts';

export interface LetterKeeperParts extends LetterMovesParts, LetterQueueParts {
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly config: LetterMovesParts['config'] & Pick<BrokerConfig, 'cleanResourceInterval'>;
  readonly store: LetterReaderParts['store'] & RetentionStore;
  readonly topics: Topics;
  readonly role: { readonly isMaster: boolean };
  readonly metrics: BrokerMeter;
}

/** The pause after a round, as a multiple of the time that its review took. */
const PAUSE_FACTOR = 20;

export class LetterKeeper {
  readonly #parts: LetterKeeperParts;
  /** All dead-letter topics. Their queues are added on first use, and only on a master. */
  readonly #topics = new Map<Topic, LetterQueue[]>();
  #timer: Timer | undefined;
  #round: AbortController | undefined;
  #dueMs = 0;
  #releasedEnd = 0;

  constructor(parts: LetterKeeperParts) {
    const { metrics, store, topics } = parts;
    this.#parts = parts;
    this.#add(topics.all());
    topics.listen((changed, removed) => {
      this.#add(changed);
      for (const topic of removed) this.#topics.delete(topic);
    });
    store.observe({ onLost: () => this.#forget() });
    store.keepFor({
      name: 'dead letters',
      neededFrom: () => this.#neededFrom(),
      endsByItself: true,
      release: (end) => {
        this.#releasedEnd = end;
      },
    });
    metrics.gantry_dead_letters_waiting.observe(() => this.#countWaiting());
  }

  start(): void {
    const { clock, config, internalErrors } = this.#parts;
    const begin = (): void => {
      const isDue = this.#releasedEnd > 0 || clock.monotonicMs() >= this.#dueMs;
      if (!isDue || this.#round !== undefined || this.#topics.size === 0) return;
      internalErrors.watch('the keeping of dead letters', this.#runRound());
    };
    this.#add(this.#parts.topics.all());
    this.#dueMs = 0;
    this.#timer = clock.every(config.cleanResourceInterval, begin);
    begin();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const { queue } of [...this.#topics.values()].flat()) queue.hiddenEnd = 0;
    this.#forget();
  }

  #add(topics: Iterable<Topic>): void {
    for (const topic of topics) {
      if (isDeadLetterTopic(topic.name) && !this.#topics.has(topic)) this.#topics.set(topic, []);
    }
  }

  /** Ends the round, and forgets what is known about letters: the log may have others at their offsets. */
  #forget(): void {
    this.#round?.abort();
    this.#round = undefined;
    for (const topic of this.#topics.keys()) this.#topics.set(topic, []);
  }

  #queuesOf(topic: Topic): LetterQueue[] {
    const known = this.#topics.get(topic);
    if (known === undefined || !this.#parts.store.topicNames.has(topic.name)) return [];
    if (known.length >= topic.queuesMax) return known;
    const added = queuesOf(topic).slice(known.length);
    for (const queue of added) known.push(new LetterQueue(this.#parts, topic, queue));
    return known;
  }

  #neededFrom(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const topic of this.#parts.role.isMaster ? this.#topics.keys() : []) {
      for (const { isKept, queue } of this.#queuesOf(topic)) {
        if (isKept) first = Math.min(first, logOffsetFrom(queue, queue.servedFrom));
      }
    }
    return first;
  }

  #countWaiting() {
    return Array.from(this.#topics, ([{ name }, queues]) => ({
      labels: { consumer_group: groupOfLetters(name) },
      value: queues.reduce((sum, { waiting }) => sum + waiting, 0),
    })).filter(({ value }) => value > 0);
  }

  async #runRound(): Promise<void> {
    const round = new AbortController();
    this.#round = round;
    try {
      await this.#reviewAndMove(new LetterReader(this.#parts, round.signal));
    } catch (error) {
      if (round.signal.aborted) return;
      if (!(error instanceof DiskError || error instanceof StoreError)) throw error;
      this.#parts.log.warn('Cannot read the dead letters: the next round tries again', { error });
    } finally {
      if (this.#round === round) this.#round = undefined;
    }
  }

  async #reviewAndMove(reader: LetterReader): Promise<void> {
    const { clock } = this.#parts;
    const startMs = clock.monotonicMs();
    const releasedEnd = this.#releasedEnd;
    const queues: LetterQueue[] = [];
    this.#releasedEnd = 0;
    for (const topic of this.#topics.keys()) {
      for (const letters of await reader.read(() => this.#queuesOf(topic))) {
        await letters.review(reader);
        if (letters.isKept) queues.push(letters);
      }
    }
    this.#dueMs = startMs + PAUSE_FACTOR * (clock.monotonicMs() - startMs);
    const moves = new LetterMoves(this.#parts, { reader, queues, releasedEnd });
    for (const letters of queues) await moves.move(letters);
  }
}
