/** Messages with a delivery time, as seen by producers, consumers and operators. */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeRecords, encodeBatch, parseProperties, TIMER_TOPIC } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  brokerConfig,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { startBroker } from '../../main.ts';
import { outOf, readTimed, slotOf } from './timed-message.ts';
import { TimerCheck } from './timer-check.ts';
import { UNIT_BYTES } from './timer-sums.ts';

type Properties = Readonly<Record<string, string | number>>;

const text = (properties: Properties): string =>
  Object.entries(properties)
    .map(([name, value]) => `${name}\u0001${value}\u0002`)
    .join('');

function send({ ask }: BrokerWorld, body: string, properties: Properties, topic = 'orders') {
  return ask(
    'SEND_MESSAGE',
    sendHeader({ topic, properties: text(properties) }),
    Buffer.from(body),
  );
}

async function records({ ask }: BrokerWorld, topic = 'orders') {
  const found = [];
  for (let queueOffset = 0; ;) {
    const header = pullHeader({ topic, queueId: 0, queueOffset });
    const { body, code, fields } = await ask('PULL_MESSAGE', header);
    if (code !== 0) return found;
    found.push(...decodeRecords(body));
    queueOffset = Number(fields['nextBeginOffset']);
  }
}

async function bodies(world: BrokerWorld, topic?: string): Promise<string[]> {
  return (await records(world, topic)).map(({ body }) => body.toString());
}

describe('a message', () => {
  test('is delivered at the requested time: never earlier, and at once', async () => {
    const delay = fc.integer({ min: 1, max: 5000 });
    const times = await fc.sample(delay, { numRuns: 60, seed: 7 });
    await withBroker([], async (world) => {
      const { clock } = world.runtime;
      const dueMs = new Map<string, number>();
      for (const [index, ms] of times.entries()) {
        const name = ['TIMER_DELAY_MS', 'TIMER_DELIVER_MS'][index % 2] as string;
        const sentMs = clock.wallMs();
        dueMs.set(`${index}`, sentMs + ms);
        const { code } = await send(world, `${index}`, {
          [name]: index % 2 === 0 ? ms : sentMs + ms,
        });
        expect(code).toBe(0);
        await sleep(clock, 37);
      }
      await sleep(clock, 6000);
      const delivered = await records(world);
      expect(delivered).toHaveLength(times.length);
      for (const { body, storeTimestamp } of delivered) {
        const lateMs = storeTimestamp - (dueMs.get(body.toString()) ?? 0);
        expect(lateMs).toBeGreaterThanOrEqual(0);
        expect(lateMs).toBeLessThan(50);
      }
    });
  });

  test('has the properties of RocketMQ while it waits, and when it is delivered', async () => {
    await withBroker([], async (world) => {
      const { fields } = await send(world, 'a', { TIMER_DELAY_SEC: 2, UNIQ_KEY: 'K1' });
      expect(fields).toMatchObject({ queueId: '0', transactionId: 'K1' });
      const [waiting] = await records(world, TIMER_TOPIC);
      const first = Object.fromEntries(parseProperties(waiting?.properties ?? ''));
      expect(first).toMatchObject({ REAL_TOPIC: 'orders', REAL_QID: '0', TIMER_DELAY_SEC: '2' });
      const handle = Buffer.from(fields['recallHandle'] ?? '', 'base64url').toString();
      expect(handle).toBe(`v1 orders broker-a ${Number(first['TIMER_OUT_MS']) + 1} K1`);
      await sleep(world.runtime.clock, 3000);
      const [delivered] = await records(world);
      expect(Object.fromEntries(parseProperties(delivered?.properties ?? ''))).toMatchObject({
        ...first,
        TIMER_ENQUEUE_MS: expect.stringMatching(/000$/),
        TIMER_DEQUEUE_MS: String(delivered?.storeTimestamp),
      });
    });
  });

  test('whose time has passed, or that has waited before, does not wait', async () => {
    await withBroker([], async (world) => {
      for (const properties of [
        { TIMER_DELIVER_MS: 1000 },
        { TIMER_DELAY_MS: 0 },
        { TIMER_DELAY_SEC: -5 },
        { TIMER_DELAY_SEC: 60, TIMER_OUT_MS: 1000 },
      ]) {
        expect((await send(world, 'a', properties)).fields['recallHandle']).toBeUndefined();
      }
      expect(await bodies(world)).toHaveLength(4);
    });
  });

  test.each([
    [{ TIMER_DELAY_MS: 'soon' }, 13, /TIMER_DELAY_MS is "soon"/],
    [{ TIMER_DELAY_SEC: 259_201 }, 13, /259201 seconds .*timerMaxDelaySec, 259200/],
    [{ TIMER_DELIVER_MS: '9'.repeat(19) }, 13, /timerMaxDelaySec/],
    [{ TIMER_DELIVER_MS: 5, TIMER_DEL_UNIQKEY: 'orders+K1' }, 13, /whose time has passed/],
  ])('with %j is refused', async (properties, code, remark) => {
    await withBroker([], async (world) => {
      expect(await send(world, 'a', properties)).toMatchObject({
        code,
        remark: expect.stringMatching(remark),
      });
      const item = { flag: 0, body: Buffer.from('a'), properties: Buffer.from(text(properties)) };
      const header = sendHeader({ batch: true });
      expect((await world.ask('SEND_BATCH_MESSAGE', header, encodeBatch([item]))).code).toBe(13);
    });
  });

  test('is refused if timers are turned off', async () => {
    await withBroker(['timerWheelEnable=false'], async (world) => {
      const { code, remark } = await send(world, 'a', { TIMER_DELAY_SEC: 1 });
      expect([code, remark]).toEqual([1, expect.stringContaining('timerWheelEnable is false')]);
    });
  });

  test('with a long delay is stored again on the way, and delivered once at its time', async () => {
    await withBroker([], async (world) => {
      const { clock } = world.runtime;
      const dueMs = clock.wallMs() + 250_000_000;
      await send(world, 'later', { TIMER_DELIVER_MS: dueMs });
      for (const laterMs of [86_500_000, 249_998_000]) {
        world.wallClock.offsetMs = laterMs;
        await sleep(clock, 500);
      }
      expect(await bodies(world)).toEqual([]);
      expect(await bodies(world, TIMER_TOPIC)).toEqual(['later', 'later']);
      await sleep(clock, 2000);
      const [delivered, ...others] = await records(world);
      expect(others).toEqual([]);
      expect((delivered?.storeTimestamp ?? 0) - dueMs).toBeLessThan(1000);
      expect((delivered?.storeTimestamp ?? 0) - dueMs).toBeGreaterThanOrEqual(0);
    });
  });
});

describe('a message that is taken back', () => {
  const enabled = ['recallMessageEnable=true'];
  const recall = ({ ask }: BrokerWorld, recallHandle = '', topic = 'orders') =>
    ask('RECALL_MESSAGE', { producerGroup: 'producers', topic, recallHandle });

  test('is not delivered; others of the same second are', async () => {
    await withBroker(enabled, async (world) => {
      const { clock } = world.runtime;
      const handles: (string | undefined)[] = [];
      for (const body of ['a', 'b', 'c']) {
        const { fields } = await send(world, body, {
          TIMER_DELIVER_MS: 1000 * (10 + Math.ceil(clock.wallMs() / 1000)),
        });
        handles.push(fields['recallHandle']);
      }
      const answer = await recall(world, handles[1]);
      expect([answer.code, answer.fields['msgId']]).toEqual([0, expect.stringMatching(/^\w{32}$/)]);
      await world.restart();
      await sleep(clock, 12_000);
      expect(await bodies(world)).toEqual(['a', 'c']);
      expect((await recall(world, handles[0])).code).toBe(604);
    });
  });

  test('twice is noted once in each of RocketMQ’s forms, so that it is counted once', async () => {
    await withBroker(enabled, async (world) => {
      const { recallHandle } = (await send(world, 'a', { TIMER_DELAY_SEC: 60 })).fields;
      await send(world, 'b', { TIMER_DELAY_SEC: 60 });
      const { fields } = await recall(world, recallHandle);
      expect(await recall(world, recallHandle)).toMatchObject({ code: 0, fields });
      const recalled = (await records(world, TIMER_TOPIC)).map(({ properties }) =>
        parseProperties(properties).get('TIMER_DEL_UNIQKEY'),
      );
      expect(recalled.slice(2)).toEqual([fields['msgId'], `orders+${fields['msgId']}`]);
      await sleep(world.runtime.clock, 1000);
      expect((await world.ask('GET_TIMER_METRICS', {})).body.toString()).toContain(
        '"orders":{"count":1,',
      );
    });
  });

  test.each([
    ['orders', 'orders+K1', []],
    ['orders', 'K1', []],
    ['others', 'orders+K1', ['a']],
    ['others', 'K1', ['a']],
  ])('by a message to %s that names %s leaves %j', async (topic, TIMER_DEL_UNIQKEY, left) => {
    await withBroker([], async (world) => {
      const TIMER_DELIVER_MS = world.runtime.clock.wallMs() + 5000;
      await send(world, 'a', { TIMER_DELIVER_MS, UNIQ_KEY: 'K1' });
      await send(world, 'recall', { TIMER_DELIVER_MS, TIMER_DEL_UNIQKEY }, topic);
      await sleep(world.runtime.clock, 7000);
      expect(await bodies(world)).toEqual(left);
    });
  });

  test('is refused if the option is off, or the handle is of something else', async () => {
    await withBroker([], async (world) => expect((await recall(world, 'x')).code).toBe(16));
    await withBroker(enabled, async (world) => {
      const { fields } = await send(world, 'a', { TIMER_DELAY_SEC: 60 });
      const { recallHandle } = fields;
      expect((await recall(world, recallHandle, 'nothing')).code).toBe(17);
      await send(world, 'a', {}, 'others');
      expect((await recall(world, recallHandle, 'others')).remark).toMatch(/topic "orders"/);
      expect((await recall(world, 'abc')).code).toBe(604);
    });
  });
});

describe('after', () => {
  test('a restart, each message is delivered once', async () => {
    await withBroker([], async (world) => {
      for (let seconds = 1; seconds <= 8; seconds++) {
        await send(world, `${seconds}`, { TIMER_DELAY_SEC: seconds });
      }
      await sleep(world.runtime.clock, 2500);
      await world.restart();
      await sleep(world.runtime.clock, 2000);
      await world.restart();
      await sleep(world.runtime.clock, 5000);
      expect(await bodies(world)).toEqual(['1', '2', '3', '4', '5', '6', '7', '8']);
    });
  });

  test('a full disk nothing is lost', async () => {
    await withBroker([], async (world) => {
      const { disk, runtime } = world;
      for (const body of ['a', 'b', 'c']) await send(world, body, { TIMER_DELAY_SEC: 1 });
      disk.full = true;
      await sleep(runtime.clock, 5000);
      disk.full = false;
      await sleep(runtime.clock, 5000);
      expect(await bodies(world)).toEqual(['a', 'b', 'c']);
    });
  });

  test('the clock was set back, none is early, and new ones come in time', async () => {
    await withBroker([], async (world) => {
      const { clock } = world.runtime;
      await send(world, 'a', { TIMER_DELAY_SEC: 5 });
      await sleep(clock, 1000);
      world.wallClock.offsetMs = -3_600_000;
      await send(world, 'b', { TIMER_DELAY_SEC: 10 });
      await sleep(clock, 9900);
      expect(await bodies(world)).toEqual([]);
      await sleep(clock, 1100);
      expect(await bodies(world)).toEqual(['b']);
    });
  });

  test('the loss of the timer log, no message comes again, however many there were', async () => {
    await withBroker(['mappedFileSizeTimerLog=1048576'], async (world) => {
      const { clock, disk } = world.runtime;
      const sends = Array.from({ length: 1500 }, () => send(world, 'm', { TIMER_DELAY_SEC: 1 }));
      await Promise.all(sends);
      await sleep(clock, 3000);
      await world.broker.close();
      await disk.remove(`${STORE}/timerlog/00000000000000000000`);
      await world.restart();
      await sleep(clock, 3000);
      expect(await bodies(world)).toHaveLength(sends.length);
    });
  });

  test.each(['timerwheel', 'timerlog/00000000000000000000', 'config/timercheck'])(
    'damage to %s everything is delivered, once',
    async (name) => {
      for (const damage of ['missing', 'empty', 'zeroed', 'garbage']) {
        await withBroker(['mappedFileSizeTimerLog=4096'], async (world) => {
          const { clock, disk } = world.runtime;
          for (const seconds of [1, 2, 8, 9, 10]) {
            await send(world, `${seconds}`, { TIMER_DELAY_SEC: seconds });
          }
          await sleep(clock, 4000);
          await world.broker.close();
          const path = `${STORE}/${name}`;
          if (damage === 'missing') await disk.remove(path);
          else {
            const file = disk.open(path, 'existing');
            const size = file.size();
            file.resize(0);
            if (damage !== 'empty') file.resize(size);
            const garbage = Buffer.from(Array.from({ length: 4096 }, (_, at) => (at * 7919) >> 3));
            for (let at = 0; damage === 'garbage' && at < size; at += 40_960) {
              file.write(garbage.subarray(0, Math.min(4096, size - at)), at);
            }
            file.close();
          }
          await world.restart();
          await sleep(clock, 8000);
          expect([damage, await bodies(world)]).toEqual([damage, ['1', '2', '8', '9', '10']]);
        });
      }
    },
  );
});

test('a slot ends at or after the time, and is never longer than the log keeps messages', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1_600_000_000_000, max: 1_900_000_000_000 }),
      fc.integer({ min: 1, max: 30 * 86_400_000 }),
      fc.constantFrom(100, 1000, 7000),
      (storeTimestamp, delayMs, precisionMs) => {
        const outMs = outOf(storeTimestamp + delayMs, precisionMs);
        const properties = { REAL_TOPIC: 't', TIMER_OUT_MS: outMs, TIMER_DELAY_MS: delayMs };
        const timed = readTimed(
          { storeTimestamp } as never,
          parseProperties(text(properties)),
          precisionMs,
        );
        expect(timed?.dueMs).toBe(storeTimestamp + delayMs);
        const slotMs = slotOf(timed as never);
        expect(slotMs % precisionMs).toBe(0);
        expect(slotMs).toBeLessThanOrEqual(outMs);
        expect(slotMs - storeTimestamp).toBeLessThanOrEqual(172_800 * precisionMs);
        const isLong = slotMs === outMs || slotMs - storeTimestamp > 86_000 * precisionMs;
        expect(isLong).toBe(true);
      },
    ),
  );
});

test('files of the log stay while a timed message in them waits', async () => {
  const small = ['mappedFileSizeCommitLog=65536', 'maxMessageSize=32768', 'fileReservedTime=1'];
  const always = `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`;
  await withBroker([...small, always], async (world) => {
    const { ask, runtime } = world;
    const fill = async (): Promise<void> => {
      for (let count = 0; count < 10; count++) await send(world, 'x'.repeat(30_000), {}, 'others');
    };
    const oldest = async (): Promise<number> => {
      const { fields } = await ask('GET_MIN_OFFSET', { topic: 'others', queueId: 0 });
      return Number(fields['offset']);
    };
    await fill();
    await send(world, 'waits', { TIMER_DELAY_SEC: 3 * 3600 });
    await fill();
    await sleep(runtime.clock, 2 * 3_600_000);
    // What is before the waiting message goes, what is after it stays.
    expect(await oldest()).toBeGreaterThan(5);
    expect(await oldest()).toBeLessThanOrEqual(10);
    await sleep(runtime.clock, 1.5 * 3_600_000);
    expect(await oldest()).toBeGreaterThan(10);
    expect(await bodies(world)).toEqual(['waits']);
  });
});

// RocketMQ puts the timer topic on the wheel again from the saved offset on.
test.each(['SYNC_FLUSH', 'ASYNC_FLUSH'])(
  'the offset saved at a stop includes every message on the wheel: %s',
  async (mode) => {
    for (let waitMs = 0; waitMs < 4; waitMs += 0.2) {
      await withBroker([`flushDiskType=${mode}`], async (world) => {
        const { clock, disk } = world.runtime;
        await send(world, 'first', { TIMER_DELAY_SEC: 30 });
        await sleep(clock, 1000);
        const sent = Promise.allSettled([send(world, 'last', { TIMER_DELAY_SEC: 30 })]);
        await sleep(clock, waitMs);
        await Promise.all([world.broker.close(), sent]);
        const { logEnd = Number.NaN, queueOffset } = new TimerCheck(disk, STORE).load() ?? {};
        expect([waitMs, logEnd / UNIT_BYTES]).toEqual([waitMs, queueOffset]);
      });
    }
  },
);

test('messages of any size are delivered whole, also when many are due together', async () => {
  await withBroker([], async (world) => {
    const sent = [10, 16_000, 16_200, 300_000, 700_000, 700_000, 20].map((bytes, index) =>
      `${index}`.repeat(bytes),
    );
    const TIMER_DELIVER_MS = world.runtime.clock.wallMs() + 20_000;
    for (const body of sent) await send(world, body, { TIMER_DELIVER_MS });
    await world.restart();
    await sleep(world.runtime.clock, 21_000);
    expect((await bodies(world)).map((body) => sent.indexOf(body))).toEqual([...sent.keys()]);
  });
});

// RocketMQ delivers the saved slot again, from its beginning.
test.each([10, 2500])(
  'soon after the last delivery the saved slot is a later one, with a sync every %i ms',
  (syncMs) =>
    withBroker([`flushIntervalCommitLog=${syncMs}`], async (world) => {
      const { clock, disk } = world.runtime;
      const dueMs = clock.wallMs() + 3300;
      await send(world, 'a', { TIMER_DELIVER_MS: dueMs });
      await sleep(clock, 9000);
      expect(await bodies(world)).toEqual(['a']);
      expect(new TimerCheck(disk, STORE).load()?.readMs).toBeGreaterThan(dueMs);
      const { counter } = new TimerCheck(disk, STORE).load() ?? {};
      await sleep(clock, 9000);
      expect(new TimerCheck(disk, STORE).load()?.counter).toBe(counter);
    }),
);

test.each([
  [100, 1000],
  [1000, 100],
  [1000, 700],
])('the precision changes from %i to %i only when no message waits', (before, after) =>
  withBroker([`timerPrecisionMs=${before}`], async (world) => {
    const { clock } = world.runtime;
    const start = () => startBroker(world.runtime, brokerConfig([`timerPrecisionMs=${after}`]));
    const sendAll = async (names: string): Promise<void> => {
      await sleep(clock, 10);
      for (const [at, name] of Array.from(names).entries()) {
        await send(world, name, { TIMER_DELAY_MS: 3000 + 370 * at });
      }
    };
    await sendAll('abc');
    await world.broker.close();
    await expect(start()).rejects.toThrow(`were stored with ${before}`);
    const again = await world.restart();
    await sleep(clock, 6000);
    await again.close();
    await using _changed = await start();
    await sendAll('def');
    await sleep(clock, 6000);
    expect((await bodies(world)).join('')).toBe('abcdef');
  }),
);

test('a message that was stored with another precision is in one of our slots', () => {
  const properties = parseProperties(
    text({ REAL_TOPIC: 'a', TIMER_OUT_MS: 5300, TIMER_DELIVER_MS: 5350 }),
  );
  const timed = readTimed({ storeTimestamp: 0 } as never, properties, 1000);
  expect(timed).toMatchObject({ outMs: 5000, dueMs: 5350 });
});

test.each(['TIMER_DELAY_SEC', 'DELAY'])(
  'a stop saves the delivery after %s, however long the flush interval is',
  async (name) => {
    await withBroker(['flushIntervalCommitLog=10000'], async (world) => {
      await send(world, 'once', { [name]: 1 });
      await sleep(world.runtime.clock, 1500);
      expect(await bodies(world)).toEqual(['once']);
      await world.restart();
      await sleep(world.runtime.clock, 3000);
      expect(await bodies(world)).toEqual(['once']);
    });
  },
);
