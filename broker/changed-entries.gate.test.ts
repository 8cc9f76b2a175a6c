/** Decisions that rest on one entry of a queue, after a bit of it has changed. */
import { assert, expect, test } from 'vitest';
import {
  formatProperty,
  HALF_TOPIC,
  METADATA_JOURNAL_TOPIC,
  PROPERTY,
  responseCodes,
  SCHEDULE_TOPIC,
} from '../protocol/mod.ts';
import { Group } from '../test/fakes/group-world.ts';
import { STORE } from '../test/simulation/clusters/servers.ts';
import type { Broker } from './mod.ts';
import { readBack } from './storing/journal/records.ts';

const { SUCCESS, SYSTEM_BUSY } = responseCodes;
const FIRST_FILE = '0'.repeat(20);
const BODY_AT = 88;
const [PREPARED, COMMIT] = [4, 8];
const KEY = `${PROPERTY.UNIQUE_KEY}\u0001key\u0002`;
/** The entries of the second have no checksum. */
const QUEUES = [
  { topic: 'orders', properties: '' },
  { topic: SCHEDULE_TOPIC, properties: 'DELAY\u00011\u0002' },
];

async function startGroup(): Promise<Group> {
  const group = new Group(1);
  group.settings.push('messageDelayLevel=1h');
  group.grow(3);
  await group.heal();
  return group;
}

function masterOf(group: Group): Broker {
  const broker = group.brokerOn(group.master);
  assert(broker !== undefined);
  return broker;
}

/** Lowers the log offset on the master, which has no entries in memory. Returns the right one. */
async function changeEntry(group: Group, topic: string, offset = 0): Promise<number> {
  const logOffset = await findAndRestart(group, topic, offset);
  const bit = Math.floor(Math.log2(logOffset));
  const path = `${STORE}/consumequeue/${topic}/0/${FIRST_FILE}`;
  group.master.flipBit(path, 20 * offset + 7 - (bit >> 3), bit & 7);
  return logOffset;
}

async function changeRecord(group: Group, topic: string): Promise<number> {
  const logOffset = await findAndRestart(group, topic, 0);
  group.master.flipBit(`${STORE}/commitlog/${FIRST_FILE}`, logOffset + BODY_AT, 0);
  return logOffset;
}

/** After its restart, the master reads the message from its files. */
async function findAndRestart(group: Group, topic: string, offset: number): Promise<number> {
  const { master } = group;
  await group.simulation.run(50);
  const logOffset = masterOf(group).store.topic(topic).queue(0).logOffsetOf(offset);
  await group.stop(master);
  await group.heal();
  if (group.master !== master) await group.handOverTo(master);
  return logOffset;
}

test.each(QUEUES)(
  'a repeated send is not stored again in $topic',
  async ({ properties, topic }) => {
    const group = await startGroup();
    const send = () =>
      group.send('orders', 1, `${properties}${KEY}${PROPERTY.IDEMPOTENT}\u0001true\u0002`);
    // The delivery would repair the first entry of a level by itself.
    await group.send('orders', 1, properties);
    await send();
    await changeEntry(group, topic, 1);
    expect(await send()).toBeUndefined();
    await group.simulation.run(100);
    expect(await send()).toBe(1);
    expect(masterOf(group).store.topic(topic).queue(0).nextOffset).toBe(2);
  },
);

test.each([
  ['open', SUCCESS],
  ['ended', SYSTEM_BUSY],
])('the commit of an %s transaction leaves one message', async (state, firstCode) => {
  const group = await startGroup();
  const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001senders\u0002${KEY}`;
  const sent = await group.simulation.settle(group.sendSoon('orders', properties, PREPARED));
  const commitLogOffset = Number.parseInt(sent?.fields['msgId']?.slice(-16) ?? '', 16);
  const half = { producerGroup: 'senders', msgId: '', tranStateTableOffset: 0, commitLogOffset };
  const commit = () => group.codeOf('END_TRANSACTION', { ...half, commitOrRollback: COMMIT });
  if (state === 'ended') await commit();
  await changeEntry(group, HALF_TOPIC);
  expect(await commit()).toBe(firstCode);
  await group.simulation.run(100);
  expect(firstCode === SUCCESS ? firstCode : await commit()).toBe(SUCCESS);
  expect(masterOf(group).store.topic('orders').queue(0).nextOffset).toBe(1);
});

test.each(QUEUES)(
  'the guard against a cut sees a message in $topic',
  async ({ properties, topic }) => {
    const group = await startGroup();
    await group.send('orders', 1, properties);
    const logOffset = await changeEntry(group, topic);
    const { follower } = masterOf(group).replication;
    expect(follower.hasMessagesFrom(logOffset)).toBe(true);
    await group.simulation.run(100);
    expect([0, 1].map((more) => follower.hasMessagesFrom(logOffset + more))).toEqual([true, false]);
  },
);

test('the guard against a cut sees the deletion of a topic', async () => {
  const group = await startGroup();
  await group.send('orders');
  await group.codeOf('DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
  const records = [...readBack(masterOf(group).store)];
  const deletion = records.find(({ record }) => (record?.deletedTopics?.length ?? 0) > 0);
  const logOffset = await changeEntry(group, METADATA_JOURNAL_TOPIC, deletion?.offset);
  const journal = masterOf(group).replication.journal();
  expect(journal.hasDeletionSince(logOffset)).toBe(true);
  await group.simulation.run(100);
  expect([0, 1].map((more) => journal.hasDeletionSince(logOffset + more))).toEqual([true, false]);
});

test.each(
  (['VIEW_MESSAGE_BY_ID', 'QUERY_MESSAGE'] as const).flatMap((request) =>
    ['entry', 'record'].map((changed) => ({ changed, request })),
  ),
)(
  '$request is told to ask again for a changed $changed, and not that the message is gone',
  async ({ changed, request }) => {
    const group = await startGroup();
    await group.send('orders', 1, formatProperty(PROPERTY.KEYS, 'first'));
    const offset = await (changed === 'entry' ? changeEntry : changeRecord)(group, 'orders');
    const times = { beginTimestamp: 0, endTimestamp: 2 ** 50 };
    const fields = { ...times, offset, topic: 'orders', key: 'first', maxNum: 1 };
    expect(await group.codeOf(request, fields)).toBe(SYSTEM_BUSY);
    await group.simulation.run(100);
    expect(await group.codeOf(request, fields)).toBe(SUCCESS);
  },
);
