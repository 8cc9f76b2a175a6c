/** A pop gets exactly the messages that a simple model says are visible, whatever happened before. */
import * as fc from 'fast-check';
import { assert, expect, test } from 'vitest';
import { type PopWorld, withPop } from '../../../test/fakes/pop-world.ts';
import { byLevel } from '../../../test/levels/level.ts';
import type { PoppedMessage } from '../../../test/simulation/mod.ts';

/** Time passes in whole ticks. Invisible times end between two, so that the model is exact. */
const TICK_MS = 20_000;
const msOf = (ticks: number): number => (ticks - 0.5) * TICK_MS;

class Model {
  readonly #world: PopWorld;
  /** Unacknowledged messages: when each is visible, and the delivery whose handle is valid. */
  readonly #open = new Map<string, { tick: number; pops: number; valid?: PoppedMessage }>();
  /** Also those whose handles are no longer valid. */
  readonly #deliveries: PoppedMessage[] = [];
  #tick = 0;
  #sent = 0;

  constructor(world: PopWorld) {
    this.#world = world;
  }

  async send(n: number): Promise<void> {
    const texts = Array.from({ length: n }, () => String(this.#sent++));
    for (const text of texts) this.#open.set(text, { tick: 0, pops: 0 });
    await this.#world.send(texts, { queueId: n % 2 });
  }

  async pop(n: number): Promise<void> {
    const visible = [...this.#open].filter(([, { tick }]) => tick <= this.#tick);
    const ticks = 1 + (n % 2);
    const popped = await this.#world.popClient.pop({ maxMsgNums: n, invisibleTime: msOf(ticks) });
    assert.lengthOf(popped, Math.min(n, visible.length));
    for (const valid of popped) {
      assert.isAtMost(this.#open.get(valid.text)?.tick ?? Number.NaN, this.#tick);
      assert.equal(this.#open.get(valid.text)?.pops, valid.retries);
      this.#open.set(valid.text, { tick: this.#tick + ticks, pops: valid.retries + 1, valid });
    }
    this.#deliveries.push(...popped);
  }

  async ack(n: number): Promise<void> {
    const chosen = this.#deliveries.filter((_, index) => (index + n) % 3 !== 0).slice(-n);
    await this.#world.popClient.ackAll(chosen);
    for (const message of chosen) if (this.#isValid(message)) this.#open.delete(message.text);
  }

  async change(n: number): Promise<void> {
    const message = this.#deliveries.at(-1 - (n % 5));
    if (message === undefined) return;
    const ticks = 1 + (n % 3);
    const valid = await this.#world.popClient.change(message, msOf(ticks));
    if (!this.#isValid(message)) return;
    this.#open.set(valid.text, { tick: this.#tick + ticks, pops: valid.retries + 1, valid });
    this.#deliveries.push(valid);
  }

  async wait(): Promise<void> {
    await this.#world.wait(TICK_MS);
    this.#tick++;
    if (this.#deliveries.length === 0) return;
    const inflight = [...this.#open.values()].filter(({ tick }) => tick > this.#tick).length;
    assert.deepEqual(await this.#world.progress(), { lag: this.#open.size, inflight });
  }

  async restart(): Promise<void> {
    await this.#world.restart();
  }

  #isValid(message: PoppedMessage): boolean {
    const open = this.#open.get(message.text);
    return open?.valid === message && open.tick > this.#tick;
  }
}

const step = fc.tuple(
  fc.constantFrom('send', 'pop', 'pop', 'ack', 'change', 'wait', 'restart'),
  fc.oneof(fc.integer({ min: 1, max: 32 }), fc.constant(32)),
);

test('pops, acknowledgements, changes and restarts follow the model', () =>
  fc.assert(
    fc.property(fc.array(step, { minLength: 15, maxLength: 30 }), (steps) =>
      withPop([], async (world) => {
        const model = new Model(world);
        for (const [name, n] of steps) await model[name](n);
        await expect(model.wait()).resolves.toBeUndefined();
      }),
    ),
    { numRuns: byLevel({ quick: 4, gate: 10, search: 100 }) },
  ));
