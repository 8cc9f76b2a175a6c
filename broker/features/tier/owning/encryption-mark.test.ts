import { expect, test } from 'vitest';
import { TIERED, TierWorld } from '../../../../test/s3/tier-world.ts';
import { ENCRYPTING, KEY_PATH, keyLine } from '../../../../test/stores/keys.ts';

test('a new group without a key file uploads nothing, until its cluster turns encryption off', async () => {
  const { host, world } = await TierWorld.alone([ENCRYPTING]);
  await world.fill(host, 20);
  await world.shorten(host);
  const other = await world.startAlone([...TIERED, 'brokerName=other']);
  await world.fill(other, 20, 'prices');
  await world.shorten(other);
  expect((await world.infoOf(other)).get('tierFailure')).toContain('no key file is named');
  expect(world.storedText).not.toContain('message ');

  world.simulation.mounted.set(KEY_PATH, () => `none\n${keyLine(1)}`);
  await world.simulation.run(1500);
  await world.fill(host, 20);
  await world.shorten(host);
  await world.shorten(other);
  expect((await world.infoOf(other)).has('tierFailure')).toBe(false);
  expect(await world.bodiesOf(other, 'prices')).toHaveLength(20);
});
