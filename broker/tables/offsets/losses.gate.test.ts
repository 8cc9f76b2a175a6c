/** The count of messages that were removed unread lasts as long as their group. */
import { expect, test } from 'vitest';
import { kvTable, REMOVAL_SHOWN_MS, REMOVED_UNREAD_KEY } from '../../../protocol/bodies/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { Losses } from './losses.ts';

const LOSS = { group: 'audit', topic: 'orders', cause: 'expired', count: 5 } as const;

async function removalsOf(group: Group) {
  const answer = await group.answerOf('GET_BROKER_RUNTIME_INFO', {});
  return entriesIn(answer && kvTable.decode(answer.body).table.get(REMOVED_UNREAD_KEY));
}

function entriesIn(status: string | undefined): unknown[] {
  return status === undefined ? [] : JSON.parse(status).entries;
}

test('a count outlasts an election and a crash of all brokers, and ends with its group', async () => {
  const group = await Group.ofThree();
  for (let count = 0; count < 7; count++) await group.send('orders');
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'audit' });
  const offset = { consumerGroup: 'audit', topic: 'orders', queueId: 0, commitOffset: 2 };
  await group.codeOf('UPDATE_CONSUMER_OFFSET', offset);
  await group.forget();
  expect(await removalsOf(group)).toMatchObject([LOSS]);

  const former = group.master;
  former.kill();
  await group.simulation.run(15_000);
  expect(group.master).not.toBe(former);
  await group.heal();
  await group.forget();
  expect(await removalsOf(group)).toMatchObject([LOSS]);

  for (const host of group.brokers) host.kill();
  await group.heal();
  expect(await removalsOf(group)).toMatchObject([LOSS]);

  await group.codeOf('DELETE_SUBSCRIPTIONGROUP', { groupName: 'audit', cleanOffset: true });
  expect(await removalsOf(group)).toEqual([]);
});

function ledger() {
  const time = { nowMs: 0 };
  const runtime = { clock: { wallMs: () => time.nowMs }, log: { warn: () => undefined } };
  return { time, losses: new Losses(runtime as never) };
}

test('an old removal is no longer a problem, and a new one adds to its count', () => {
  const { losses, time } = ledger();
  losses.note(LOSS);
  time.nowMs = REMOVAL_SHOWN_MS;
  expect(losses.runtimeInfo).toEqual({});
  losses.note(LOSS);
  const removals = entriesIn(losses.runtimeInfo[REMOVED_UNREAD_KEY]);
  expect(removals).toMatchObject([{ count: 10, lastMs: REMOVAL_SHOWN_MS }]);
});

test('a full table drops the entry that changed longest ago', () => {
  const { losses } = ledger();
  for (let at = 0; at < 10_000; at++) losses.note({ ...LOSS, group: `g${at}` });
  losses.note({ ...LOSS, group: 'g0' });
  losses.note(LOSS);
  expect(['g0', 'g1', 'g2', 'audit'].map((name) => losses.of(name).length)).toEqual([1, 0, 1, 1]);
});
