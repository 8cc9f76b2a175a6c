/** The bytes of timer files as RocketMQ writes them, and the files against simple models. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Runtime } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { DueMessages } from './due-messages.ts';
import { decode, encodeJavaPart, TimerCheck } from './timer-check.ts';
import { FLAG, TimerLog, type Unit } from './timer-log.ts';
import { TimerWheel, WHEEL_BYTES } from './timer-wheel.ts';

const STORE = '/store';

function onDisk(): Runtime {
  const runtime = new Simulation(1).host('broker').boot();
  runtime.disk.makeFolder(STORE);
  return runtime;
}

function bytesOf({ disk }: Runtime, path: string, position: number, count: number): string {
  const file = disk.open(`${STORE}/${path}`, 'existing');
  const bytes = Buffer.alloc(count);
  file.read(bytes, position);
  file.close();
  return bytes.toString('hex');
}

const unit: Unit = {
  previous: -1,
  flags: FLAG.always,
  storedMs: 1_700_000_000_000,
  slotMs: 1_700_003_600_000,
  logOffset: 0x1000,
  size: 123,
  topicHash: 0x8e98_7641 | 0,
  beforeEndMs: 0,
};

describe('the timer log', () => {
  test('has the bytes of RocketMQ', () => {
    const runtime = onDisk();
    const log = new TimerLog(runtime, STORE, 4096);
    log.append(unit);
    log.flush();
    expect(bytesOf(runtime, 'timerlog/00000000000000000000', 0, 52)).toBe(
      '00000034ffffffffffffffff000000010000018bcfe568000036ee8000000000000010000000007b8e9876410000000000000000',
    );
  });

  test('fills a file with a blank unit, and never lets a unit span two files', () => {
    const runtime = onDisk();
    const log = new TimerLog(runtime, STORE, 200);
    const positions = Array.from({ length: 4 }, () => log.append(unit));
    log.flush();
    expect(positions).toEqual([0, 52, 104, 200]);
    expect(bytesOf(runtime, 'timerlog/00000000000000000000', 156, 16)).toBe(
      '0000002c0000000000000000cbd43194',
    );
  });

  test('is a list of units, whatever is appended, cut off and opened again', async () => {
    const actions = fc.array(
      fc.oneof(
        fc.record({ append: fc.integer({ min: 1, max: 9 }) }),
        fc.record({ cut: fc.nat({ max: 100 }) }),
        fc.constant({ open: true }),
      ),
      { maxLength: 30 },
    );
    await fc.assert(
      fc.property(actions, (steps) => {
        const runtime = onDisk();
        let log = new TimerLog(runtime, STORE, 300);
        const model: { position: number; logOffset: number }[] = [];
        let count = 0;
        for (const step of steps) {
          if ('append' in step) {
            for (let left = step.append; left > 0; left--) {
              const logOffset = count++;
              model.push({ position: log.append({ ...unit, logOffset }), logOffset });
            }
          } else if ('cut' in step) {
            const from = model.length - (step.cut % (model.length + 1));
            log.cut(model[from]?.position ?? log.end);
            model.length = from;
          } else {
            log.flush();
            const { end } = log;
            log = new TimerLog(runtime, STORE, 300);
            if (log.reaches(end)) log.cut(end);
          }
          const read = model.map(({ position }) => log.read(position)?.logOffset);
          expect(read).toEqual(model.map(({ logOffset }) => logOffset));
        }
        log.flush();
        const found = [...log.parts(log.end)].flat().map(([position]) => position);
        expect(found).toEqual(model.map(({ position }) => position));
        const before = model.map((_, index) => log.before(model[index + 1]?.position ?? log.end));
        expect(before).toEqual(model.map(({ position }) => position));
      }),
      { numRuns: 200 },
    );
  });
});

const stateOf = (wheel: TimerWheel, slotMs: number) => [
  wheel.lastOf(slotMs),
  wheel.countOf(slotMs),
];

function stateIn(model: ReadonlyMap<number, readonly number[]>, slotMs: number) {
  const units = model.get(slotMs) ?? [];
  return [units.at(-1) ?? -1, units.length];
}

describe('the timer wheel', () => {
  test('has the bytes of RocketMQ', () => {
    const runtime = onDisk();
    const wheel = new TimerWheel(runtime.disk, `${STORE}/timerwheel`, 1000);
    wheel.add(1_700_003_600_000, 0, 1);
    wheel.add(1_700_003_600_000, 52, 1);
    wheel.beginRound();
    expect(wheel.writeSome(10)).toBe(true);
    expect(bytesOf(runtime, 'timerwheel', 16_499_200, 32)).toBe(
      '000000006553ff10000000000000000000000000000000340000000200000000',
    );
    expect(wheel.file?.size()).toBe(WHEEL_BYTES);
  });

  test('a round writes the state of its beginning, whose sum tells whether the file has it', async () => {
    const slots = fc.array(fc.nat({ max: 400 }), { maxLength: 40 });
    await fc.assert(
      fc.property(slots, slots, (first, second) => {
        const { disk } = onDisk();
        const open = () => new TimerWheel(disk, `${STORE}/timerwheel`, 1000);
        const wheel = open();
        const units = new Map<number, number[]>();
        let position = 0;
        const add = (slot: number): void => {
          const slotMs = 1_700_000_000_000 + slot * 1000;
          wheel.add(slotMs, position, 1);
          units.set(slotMs, [...(units.get(slotMs) ?? []), position++]);
        };
        for (const slot of first) add(slot);
        const { sum } = wheel;
        const before = new Map(units);
        wheel.beginRound();
        for (const slot of second) add(slot);
        while (!wheel.writeSome(1));
        const again = open();
        expect([...again.load()].length).toBeGreaterThan(0);
        expect(again.sum).toBe(sum);
        for (const slotMs of units.keys()) {
          expect(stateOf(wheel, slotMs)).toEqual(stateIn(units, slotMs));
          expect(stateOf(again, slotMs)).toEqual(stateIn(before, slotMs));
        }
        // Taken back, everything is as it was.
        for (const [slotMs, all] of units) {
          const added = all.slice(before.get(slotMs)?.length ?? 0);
          for (const one of added.toReversed()) {
            wheel.rollBack(slotMs, all[all.indexOf(one) - 1] ?? -1, 1);
          }
        }
        expect(wheel.sum).toBe(sum);
      }),
      { numRuns: 50 },
    );
  });
});

describe('timercheck', () => {
  const saved = {
    readMs: 1_700_000_000_000,
    untilMs: 0,
    lateEnd: 0,
    logEnd: 0x68,
    queueOffset: 2,
    savedMs: 1_700_000_000_500,
    counter: 5,
  };

  test('has the bytes of RocketMQ', () => {
    const bytes = Buffer.alloc(56);
    encodeJavaPart(saved, bytes);
    expect(bytes.toString('hex')).toBe(
      '0000018bcfe56800000000000000006800000000000000020000000000000002' +
        '00000000000000000000018bcfe569f40000000000000005',
    );
    expect(decode(bytes)).toEqual({ ...saved, ours: undefined });
  });

  test('is read again, from either copy, and after RocketMQ has written it', () => {
    const { disk } = onDisk();
    const path = `${STORE}/config/timercheck`;
    const ours = { next: 7, sum: -3 };
    new TimerCheck(disk, STORE).write({ ...saved, ours });
    expect(new TimerCheck(disk, STORE).load()).toEqual({ ...saved, ours });

    const theirs = { ...saved, readMs: saved.readMs + 9000, counter: 6, queueOffset: 9 };
    const bytes = Buffer.alloc(56);
    encodeJavaPart(theirs, bytes);
    disk.open(path, 'existing').write(bytes, 0);
    expect(new TimerCheck(disk, STORE).load()).toEqual({ ...theirs, ours: undefined });

    disk.open(path, 'existing').write(Buffer.alloc(4096), 0);
    expect(new TimerCheck(disk, STORE).load()).toEqual({ ...saved, ours });
  });

  test('has no `lateEnd` after an older version has written its part', () => {
    const { disk } = onDisk();
    const check = new TimerCheck(disk, STORE);
    const ours = { next: 7, sum: -3 };
    const older = Buffer.alloc(96);
    check.write({ ...saved, counter: 6, ours })[0]?.read(older, 0);
    const files = check.write({ ...saved, lateEnd: 7, ours });
    expect(check.load()?.lateEnd).toBe(7);
    for (const file of files) file.write(older, 0);
    expect(check.load()).toEqual({ ...saved, counter: 6, ours });
  });

  test('no damaged byte makes it say something else', async () => {
    const { disk } = onDisk();
    const path = `${STORE}/config/timercheck`;
    const ours = { next: 7, sum: -3 };
    new TimerCheck(disk, STORE).write({ ...saved, lateEnd: 7, ours });
    await fc.assert(
      fc.property(fc.nat({ max: 107 }), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const file = disk.open(path, 'existing');
        const byte = Buffer.alloc(1);
        file.read(byte, at);
        file.write(Buffer.from([(byte[0] as number) ^ change]), at);
        expect(new TimerCheck(disk, STORE).load()).toMatchObject({ ...saved, lateEnd: 7 });
        file.write(byte, at);
        file.close();
      }),
    );
  });
});

test('messages that are due come in the order of their time, then of the log', async () => {
  const message = fc.record({ dueMs: fc.nat({ max: 20 }), logOffset: fc.nat() });
  await fc.assert(
    fc.property(fc.array(fc.option(message, { freq: 3 })), (steps) => {
      const due = new DueMessages(1000);
      const model: { dueMs: number; logOffset: number }[] = [];
      for (const step of steps) {
        if (step === null && model.length > 0) {
          model.shift();
          due.removeFirst();
        } else if (step !== null) {
          due.add(step.dueMs, step.logOffset);
          model.push(step);
          model.sort((a, b) => a.dueMs - b.dueMs || a.logOffset - b.logOffset);
        }
        expect(due.count).toBe(model.length);
        expect(due.firstMs).toBe(model[0]?.dueMs ?? Number.POSITIVE_INFINITY);
        const offset = due.count === 0 ? undefined : due.firstOffset;
        expect(offset).toBe(model[0]?.logOffset);
      }
    }),
  );
});
