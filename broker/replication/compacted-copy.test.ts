import { expect, test } from 'vitest';
import { liveCompacted } from '../../simulation/life/compaction.ts';

test('a replica with a new disk gets the keys that have left the log', async () => {
  expect((await liveCompacted(1)).violation).toBeUndefined();
});
