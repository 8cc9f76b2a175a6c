/**
 * Sends numbered messages in several sequences through a driver, and gives the history of its topic.
 * Each sequence is a message group or a lite topic, if the topic has those. A failed send is not repeated.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { check, describeViolations, findOpenDebts } from '../history/checker.ts';
import { figuresOf, longestPauseMs } from '../history/figures.ts';
import { History } from '../history/history.ts';
import { Recording } from '../history/recording.ts';
import type { Topic, TopicPlan } from './topic.ts';

export interface LoadPlan {
  readonly sequences: readonly string[];
  readonly pauseMs: number;
}

export const LOW_LOAD: LoadPlan = { sequences: ['a', 'b', 'c', 'd'], pauseMs: 50 };
const FAILURE_PAUSE_MS = 250;
const LOOK_MS = 500;

export class Load implements AsyncDisposable {
  readonly #topic: Topic;
  readonly #type: TopicPlan['type'];
  readonly #recording = new Recording();
  readonly #senders: Promise<unknown>;
  #acknowledged = 0;
  #isStopped = false;

  /** The producer and a push consumer of the topic must run. */
  constructor(topic: Topic, type: TopicPlan['type'], { sequences, pauseMs }: LoadPlan) {
    this.#topic = topic;
    this.#type = type;
    const member = { group: topic.name, member: topic.name, topic: topic.name };
    const isOrdered = type !== 'NORMAL';
    this.#recording.write({ type: 'subscribed', ...member, from: 'first', isOrdered });
    this.#senders = Promise.all(sequences.map((sequence) => this.#send(sequence, pauseMs)));
  }

  /** Resolves when more messages have been sent, and all sent until then have arrived. */
  async advance(count = 100): Promise<void> {
    const wanted = this.#acknowledged + count;
    await this.#topic.until(() => this.#acknowledged >= wanted);
    await this.#awaitArrival();
  }

  /** Stops sending. Throws if an acknowledged message does not arrive. */
  async settle() {
    await this[Symbol.asyncDispose]();
    await this.#awaitArrival();
    const history = this.#read();
    return {
      topic: this.#topic.name,
      ...figuresOf(history),
      longestPauseMs: longestPauseMs(history.all('acknowledged')),
      violations: describeViolations(check(history)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#senders;
  }

  #read(): History {
    const { got, name: group } = this.#topic;
    const deliveries = got.map(
      ({ body: id, atMs }) => ({ type: 'delivered', id, group, atMs }) as const,
    );
    return new History([...this.#recording.events, ...deliveries]);
  }

  async #awaitArrival(): Promise<void> {
    const askedMs = Date.now();
    const hasArrived = () => findOpenDebts(this.#read()).every(({ dueMs }) => dueMs > askedMs);
    await this.#topic
      .until(hasArrived, () => sleep(LOOK_MS))
      .catch((cause: unknown) => {
        throw new Error(describeViolations(check(this.#read())).join('\n'), { cause });
      });
  }

  async #send(key: string, pauseMs: number): Promise<void> {
    const { write } = this.#recording;
    for (let number = 0; !this.#isStopped; number++) {
      const id = key + number;
      write({ type: 'send', id, client: key, topic: this.#topic.name, key });
      try {
        if (this.#type === 'LITE') await this.#topic.run('send-lite', id, key);
        else await this.#topic.send(id, this.#type === 'FIFO' ? { group: key } : {});
        write({ type: 'acknowledged', id });
        this.#acknowledged++;
        await sleep(pauseMs);
      } catch (error) {
        write({ type: 'refused', id, reason: String(error) });
        await sleep(FAILURE_PAUSE_MS);
      }
    }
  }
}
