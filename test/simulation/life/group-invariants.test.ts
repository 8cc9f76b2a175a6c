import { expect, test } from 'vitest';
import { brokerRules } from './group-invariants.ts';

const broker = {
  name: 'a',
  process: undefined,
  id: 1,
  isMaster: false,
  writtenEnd: 900,
  confirmOffset: 0,
  toldEnd: 0,
  reported: new Map(),
  writtenEndMax: 900,
  before: undefined,
};
const group = {
  clusterName: 'c',
  brokerName: 'g',
  nextBrokerId: 2,
  replicas: new Map(),
  masterId: undefined,
  masterEpoch: 3,
  syncStateSet: [],
  syncStateSetEpoch: 0,
};

/** `Epochs` keeps them in order by itself, so no defect planted elsewhere breaks this rule. */
test.each([
  ['in order', [1, 0], [2, 500], undefined],
  ['an older epoch behind a newer one', [2, 0], [1, 500], 'a'],
  ['two that begin at the same place', [1, 500], [2, 500], 'a'],
])('epochs: %s', (_, [epoch = 0, start = 0], [nextEpoch = 0, nextStart = 0], culprit) => {
  const epochs = [
    { epoch, start },
    { epoch: nextEpoch, start: nextStart },
  ];
  const rule = brokerRules['each epoch begins behind the one before it'];
  expect(rule?.({ brokers: [{ ...broker, epochs }], group })?.name).toBe(culprit);
});
