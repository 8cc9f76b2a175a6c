/**
 * Sends numbered messages in several sequences, and compares what the servers have
 * acknowledged with what a consumer has received. In a FIFO topic each sequence is a message group.
 * A failed send is not repeated: its message may arrive or not.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Topic } from './topic.ts';

const SEQUENCES = ['a', 'b', 'c', 'd'];
const PAUSE_MS = 50;
const FAILURE_PAUSE_MS = 250;

export class Ledger implements AsyncDisposable {
  readonly #topic: Topic;
  readonly #isOrdered: boolean;
  /** When each body was acknowledged. */
  readonly #acknowledged = new Map<string, number>();
  readonly #senders: Promise<unknown>;
  #failedSends = 0;
  #longestPauseMs = 0;
  #isStopped = false;

  /** The producer and a push consumer of the topic must run. */
  constructor(topic: Topic, isOrdered: boolean) {
    this.#topic = topic;
    this.#isOrdered = isOrdered;
    this.#senders = Promise.all(SEQUENCES.map((sequence) => this.#send(sequence)));
  }

  /** Resolves when more messages have been sent, and all sent until then have arrived. */
  async advance(): Promise<void> {
    const wanted = this.#acknowledged.size + 100;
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
      overtaken: this.#isOrdered ? findOvertaken(arrived) : [],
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

  async #send(sequence: string): Promise<void> {
    for (let number = 0, lastMs = performance.now(); !this.#isStopped; number++) {
      try {
        await this.#topic.send(sequence + number, this.#isOrdered ? { group: sequence } : {});
        this.#acknowledged.set(sequence + number, Date.now());
        this.#longestPauseMs = Math.max(this.#longestPauseMs, performance.now() - lastMs);
        lastMs = performance.now();
        await sleep(PAUSE_MS);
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
