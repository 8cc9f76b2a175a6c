/** A group that misses a tombstone keeps a deleted key, so tombstones wait for their readers. */
import { expect, test } from 'vitest';
import { REMOVED_UNREAD_KEY } from '../../../protocol/bodies/mod.ts';
import { popClientOf } from '../../../test/fakes/pop-world.ts';
import { SmallDisk } from '../../../test/fakes/small-disk.ts';
import {
  COMPACTING,
  put,
  readKeys,
  rollLog,
  setTopic,
} from '../../../test/stores/compacted-world.ts';

/** `behind` has read the values of two keys, `halfway` also one of their tombstones, `ahead` both. */
function withTombstones(body: (it: SmallDisk) => Promise<void>): Promise<void> {
  return SmallDisk.run(COMPACTING, async (it) => {
    await setTopic(it.world);
    await put(it.world, ['a=1', 'b=1', 'a=', 'b=', 'c=1']);
    for (const [group, offset] of Object.entries({ behind: 2, halfway: 3, ahead: 4 })) {
      await it.commit(group, 0);
      await it.commit(group, offset);
    }
    await compactAgain(it);
    await body(it);
  });
}

/** Returns the queue after a compaction, without the key that it wrote to cause one. */
async function compactAgain({ world }: SmallDisk): Promise<string[]> {
  await rollLog(world);
  await put(world, ['c=2', 'c=3', 'c=4']);
  await rollLog(world);
  return (await readKeys(world)).filter((message) => !message.includes('c='));
}

test('a tombstone that has left the log stays until every group has read it', () =>
  withTombstones(async (it) => {
    expect(await compactAgain(it)).toEqual(['2 a=', '3 b=']);
    await it.commit('behind', 4);
    expect(await compactAgain(it)).toEqual(['3 b=']);
    await it.commit('halfway', 4);
    expect(await compactAgain(it)).toEqual([]);
    expect(await it.status(REMOVED_UNREAD_KEY)).toBeUndefined();
  }));

test('a popped tombstone stays until it is acknowledged', () =>
  withTombstones(async (it) => {
    const popClient = popClientOf(it.world, { consumerGroup: 'behind' });
    const popped = await popClient.pop({ invisibleTime: 3_600_000 });
    await it.commit('halfway', 4);
    expect(await compactAgain(it)).toEqual(['2 a=', '3 b=']);
    await popClient.ackAll(popped);
    expect(await compactAgain(it)).toEqual([]);
  }));

test('a disk that needs room loses unread tombstones, and each group gets its count', () =>
  withTombstones(async (it) => {
    it.crowd(0.8);
    expect(await compactAgain(it)).toEqual([]);
    const { entries } = JSON.parse((await it.status(REMOVED_UNREAD_KEY)) ?? '{}');
    expect(entries).toMatchObject([
      { group: 'behind', topic: 'orders', cause: 'expired', count: 2 },
      { group: 'halfway', topic: 'orders', cause: 'expired', count: 1 },
    ]);
  }));
