/**
 * Sends numbered messages in several sequences, and compares what the servers have
 * acknowledged with what a consumer has received. Each sequence is a message group or a lite topic,
 * if the topic has those. A failed send is not repeated: its message may arrive or not.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Topic, TopicPlan } from './topic.ts';

export interface Load {
  /** Single letters. */
  readonly sequences: readonly string[];
  readonly pauseMs: number;
}

export const LOW_LOAD: Load = { sequences: ['a', 'b', 'c', 'd'], pauseMs: 50 };
const FAILURE_PAUSE_MS = 250;

export class Ledger implements AsyncDisposable {
  readonly #topic: Topic;
  readonly #type: TopicPlan['type'];
  /** When each body was acknowledged. */
  readonly #acknowledged = new Map<string, number>();
  readonly #senders: Promise<unknown>;
  #failedSends = 0;
  #longestPauseMs = 0;
  #isStopped = false;

  /** The producer and a push consumer of the topic must run. */
  constructor(topic: Topic, type: TopicPlan['type'], { sequences, pauseMs }: Load) {
    this.#topic = topic;
    this.#type = type;
    this.#senders = Promise.all(sequences.map((sequence) => this.#send(sequence, pauseMs)));
  }

  /** Resolves when more messages have been sent, and all sent until then have arrived. */
  async advance(count = 100): Promise<void> {
    const wanted = this.#acknowledged.size + count;
    await this.#topic.until(() => this.#acknowledged.size >= wanted);
    await this.#awaitArrival();
  }

  /** Stops sending. Throws if an acknowledged message does not arrive. */
  async settle() {
    await this[Symbol.asyncDispose]();
    await this.#awaitArrival();
    const { name, bodies, got } = this.#topic;
    const arrived = bodies.filter((body) => this.#acknowledged.has(body));
    return {
      topic: name,
      acknowledged: this.#acknowledged.size,
      failedSends: this.#failedSends,
      duplicates: got.length - bodies.length,
      longestSendPauseMs: Math.round(this.#longestPauseMs),
      longestDeliveryMs: got.reduce(
        (longest, { body, atMs }) =>
          Math.max(longest, atMs - (this.#acknowledged.get(body) ?? atMs)),
        0,
      ),
      overtaken: this.#type === 'NORMAL' ? [] : findOvertaken(arrived),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#senders;
  }

  async #awaitArrival(): Promise<void> {
    const sent = [...this.#acknowledged.keys()];
    const missing = () => this.#topic.missing(sent);
    await this.#topic
      .until(
        () => missing().length === 0,
        () => sleep(500),
      )
      .catch((cause: unknown) => {
        const examples = missing().slice(0, 20).join(' ');
        throw new Error(`${this.#topic.name} lacks ${missing().length} messages: ${examples}`, {
          cause,
        });
      });
  }

  async #send(sequence: string, pauseMs: number): Promise<void> {
    for (let number = 0, lastMs = performance.now(); !this.#isStopped; number++) {
      try {
        const body = sequence + number;
        if (this.#type === 'LITE') await this.#topic.run('send-lite', body, sequence);
        else await this.#topic.send(body, this.#type === 'FIFO' ? { group: sequence } : {});
        this.#acknowledged.set(body, Date.now());
        this.#longestPauseMs = Math.max(this.#longestPauseMs, performance.now() - lastMs);
        lastMs = performance.now();
        await sleep(pauseMs);
      } catch {
        this.#failedSends++;
        await sleep(FAILURE_PAUSE_MS);
      }
    }
  }
}

/** The bodies that stand behind a later one of their sequence. */
export function findOvertaken(bodies: readonly string[]): string[] {
  const highest = new Map<string, number>();
  return bodies.filter((body) => {
    const [sequence, number] = [body.charAt(0), Number(body.slice(1))];
    if (number < (highest.get(sequence) ?? 0)) return true;
    highest.set(sequence, number);
    return false;
  });
}
