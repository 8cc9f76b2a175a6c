/** A bit changes in the queue of a delay level. The broker is alone, so no scan helps it. */
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { decodeRecords, SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import { brokerConfig, STORE } from '../../../test/fakes/broker-world.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { GroupClient } from '../../../test/simulation/life/group-client.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { type Broker, startBroker } from '../../mod.ts';
import { DelayService } from './delayed-queue.ts';

const FILE_ENTRIES = 3;
const DELAY_MS = 15_000;
const config = brokerConfig([
  'messageDelayLevel=15s',
  'mappedFileSizeCommitLog=65536',
  `mappedFileSizeConsumeQueue=${20 * FILE_ENTRIES}`,
  'timerWheelEnable=false',
]);

class World {
  readonly simulation = new Simulation(1, { eventsATurn: 64 });
  readonly host = this.simulation.host('broker');
  readonly runtime = this.simulation.host('client').boot();
  readonly #client = new GroupClient(this.runtime, () => ['broker:10911']);
  broker!: Broker;

  get level() {
    return this.broker.store.topic(SCHEDULE_TOPIC).queue(0);
  }

  async start(): Promise<void> {
    this.broker = await this.simulation.settle(startBroker(this.host.boot(), config));
  }

  async stop(): Promise<void> {
    await this.simulation.settle(this.broker.close());
    this.host.kill();
  }

  async delay(topic: string, bodies: readonly string[]): Promise<void> {
    for (const body of bodies) {
      await this.simulation.settle(this.#client.send(topic, body, 'DELAY\u00011\u0002'));
    }
  }

  /** Later messages are in another file of the log. */
  async fill(): Promise<void> {
    for (const text of 'ab') {
      await this.simulation.settle(this.#client.send('filler', text.repeat(40_000)));
    }
  }

  expire(isForcible = false): void {
    this.broker.store.retention.removeBefore(this.broker.store.writtenEnd, isForcible);
  }

  get delivered(): string[] {
    const { store } = this.broker;
    const queue = store.topic('orders').queue(0);
    return Array.from({ length: queue.maxOffset }, (_, offset) => {
      const [record] = decodeRecords(store.findRecord(queue.logOffsetOf(offset)) ?? Buffer.of());
      return String(record?.body);
    });
  }
}

const anyCase = fc.record({
  /** How many messages of the level have left the log. With null, the log begins at 0. */
  expired: fc.option(fc.nat(FILE_ENTRIES)),
  waiting: fc.integer({ min: 1, max: 4 }),
  /** Counted from the oldest waiting message, and round to the expired ones. */
  entry: fc.oneof(fc.constant(0), fc.nat(6)),
  /** Those from 40 to 55 move a record to another part of the log. */
  bit: fc.oneof(fc.nat(159), fc.constant(40), fc.integer({ min: 40, max: 55 })),
  moment: fc.constantFrom('stopped', 'running', 'killed'),
  isLogLonger: fc.boolean(),
});
type Case = typeof anyCase extends fc.Arbitrary<infer Value> ? Value : never;

async function check({ bit, entry, expired, isLogLonger, moment, waiting }: Case): Promise<void> {
  const world = new World();
  const { host, runtime, simulation } = world;
  await world.start();
  if (expired !== null) {
    await world.delay('earlier', ['x', 'y', 'z'].slice(0, expired));
    await simulation.run(DELAY_MS + 100);
    await world.fill();
    await world.stop();
    await world.start();
    world.expire();
  }
  expect(world.broker.store.minOffset).toBe(expired === null ? 0 : 65_536);
  const bodies = ['a', 'b', 'c', 'd'].slice(0, waiting);
  const dueMs = runtime.clock.wallMs() + DELAY_MS;
  await world.delay('orders', bodies);
  if (isLogLonger) await world.fill();
  const offset = ((expired ?? 0) + entry) % world.level.maxOffset;
  world.level.writeOut();
  if (moment === 'killed') host.kill();
  else await world.stop();
  if (moment === 'running') await world.start();
  const place = offset % FILE_ENTRIES;
  const name = String(20 * (offset - place)).padStart(20, '0');
  host.flipBit(
    `${STORE}/consumequeue/${SCHEDULE_TOPIC}/0/${name}`,
    20 * place + (bit >> 3),
    bit & 7,
  );
  if (moment !== 'running') await world.start();
  world.level.removeExpired(world.broker.store.minOffset);
  world.expire();
  await simulation.run(dueMs - 10 - runtime.clock.wallMs());
  expect(world.delivered).toEqual([]);
  await simulation.run(500);
  expect(world.delivered).toEqual(bodies);
}

const hidden: Case = {
  expired: 0,
  waiting: 2,
  entry: 0,
  bit: 40,
  moment: 'stopped',
  isLogLonger: false,
};

test.each<[string, Partial<Case>]>([
  ['looks expired', {}],
  ['looks expired to a running broker', { moment: 'running' }],
  ['looks expired after a crash', { moment: 'killed', expired: 1, waiting: 1 }],
  ['looks older than the checkpoint', { moment: 'killed', expired: 1, waiting: 1, bit: 55 }],
  ['looks expired at the end of its file', { expired: 2 }],
  ['looks too new to hold the log', { bit: 47, moment: 'running', isLogLonger: true }],
])('the oldest message of a level comes on time if it %s', (_, more) =>
  expect(check({ ...hidden, ...more })).resolves.toBeUndefined(),
);

test('no changed bit in a level makes a message lost, early or late', async () => {
  const numRuns = byLevel({ quick: 2, gate: 25, search: 250 });
  await fc.assert(fc.property(anyCase, check), { numRuns });
});

test.each(['memory', 'files'])(
  'a level goes on after removed messages: entries in %s',
  async (where) => {
    // RocketMQ removes files that delayed messages still need.
    using _ = vi.spyOn(DelayService.prototype, 'neededFrom').mockReturnValue(Infinity);
    const world = new World();
    await world.start();
    await world.delay('orders', ['a', 'b']);
    await world.fill();
    await world.delay('orders', ['c']);
    if (where === 'files') {
      await world.stop();
      await world.start();
    }
    // Only the log before the checkpoint can go.
    await world.simulation.run(DELAY_MS - 1000);
    world.expire(true);
    await world.simulation.run(DELAY_MS);
    expect(world.delivered).toEqual(['c']);
  },
);
