import { expect, test } from 'vitest';
import { Simulation } from '../../simulation/mod.ts';
import type { LogOffset, MessageStore } from '../../store/mod.ts';
import { LogTrust } from './log-trust.ts';

test.each([
  [999, 'mayLackTail'],
  [1000, 'restarted'],
  // RocketMQ has run on the store since.
  [1001, 'restarted'],
])('a log that ended at 1000 at a clean stop, and now at %i, is %s', (end, state) => {
  const { disk } = new Simulation(1).host('a').boot();
  disk.makeFolder('/store');
  const facts = (() => ({ wasCrash: false })) as MessageStore['facts'];
  new LogTrust(disk, '/store', { facts, writtenEnd: 0 as LogOffset }).noteStop(1000);
  expect(new LogTrust(disk, '/store', { facts, writtenEnd: end as LogOffset }).state).toBe(state);
});
