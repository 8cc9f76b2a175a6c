/**
 * Delays, transactions and retries against a simple model: a list of which message appears where and
 * when. Nothing else appears, and nothing twice, whatever the order of requests and clean restarts.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type DecodedRecord,
  decodeRecords,
  formatProperties,
  parseOffsetMessageId,
} from '../protocol/mod.ts';
import { sleep } from '../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../test/fakes/broker-world.ts';
import { byLevel } from '../test/levels/level.ts';

const LEVELS_MS = [1000, 2000, 3000, 5000];
const FIRST_RETRY_LEVEL = 3;
const RETRIES_MAX = 2;
const LATE_MS_MAX = 1000;
const [TOPIC, RETRIES, DEAD] = ['orders', '%RETRY%g', '%DLQ%g'];
const [COMMIT, ROLLBACK] = [8, 12];

const levelMs = (level: number): number => LEVELS_MS[Math.min(level, LEVELS_MS.length) - 1] ?? 0;

interface Send {
  readonly level: number;
  readonly timerMs: number;
  readonly isTransactional: boolean;
}

interface Half {
  readonly text: string;
  readonly delayMs: number;
  readonly place: { readonly commitLogOffset: number; readonly tranStateTableOffset: number };
  isOpen: boolean;
}

/** Makes requests, and notes what each of them must lead to. */
class Model {
  readonly expected: { name: string; timeMs: number }[] = [];
  readonly #world: BrokerWorld;
  readonly #halves: Half[] = [];
  #sent = 0;

  constructor(world: BrokerWorld) {
    this.#world = world;
  }

  async send({ isTransactional, level, timerMs }: Send): Promise<void> {
    const text = `m${this.#sent++}`;
    const delayMs = level > 0 ? levelMs(level) : timerMs;
    const properties = new Map([['UNIQ_KEY', text]]);
    if (level > 0) properties.set('DELAY', `${level}`);
    if (timerMs > 0) properties.set('TIMER_DELAY_MS', `${timerMs}`);
    if (isTransactional) properties.set('TRAN_MSG', 'true').set('PGROUP', 'producers');
    else this.#expect(`${TOPIC} ${text} 0`, delayMs);
    const bornTimestamp = this.#world.runtime.clock.wallMs();
    const header = sendHeader({ properties: formatProperties(properties), bornTimestamp });
    const { fields } = await this.#world.ask('SEND_MESSAGE_V2', header, Buffer.from(text));
    const place = {
      commitLogOffset: parseOffsetMessageId(fields['msgId'] ?? '').logOffset,
      tranStateTableOffset: Number(fields['queueOffset']),
    };
    if (isTransactional) this.#halves.push({ text, delayMs, place, isOpen: true });
  }

  /** Only the first decision counts, and a delay begins with it. */
  async decide(choice: number, commitOrRollback: number): Promise<void> {
    const half = this.#halves[choice % this.#halves.length];
    if (half === undefined) return;
    if (half.isOpen && commitOrRollback === COMMIT) {
      this.#expect(`${TOPIC} ${half.text} 0`, half.delayMs);
    }
    half.isOpen = false;
    await this.#world.ask('END_TRANSACTION', {
      ...half.place,
      producerGroup: 'producers',
      commitOrRollback,
    });
  }

  async sendBack(choice: number, delayLevel: number): Promise<void> {
    const received = await this.read([TOPIC, RETRIES]);
    const message = received.at(-1 - (choice % received.length));
    if (message === undefined) return;
    const { body, logOffset: offset, reconsumeTimes } = message;
    const name = `${body.toString()} ${reconsumeTimes + 1}`;
    const level = delayLevel === 0 ? FIRST_RETRY_LEVEL + reconsumeTimes : delayLevel;
    if (level < 0 || reconsumeTimes >= RETRIES_MAX) this.#expect(`${DEAD} ${name}`, 0);
    else this.#expect(`${RETRIES} ${name}`, levelMs(level));
    await this.#world.ask('CONSUMER_SEND_MSG_BACK', {
      offset,
      group: 'g',
      delayLevel,
      maxReconsumeTimes: RETRIES_MAX,
    });
  }

  async read(topics: readonly string[]): Promise<DecodedRecord[]> {
    const pulls = topics.map((topic) => this.#world.ask('PULL_MESSAGE', pullHeader({ topic })));
    return (await Promise.all(pulls)).flatMap(({ body }) => [...decodeRecords(body)]);
  }

  #expect(name: string, delayMs: number): void {
    this.expected.push({ name, timeMs: this.#world.runtime.clock.wallMs() + delayMs });
  }
}

const orZero = (max: number) => fc.oneof(fc.constant(0), fc.nat({ max }));
const send = fc.record({ level: orZero(5), timerMs: orZero(5000), isTransactional: fc.boolean() });
const step = fc.oneof(
  { arbitrary: fc.record({ send }), weight: 2 },
  fc.record({ decide: fc.tuple(fc.nat(), fc.constantFrom(COMMIT, ROLLBACK)) }),
  fc.record({ sendBack: fc.tuple(orZero(9), fc.constantFrom(0, 0, 1, 9, -1)) }),
  // Whole seconds let a restart follow a delivery at once.
  fc.record({ waitMs: fc.oneof(fc.nat({ max: 6000 }), fc.constantFrom(...LEVELS_MS)) }),
  fc.record({ restart: fc.constant(true) }),
);
/** At most as many messages as one pull returns. */
const steps = fc.array(step, { maxLength: 32, size: 'max' });

const sorted = (all: Model['expected']) =>
  all.toSorted((a, b) => a.name.localeCompare(b.name) || a.timeMs - b.timeMs);

test('every message appears where and when the model says, and no other', async () => {
  const settings = [`messageDelayLevel=${LEVELS_MS.map((ms) => `${ms / 1000}s`).join(' ')}`];
  await fc.assert(
    fc.property(steps, (all) =>
      withBroker(settings, async (world) => {
        const model = new Model(world);
        for (const one of all) {
          if ('send' in one) await model.send(one.send);
          else if ('decide' in one) await model.decide(...one.decide);
          else if ('sendBack' in one) await model.sendBack(...one.sendBack);
          else if ('waitMs' in one) await sleep(world.runtime.clock, one.waitMs);
          else await world.restart();
        }
        await sleep(world.runtime.clock, 7000);
        const found = sorted(
          (await model.read([TOPIC, RETRIES, DEAD])).map((record) => ({
            name: `${record.topic} ${record.body.toString()} ${record.reconsumeTimes}`,
            timeMs: record.storeTimestamp,
          })),
        );
        const expected = sorted(model.expected);
        expect(found.map(({ name }) => name)).toEqual(expected.map(({ name }) => name));
        const lateMs = found.map(({ timeMs }, index) => timeMs - (expected[index]?.timeMs ?? 0));
        expect(lateMs.filter((ms) => ms < 0 || ms > LATE_MS_MAX)).toEqual([]);
      }),
    ),
    { numRuns: byLevel({ quick: 15, gate: 40, search: 100 }), seed: 1 },
  );
});
