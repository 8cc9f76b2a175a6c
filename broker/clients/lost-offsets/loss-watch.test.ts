import { expect, test } from 'vitest';
import { firstEpochOf } from '../../../protocol/bodies/mod.ts';
import { lossAfter } from './loss-watch.ts';

const DAY_MS = 86_400_000;
const epochs = [
  { epoch: 1, start: 0 },
  { epoch: firstEpochOf(1) + 1, start: 100 },
  { epoch: firstEpochOf(1) + 2, start: 200 },
];
const FAILOVER = {
  epochs,
  generation: 1,
  siteName: 'west',
  lastLoss: undefined,
  switchedGeneration: undefined,
};
const PROMOTED = { generation: 1, watch: { isPromotion: true, logEnd: 100, untilMs: DAY_MS } };

test('a promotion counts although its first master has died before it wrote that down', () => {
  expect(lossAfter({ generation: 0 }, FAILOVER, 0, DAY_MS)).toEqual(PROMOTED);
  expect(lossAfter({ generation: 1 }, FAILOVER, 0, DAY_MS)).toEqual({ generation: 1 });
});

test('a later loss keeps the earlier log offset, and the later time', () => {
  const after = (wallMs: number) => {
    const lastLoss = { logEnd: 200, wallMs, isNew: true };
    return lossAfter(PROMOTED, { ...FAILOVER, lastLoss }, wallMs, DAY_MS).watch;
  };
  expect(after(1000)).toEqual(PROMOTED.watch);
  expect(after(DAY_MS - 1)).toEqual({ isPromotion: true, logEnd: 100, untilMs: DAY_MS + 599_999 });
  expect(after(DAY_MS)).toEqual({ isPromotion: false, logEnd: 200, untilMs: DAY_MS + 600_000 });
});

test('large epochs are no promotion in a group that has met no other site', () => {
  const after = (saved: object) =>
    lossAfter(
      { generation: 0 },
      { ...FAILOVER, generation: undefined, siteName: undefined, ...saved },
      0,
      DAY_MS,
    );
  expect(after({})).toEqual({ generation: 0 });
  expect(after({ siteName: 'east' })).toEqual({ generation: 1 });
});
