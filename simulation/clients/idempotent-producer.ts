/**
 * An idempotent producer that never gives up: it retries each message on any of the brokers until
 * one acknowledges it.
 */
import { RemotingClient } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { Placed } from '../checks/lost-messages.ts';
import { sendOne } from './clients.ts';

export interface Load {
  /** Any of them may be the master. */
  readonly brokers: readonly string[];
  readonly queues: number;
  readonly senders: number;
}

export class IdempotentProducer {
  readonly acknowledged: Placed[] = [];
  /** Messages that were sent more than once before they were acknowledged. */
  repeats = 0;
  /** Set it to stop sending new messages; those in flight are still retried. */
  isOver = false;
  readonly #isIdempotent: boolean;
  #count = 0;
  #underWay = 0;

  constructor({ asksForOnce = true } = {}) {
    this.#isIdempotent = asksForOnce;
  }

  /** Whether every message that was sent is acknowledged. */
  get isDone(): boolean {
    return this.isOver && this.#underWay === 0;
  }

  start(runtime: Runtime, load: Load): void {
    // Shorter than many faults, so that some answers come too late.
    const client = new RemotingClient(runtime, { callTimeoutMs: 150, connectTimeoutMs: 100 });
    for (let sender = 0; sender < load.senders; sender++) void this.#send(runtime, client, load);
  }

  /** What is wrong with the messages that can be read in the end. */
  complaints(stored: readonly Placed[]): string[] {
    const times = new Map<string, number>();
    for (const { body } of stored) times.set(body, (times.get(body) ?? 0) + 1);
    return this.acknowledged
      .filter(({ body }) => times.get(body) !== 1)
      .map(({ body }) => `${body}, acknowledged, is there ${times.get(body) ?? 0} times`);
  }

  async #send(runtime: Runtime, client: RemotingClient, load: Load): Promise<void> {
    while (!this.isOver) {
      const body = `repeated ${this.#count++}`;
      this.#underWay++;
      const place = await this.#sendUntilTaken(runtime, client, { load, body });
      this.#underWay--;
      this.acknowledged.push({ ...place, body });
      await sleep(runtime.clock, runtime.random.below(60));
    }
  }

  async #sendUntilTaken(
    { clock, random }: Runtime,
    client: RemotingClient,
    { load, body }: { readonly load: Load; readonly body: string },
  ): Promise<Omit<Placed, 'body'>> {
    const asking = this.#isIdempotent ? '__IDEMPOTENT\u0001true\u0002' : '';
    const properties = `UNIQ_KEY\u0001${body}\u0002${asking}`;
    for (let tries = 1; ; tries++) {
      const broker = load.brokers[random.below(load.brokers.length)] ?? '';
      // A retry may take another queue, as clients do it.
      const queueId = random.below(load.queues);
      const message = { body, queueId, bornTimestamp: clock.wallMs(), properties };
      try {
        const place = await sendOne(client, broker, message);
        if (tries > 1) this.repeats++;
        return place;
      } catch {
        await sleep(clock, random.below(100));
      }
    }
  }
}
