/** An application that sends numbered messages, one after another, and writes what it is told. */
import { assert, type Runtime, sleep } from '../../runtime/mod.ts';
import type { Flushed, Write } from '../history/events.ts';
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
  readonly isSure?: boolean | undefined;
  readonly isForbidden?: boolean | undefined;
}

export class Sending {
  /** May be changed while it runs. */
  pauseMs: number;
  acknowledged = 0;
  readonly #runtime: Runtime;
  readonly #plan: SendingPlan;
  readonly #write: Write;
  #client: ProducingClient;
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

  async flush(): Promise<void> {
    assert(this.#client.flush !== undefined, 'a client that can flush');
    await this.#note('flush', this.#client.flush());
  }

  /** Closes the client while its sends run. A new one takes the next sends. */
  async replaceClient(): Promise<void> {
    const former = this.#client;
    assert(former.startSuccessor !== undefined, 'a client that can be replaced');
    this.#client = await former.startSuccessor();
    await this.#note('close', former.close());
  }

  async sendOne(): Promise<void> {
    const { clock, random } = this.#runtime;
    const { name: client, topic, keys, tags, delayMsMax, filler } = this.#plan;
    const { isOnce, isSure, isForbidden } = this.#plan;
    const id = `${client}.${this.#count++}`;
    const key = keys === undefined ? undefined : `${client}/${random.below(keys)}`;
    const tag = tags?.[random.below(tags.length)];
    const delayMs = delayMsMax === undefined ? undefined : 1 + random.below(delayMsMax);
    const dueMs = delayMs && clock.wallMs() + delayMs;
    this.#write({ type: 'send', id, client, topic, key, tag, dueMs, isOnce, isSure, isForbidden });
    const body = filler === undefined ? id : `${id} ${filler}`;
    const outcome = await this.#client.send({ topic, body, key, tag, delayMs });
    if (outcome.isAcknowledged) {
      this.acknowledged++;
      this.#write({ type: 'acknowledged', id, place: outcome.place, isPending: outcome.isPending });
    } else {
      const { isNotStored, isRolledBack, reason } = outcome;
      this.#write({ type: 'refused', id, isNotStored, isRolledBack, reason });
    }
  }

  async #note(call: Flushed['call'], calling: Promise<void>): Promise<void> {
    const sends = this.#count;
    await calling;
    // Results that the client has given by now need a few more promises to reach the history.
    await sleep(this.#runtime.clock, 0);
    this.#write({ type: 'flushed', client: this.#plan.name, call, sends });
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#runtime;
    while (!this.#isStopped) {
      await this.sendOne();
      await sleep(clock, random.below(2 * this.pauseMs + 1));
    }
  }
}
