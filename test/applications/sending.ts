/** An application that sends numbered messages, one after another, and writes what it is told. */
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { Write } from '../history/events.ts';
import type { ProducingClient } from './client.ts';

export interface SendingPlan {
  /** Unique in the history, without spaces. The ids of its messages begin with it. */
  readonly name: string;
  readonly topic: string;
  /** The mean time between an answer and the next send. */
  readonly pauseMs: number;
  /** Each message has one of so many keys. */
  readonly keys?: number | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly delayMsMax?: number | undefined;
  /** Follows the id in each body, after a space. */
  readonly filler?: string | undefined;
  readonly isOnce?: boolean | undefined;
  readonly isForbidden?: boolean | undefined;
}

export class Sending {
  /** May be changed while it runs. */
  pauseMs: number;
  acknowledged = 0;
  readonly #runtime: Runtime;
  readonly #client: ProducingClient;
  readonly #plan: SendingPlan;
  readonly #write: Write;
  #running: Promise<void> | undefined;
  #isStopped = true;
  #count = 0;

  constructor(runtime: Runtime, client: ProducingClient, plan: SendingPlan, write: Write) {
    this.#runtime = runtime;
    this.#client = client;
    this.#plan = plan;
    this.#write = write;
    this.pauseMs = plan.pauseMs;
  }

  start(): this {
    if (this.#isStopped) {
      this.#isStopped = false;
      this.#running = this.#run();
    }
    return this;
  }

  /** The client stays open, so it still answers the checks of transactions. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async close(): Promise<void> {
    await this.stop();
    await this.#client.close();
  }

  async sendOne(): Promise<void> {
    const { clock, random } = this.#runtime;
    const { name: client, topic, keys, tags, delayMsMax, filler, isOnce, isForbidden } = this.#plan;
    const id = `${client}.${this.#count++}`;
    const key = keys === undefined ? undefined : `${client}/${random.below(keys)}`;
    const tag = tags?.[random.below(tags.length)];
    const delayMs = delayMsMax === undefined ? undefined : 1 + random.below(delayMsMax);
    const dueMs = delayMs && clock.wallMs() + delayMs;
    this.#write({ type: 'send', id, client, topic, key, tag, dueMs, isOnce, isForbidden });
    const body = filler === undefined ? id : `${id} ${filler}`;
    const outcome = await this.#client.send({ topic, body, key, tag, delayMs });
    if (outcome.isAcknowledged) {
      this.acknowledged++;
      this.#write({ type: 'acknowledged', id, place: outcome.place, isPending: outcome.isPending });
    } else {
      this.#write({
        type: 'refused',
        id,
        isNotStored: outcome.isNotStored,
        reason: outcome.reason,
      });
    }
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#runtime;
    while (!this.#isStopped) {
      await this.sendOne();
      await sleep(clock, random.below(2 * this.pauseMs + 1));
    }
  }
}
