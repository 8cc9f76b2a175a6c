import { expect, test } from 'vitest';
import { liveWholeLife } from '../../../test/simulation/life/life.ts';
import type { KeyModel } from '../../../test/simulation/life/models/key-model.ts';

test('a replica with a new disk gets the keys that have left the log', async () => {
  const { models, violation } = await liveWholeLife(1, ['disk replaced after the retention'], {
    features: ['compacted'],
  });
  const { kept, worked } = models.get('compacted') as KeyModel;
  expect(violation).toBeUndefined();
  expect(kept).toBeLessThan(worked * 0.8);
});
