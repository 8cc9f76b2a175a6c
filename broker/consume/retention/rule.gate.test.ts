/** A message that somebody waits for is not removed, unless a person chose that. */
import { expect, test } from 'vitest';
import { REMOVED_UNREAD_KEY, removedUnreadTable } from '../../../protocol/bodies/mod.ts';
import { sendHeader } from '../../../test/fakes/broker-world.ts';
import { popClientOf } from '../../../test/fakes/pop-world.ts';
import { SmallDisk } from '../../../test/fakes/small-disk.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';

const HOUR_MS = 3_600_000;
const EXPIRING = [
  'fileReservedTime=0',
  `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`,
];

async function lossesOf(it: SmallDisk) {
  const text = await it.status(REMOVED_UNREAD_KEY);
  return text === undefined ? [] : removedUnreadTable.decode(Buffer.from(text)).entries;
}

function keepOrdersFor({ world }: SmallDisk, hours: number) {
  return world.ask('UPDATE_AND_CREATE_TOPIC', topicOf('orders', `+retention.hours=${hours}`));
}

test('a disk that is too small for the retention keeps running while its groups read', () =>
  SmallDisk.run([], async (it) => {
    await it.join('billing');
    expect(await it.flood(() => it.commit('billing'))).toBeUndefined();
    expect(await it.firstLeft()).toBeGreaterThan(0);
    expect(Number(await it.status('diskFillRatio'))).toBeGreaterThan(0.8);
    expect(await lossesOf(it)).toEqual([]);
  }));

test('a group that is behind ends in a refusal that names it, and reading frees the broker', () =>
  SmallDisk.run([], async (it) => {
    await it.join('billing', 'audit');
    const refusal = await it.flood(() => it.commit('billing'));
    expect(refusal).toContain('kept for group audit on topic orders');
    expect(await it.status('retentionBlockedBy')).toBe('group audit on topic orders');
    expect(await it.firstLeft()).toBe(0);
    await it.commit('audit', 40);
    await it.wait(12_000);
    expect(await it.send(1)).toBeUndefined();
    expect(await it.firstLeft()).toBeLessThanOrEqual(40);
  }));

test('deleting the only group of a topic frees a broker that it has filled', () =>
  SmallDisk.run([], async (it) => {
    await it.join('audit');
    expect(await it.flood()).toContain('group audit');
    await it.world.ask('DELETE_SUBSCRIPTIONGROUP', { groupName: 'audit', cleanOffset: true });
    await it.wait(12_000);
    expect(await it.send(1)).toBeUndefined();
  }));

test('the messages of a topic without groups wait for the first group', () =>
  SmallDisk.run([], async (it) => {
    expect(await it.flood()).toContain('topic orders, which no group reads');
    expect(await it.firstLeft()).toBe(0);
  }));

test('a topic with its own retention keeps even read messages for that time', () =>
  SmallDisk.run([], async (it) => {
    await keepOrdersFor(it, 1);
    await it.join('billing');
    expect(await it.flood(() => it.commit('billing'))).toContain('its own retention.hours');
    await it.wait(HOUR_MS);
    expect(await it.send(1)).toBeUndefined();
  }));

test('unread messages end with the retention of their topic, and are counted once', () =>
  SmallDisk.run([], async (it) => {
    await keepOrdersFor(it, 1);
    await it.join('audit');
    await it.send(4);
    await it.wait(HOUR_MS + 120_000);
    await it.world.restart();
    await it.wait(120_000);
    expect(await it.firstLeft()).toBe(5);
    expect(await lossesOf(it)).toMatchObject([{ group: 'audit', cause: 'expired', count: 5 }]);
  }));

test('with cleanFileForciblyEnable=false, even read messages stay', () =>
  SmallDisk.run(['cleanFileForciblyEnable=false'], async (it) => {
    await it.join('billing');
    expect(await it.flood(() => it.commit('billing'))).toContain('cleanFileForciblyEnable=false');
    expect(await it.firstLeft()).toBe(0);
  }));

test('with cleanFileForciblyEnable=true, unread messages go, and each is counted', () =>
  SmallDisk.run(['cleanFileForciblyEnable=true'], async (it) => {
    await it.join('audit');
    expect(await it.flood()).toBeUndefined();
    await it.wait(12_000);
    const count = await it.firstLeft();
    expect(await lossesOf(it)).toMatchObject([{ group: 'audit', cause: 'diskFull', count }]);
  }));

test('expired messages stay unread while the disk has room, and then go as far as needed', () =>
  SmallDisk.run(EXPIRING, async (it) => {
    await it.join('audit');
    await it.send(100);
    await it.wait(60_000);
    expect(await it.firstLeft()).toBe(0);
    it.crowd(0.77);
    await it.wait(60_000);
    const count = await it.firstLeft();
    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThan(20);
    expect(await lossesOf(it)).toMatchObject([{ group: 'audit', cause: 'expired', count }]);
  }));

test('a group that was idle for a whole retention blocks nobody, even after a restart', () =>
  SmallDisk.run(['fileReservedTime=1'], async (it) => {
    await it.join('dead');
    await it.send(20);
    await it.wait(HOUR_MS + 120_000);
    await it.world.restart();
    expect(await it.flood()).toBeUndefined();
    await it.wait(12_000);
    const losses = await lossesOf(it);
    expect(losses.map(({ cause }) => cause).toSorted()).toEqual(['expired', 'idleGroup']);
    expect(losses.reduce((sum, { count }) => sum + count, 0)).toBe(await it.firstLeft());
  }));

test('an unacknowledged pop keeps its file, and its acknowledgement frees the broker', () =>
  SmallDisk.run([], async (it) => {
    const popClient = popClientOf(it.world);
    await it.send(1);
    const first = await popClient.pop({ invisibleTime: HOUR_MS });
    const refusal = await it.flood(async () => popClient.ackAll(await popClient.pop()));
    expect(refusal).toMatch(/unacknowledged popped messages|group g/);
    expect(await it.firstLeft()).toBe(0);
    expect(await popClient.ackAll(first)).toBe(0);
    await it.wait(60_000);
    expect(await it.send(1)).toBeUndefined();
  }));

test('a light queue keeps the messages that its group has not read', () =>
  SmallDisk.run(['enableLmq=true', 'enableMultiDispatch=true'], async (it) => {
    const { ask } = it.world;
    const commit = (commitOffset: number) =>
      ask('UPDATE_CONSUMER_OFFSET', {
        topic: '%LMQ%van',
        queueId: 0,
        consumerGroup: 'billing',
        commitOffset,
      });
    await it.join('billing');
    const properties = 'INNER_MULTI_DISPATCH\u0001%LMQ%van\u0002';
    await ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from('for the van'));
    it.sent++;
    await commit(0);
    expect(await it.flood(() => it.commit('billing'))).toContain('group billing on topic %LMQ%');
    await commit(1);
    await it.wait(12_000);
    expect(await it.send(1)).toBeUndefined();
  }));

test('a disk of 1000 GB that is 91 % full takes messages', () =>
  SmallDisk.run([], async (it) => {
    it.resize(1000e9, 910e9);
    await it.wait(12_000);
    expect(await it.send(20)).toBeUndefined();
    expect(await it.status('diskFillRatio')).toBe('0.9100');
    expect(await it.status('diskRefuseRatio')).toBe('0.9800');
  }));
