/** Subscribers and wildcard groups wait for lite topics in which they have no offset yet. */
import { expect, test } from 'vitest';
import { REMOVED_UNREAD_KEY } from '../../../protocol/bodies/mod.ts';
import { BROKER_AT } from '../../../test/fakes/broker-world.ts';
import { SmallDisk } from '../../../test/fakes/small-disk.ts';
import { LiteClient } from '../../../test/simulation/clients/lite-client.ts';
import { ALL_HOURS } from '../../../test/stores/compacted-world.ts';

function clientOf(it: SmallDisk, group: string): LiteClient {
  return new LiteClient((request) => it.world.client.call(BROKER_AT, request), group, group);
}

/** One lite topic, which only `agents` has read. `archive` reads all, and `others` subscribes to none. */
async function readByOneGroup(it: SmallDisk): Promise<LiteClient> {
  const [agents, archive] = [clientOf(it, 'agents'), clientOf(it, 'archive')];
  await agents.putTopic();
  await agents.putGroup();
  await clientOf(it, 'others').putGroup();
  await archive.putGroup({ '+lite.sub.wildcard': 'true' });
  await agents.change('PARTIAL_ADD', ['chat']);
  await agents.send('chat', 'hello');
  expect(await agents.drain()).toBe('hello');
  await it.join('billing');
  return archive;
}

test('a full disk keeps a lite topic that a wildcard group has never read', () =>
  SmallDisk.run([], async (it) => {
    const archive = await readByOneGroup(it);
    expect(await it.flood(() => it.commit('billing'))).toContain('group archive on topic sessions');
    await archive.change('COMPLETE_ADD', []);
    await it.wait(1000);
    expect(await archive.drain()).toBe('hello');
    await it.wait(12_000);
    expect(await it.send(1)).toBeUndefined();
  }));

test('a full disk keeps a lite topic for a subscriber that has acknowledged nothing', () =>
  SmallDisk.run([], async (it) => {
    const archive = await readByOneGroup(it);
    await archive.change('COMPLETE_ADD', []);
    await it.wait(1000);
    await archive.drain();
    const slow = clientOf(it, 'others');
    const stay = async () => {
      await slow.change('COMPLETE_ADD', ['chat']);
      await it.commit('billing');
    };
    expect(await it.flood(stay)).toContain('group others on topic sessions');
    expect(await slow.drain()).toBe('hello');
    await it.wait(12_000);
    expect(await it.send(1)).toBeUndefined();
  }));

test('an unread lite topic is counted for a wildcard group when it has expired and must go', () =>
  SmallDisk.run(['fileReservedTime=0', ALL_HOURS], async (it) => {
    await readByOneGroup(it);
    expect(await it.flood(() => it.commit('billing'))).toBeUndefined();
    const { entries } = JSON.parse((await it.status(REMOVED_UNREAD_KEY)) ?? '{}');
    expect(entries).toContainEqual(
      expect.objectContaining({ group: 'archive', topic: 'sessions', count: 1 }),
    );
  }));
