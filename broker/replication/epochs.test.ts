import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readText, replaceFile } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { commonEnd, type Epoch, Epochs } from './epochs.ts';

const PATH = '/data/epochFileCheckpoint';

test("the file is RocketMQ's, and is read again", async () => {
  await simulated(1, ({ disk }) => {
    const epochs = new Epochs(disk, PATH);
    epochs.begin(1, 0);
    epochs.begin(2, 1_048_576);
    expect(readText(disk, PATH)).toBe('2\n447245663\n1-0\n2-1048576\n');
    expect(new Epochs(disk, PATH).all).toEqual(epochs.all);
    return Promise.resolve();
  });
});

test('a long list loses only epochs whose records have expired', () =>
  simulated(1, ({ disk }) => {
    const lines = Array.from({ length: 600 }, (_, epoch) => `${epoch}-${10 * epoch}`);
    replaceFile(disk, PATH, `600\n0\n${lines.join('\n')}`);
    const epochs = new Epochs(disk, PATH);
    epochs.shorten(35);
    expect(epochs.all[0]).toEqual({ epoch: 3, start: 30 });
    epochs.shorten(6000);
    expect(epochs.all).toHaveLength(500);
    return Promise.resolve();
  }));

test('a master that wrote nothing leaves no trace, so an epoch names its bytes uniquely', async () => {
  await simulated(1, ({ disk }) => {
    const epochs = new Epochs(disk, PATH);
    for (const [epoch, start] of [
      [1, 0],
      [2, 500],
      [3, 500],
    ] as const) {
      epochs.begin(epoch, start);
    }
    expect(epochs.all).toEqual([
      { epoch: 1, start: 0 },
      { epoch: 3, start: 500 },
    ]);
    expect(epochs.at(499)?.epoch).toBe(1);
    expect(epochs.endOf(499)).toBe(500);
    epochs.cutAt(500);
    expect(epochs.last?.epoch).toBe(1);
    return Promise.resolve();
  });
});

const log = (end: number, ...all: readonly (readonly [epoch: number, start: number])[]) => ({
  end,
  epochs: all.map(([epoch, start]): Epoch => ({ epoch, start })),
});

test.each([
  ['the master is ahead', log(5000, [1, 0]), log(9000, [1, 0]), 5000],
  [
    'the old master has a tail of its own',
    log(5000, [1, 0], [3, 1000]),
    log(7000, [1, 0], [3, 1000], [4, 4000]),
    4000,
  ],
  [
    'the master does not know the last epoch',
    log(3000, [1, 0], [2, 1000]),
    log(2500, [1, 0], [3, 1500]),
    1000,
  ],
  ['no replica had what the first master wrote', log(800, [1, 0]), log(500, [2, 0]), 0],
  ['nothing is shared', log(800, [2, 0]), log(500, [1, 0]), undefined],
])('logs agree up to where epochs say, when %s', (_, ours, theirs, expected) => {
  expect(commonEnd(ours, theirs)).toBe(expected);
});

/** Histories of masters that each copied a part of the log before, and wrote on. */
test('what epochs call common is common', async () => {
  const anyLife = fc.array(fc.record({ from: fc.nat(5), keep: fc.nat(100), write: fc.nat(20) }), {
    maxLength: 20,
  });
  await fc.assert(
    fc.property(anyLife, (lives) => {
      /** A log is the epoch of each of its bytes; its number also tells the bytes apart. */
      const logs: { bytes: number[]; epochs: Epoch[] }[] = [{ bytes: [], epochs: [] }];
      for (const [index, { from, keep, write }] of lives.entries()) {
        const epoch = index + 1;
        const source = logs[from % logs.length] ?? { bytes: [], epochs: [] };
        const bytes = source.bytes.slice(0, keep);
        const epochs = source.epochs.filter(({ start }) => start < bytes.length);
        epochs.push({ epoch, start: bytes.length });
        logs.push({ bytes: [...bytes, ...Array.from({ length: write }, () => epoch)], epochs });
      }
      for (const one of logs) {
        for (const other of logs) {
          const common = commonEnd(
            { epochs: one.epochs, end: one.bytes.length },
            { epochs: other.epochs, end: other.bytes.length },
          );
          if (common === undefined) continue;
          expect(one.bytes.slice(0, common)).toEqual(other.bytes.slice(0, common));
        }
      }
    }),
  );
});
