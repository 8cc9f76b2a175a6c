import { afterEach, expect, test, vi } from 'vitest';
import { MessageStore } from '../../store/mod.ts';
import { replay, seeds } from '../seeds.ts';
import { liveCompacted } from './compaction.ts';

afterEach(() => void vi.restoreAllMocks());

test.each(seeds({ quick: 0, gate: 2, long: 400 }))(
  'the newest message of each key survives retention, crashes and failovers (seed %i)',
  async (seed) => {
    const { acknowledged, kept, lines, violation } = await liveCompacted(seed);
    expect(violation, [replay(seed), ...lines.slice(-40)].join('\n')).toBeUndefined();
    expect(kept).toBeLessThan(acknowledged * 0.8);
  },
);

test('the check fails if replicas do not copy what has left the log', async () => {
  const open = MessageStore.open.bind(MessageStore);
  vi.spyOn(MessageStore, 'open').mockImplementation(async (runtime, options) => {
    const store = await open(runtime, options);
    store.compactedTransfer.takeAll = store.compactedTransfer.complete = () => Promise.resolve();
    return store;
  });
  expect((await liveCompacted(1)).violation).toMatch(/new disk takes over: rare \d+ was at/);
});
