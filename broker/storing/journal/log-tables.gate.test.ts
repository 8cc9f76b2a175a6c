/** What all tables in the log promise when the master changes. */
import { expect, test, vi } from 'vitest';
import { decodeRecords, HALF_TOPIC, SYS_FLAG } from '../../../protocol/mod.ts';
import { assert, changeState } from '../../../runtime/mod.ts';
import { MessageStore } from '../../../store/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { replace } from '../../../test/planted-defects.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { findLastRecord, Journal } from '../../consume/pop/journal.ts';
import { PopService } from '../../consume/pop/pop-service.ts';
import { HalfMessages } from '../../send/transactions/half-messages.ts';
import { QueueChanges } from './queue-changes.ts';
import { Writer } from './writer.ts';

const COUNT = 600;
const LIGHT = '%LMQ%$orders$a';

async function many<T>(group: Group, make: (index: number) => Promise<T>): Promise<T[]> {
  return await group.simulation.settle(
    Promise.all(Array.from({ length: COUNT }, (_, at) => make(at))),
  );
}

/** Resolves with the header of its commit. */
async function begin(group: Group, key: string) {
  const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001p\u0002UNIQ_KEY\u0001${key}\u0002`;
  // A check would store it again, after those that have ended.
  const immunity = 'CHECK_IMMUNITY_TIME_IN_SECONDS\u00013600\u0002';
  const answer = await group.sendSoon(
    'orders',
    properties + immunity,
    SYS_FLAG.transactionPrepared,
  );
  const { msgId = '', queueOffset } = answer?.fields ?? {};
  return {
    producerGroup: 'p',
    tranStateTableOffset: Number(queueOffset),
    commitLogOffset: Number.parseInt(msgId.slice(-16), 16),
    commitOrRollback: SYS_FLAG.transactionCommit,
  };
}

async function pop(group: Group): Promise<number[]> {
  const queue = { consumerGroup: 'readers', topic: 'orders', queueId: 0, maxMsgNums: 1 };
  const times = { invisibleTime: 3_600_000, pollTime: 0, bornTime: 2 ** 42, initMode: 0 };
  const answer = await group.askSoon('POP_MESSAGE', { ...queue, ...times });
  return Array.from(decodeRecords(answer?.body ?? Buffer.alloc(0)), (one) => one.queueOffset);
}

/** Each fills a table, and resolves with a check that the master has it. */
const tables: Record<string, (group: Group) => Promise<() => Promise<void>>> = {
  async transactions(group) {
    const open = await group.simulation.settle(begin(group, 'open'));
    const ended = await many(group, async (index) => {
      const commit = await begin(group, `${index}`);
      await group.askSoon('END_TRANSACTION', commit);
      return commit;
    });
    return async () => {
      for (const commit of [open, ...ended.slice(-2)]) {
        expect(await group.codeOf('END_TRANSACTION', commit)).toBe(0);
      }
      expect(await group.send('orders')).toBe(COUNT + 2);
    };
  },
  async pops(group) {
    await many(group, () => group.sendSoon('orders'));
    for (let count = 0; count < 100; count++) await group.simulation.settle(pop(group));
    return async () => expect(await group.simulation.settle(pop(group))).toEqual([100]);
  },
};

async function filled(table: string) {
  const group = await Group.ofThree();
  await group.send('orders');
  const check = await tables[table]?.(group);
  await group.simulation.run(2000);
  return { group, check };
}

/** The records that brokers read during `act`, for each step of each broker. */
async function readsOf(group: Group, act: () => Promise<void>): Promise<number[]> {
  const { clock } = group.simulation.host('watcher').boot();
  const reads = new Map<number, number>();
  using _ = replace(MessageStore.prototype, 'findRecord', (find) => (...place) => {
    reads.set(clock.monotonicMs(), (reads.get(clock.monotonicMs()) ?? 0) + 1);
    return find(...place);
  });
  await act();
  return [...reads.values()];
}

async function failOver(group: Group): Promise<void> {
  group.master.kill();
  await group.simulation.run(3000);
}

async function restart(group: Group, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await group.stop(host);
  await group.heal();
}

test.each(Object.keys(tables))('a new master has the %s without reading them', async (table) => {
  const { group, check } = await filled(table);
  const reads = await readsOf(group, () => failOver(group));
  expect(reads.reduce((sum, count) => sum + count, 0)).toBeLessThan(50);
  await check?.();
});

test('an election needs no snapshot, also if a former master has cut its log before', async () => {
  const group = await Group.ofThree();
  await group.send('orders');
  const [first, ...others] = group.roles;
  for (const { name } of others) group.simulation.network.partition(first.name, name);
  void group.sendSoon('orders');
  await group.simulation.run(50);
  await failOver(group);
  await group.heal();
  await group.simulation.run(2000);

  using written = vi.spyOn(Writer.prototype, 'writeSnapshot');
  await failOver(group);
  expect(await group.send('orders')).toBe(1);
  expect(written.mock.calls.flat().filter((audience) => audience !== 'repair')).toEqual([]);
});

test('brokers that start read a table in slices', async () => {
  const { group, check } = await filled('transactions');
  const reads = await readsOf(group, () => restart(group, group.brokers));
  expect(Math.max(...reads)).toBeLessThan(COUNT);
  await check?.();
});

test('a bug in reading a table ends no broker, and the table is whole afterwards', async () => {
  const group = await Group.ofThree();
  const onContained = vi.fn<() => void>();
  for (const host of group.brokers) host.onContained = onContained;
  for (let count = 0; count < 2; count++) await group.send('orders');
  await group.simulation.settle(pop(group));
  await group.simulation.settle(begin(group, 'open'));
  const commit = await group.simulation.settle(begin(group, 'ended'));
  await group.codeOf('END_TRANSACTION', commit);
  {
    const bug = () => (): never => changeState(() => JSON.parse('') as never);
    using _pops = replace(Journal.prototype, 'apply', bug);
    using _halves = replace(HalfMessages.prototype, 'forget', bug);
    await restart(group, group.brokers);
    await failOver(group);
    expect(await group.codeOf('END_TRANSACTION', commit)).not.toBe(0);
    expect(await group.send('orders')).toBe(3);
  }
  await group.simulation.run(5000);
  expect(onContained).toHaveBeenCalled();
  expect(await group.codeOf('END_TRANSACTION', commit)).toBe(0);
  expect(await group.send('orders')).toBe(4);
  expect(await group.simulation.settle(pop(group))).toEqual([1]);
});

test('ended transactions let go of the log although the slaves are late', async () => {
  const group = new Group(1);
  group.enter('configured');
  await group.begin();
  const commit = await group.simulation.settle(begin(group, 'ended'));
  for (const host of group.replicas()) host.pause(5000);
  await group.codeOf('END_TRANSACTION', commit);
  await group.simulation.run(1000);
  const progress = { consumerGroup: 'CID_RMQ_SYS_TRANS', topic: HALF_TOPIC, queueId: 0 };
  expect((await group.answerOf('QUERY_CONSUMER_OFFSET', progress))?.fields['offset']).toBe('1');
});

test('a topic takes messages and commits while other queues still wait for their check', async () => {
  const group = await Group.ofThree();
  await group.send('orders');
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'readers' });
  using _ = replace(QueueChanges.prototype, 'run', () => () => false);
  await restart(group, group.replicas());
  await failOver(group);
  expect(await group.send('orders')).toBe(1);
  const commit = { consumerGroup: 'readers', topic: 'orders', queueId: 0, commitOffset: 1 };
  expect(await group.codeOf('UPDATE_CONSUMER_OFFSET', commit)).toBe(0);
});

test.each([1, 2] as const)('replica %d is not elected while it lacks a table', async (index) => {
  const group = await Group.ofThree();
  const [lacking, whole] = [group.roles[index], group.roles[3 - index]];
  const transfer = group.brokerOn(lacking)?.store.compactedTransfer;
  assert(transfer !== undefined, 'a running replica');
  vi.spyOn(transfer, 'awaitsOffer', 'get').mockReturnValue(true);
  await group.simulation.run(2000);
  await failOver(group);
  expect(group.master.name).toBe(whole?.name);
});

test('the only replica with the whole log is elected although it lacks a table', async () => {
  const group = await Group.ofThree();
  const [master, lacking, behind] = group.roles;
  const transfer = group.brokerOn(lacking)?.store.compactedTransfer;
  assert(transfer !== undefined, 'a running replica');
  vi.spyOn(transfer, 'awaitsOffer', 'get').mockReturnValue(true);
  behind.kill();
  await group.simulation.run(500);
  await group.send('orders');
  master.kill();
  group.start(behind);
  await group.simulation.run(3000);
  expect(await group.send('orders')).toBe(1);
});

test('a replica that has followed a rewrite of the POP journal has all that is in flight', async () => {
  const group = await Group.ofThree();
  for (let count = 0; count < 3; count++) await group.send('orders');
  await group.simulation.settle(pop(group));
  {
    // Each record counts as a change, and 10,000 changes cause a rewrite.
    using writes = vi.spyOn(Journal.prototype, 'write');
    await group.simulation.settle(pop(group));
    const journal = writes.mock.contexts[0] as Journal;
    for (let count = 0; count < 10_000; count++) journal.write();
  }
  await group.simulation.run(2000);
  using starts = vi.spyOn(PopService.prototype, 'start');
  await failOver(group);
  const { parts, state } = starts.mock.contexts[0] as PopService;
  expect(findLastRecord(parts.store)?.from).toBeGreaterThan(0);
  expect(state?.openCount).toBe(2);
  expect(await group.simulation.settle(pop(group))).toEqual([2]);
});

const changes: Record<string, (group: Group) => Promise<void>> = {
  'a hand-over': (group) => group.handOverTo(group.roles[1]),
  'a failover': failOver,
  'a restart of all': (group) => restart(group, group.brokers),
};

test.each(Object.entries(changes))('%s neither undoes nor repeats a reset', async (_, change) => {
  const group = await Group.ofThree();
  const first = group.master;
  const queues = ['orders', LIGHT].map((topic) => ({ consumerGroup: 'g', topic, queueId: 0 }));
  const pull = async (queue: (typeof queues)[number], queueOffset: number) => {
    const rest = { maxMsgNums: 1, sysFlag: 4, commitOffset: 0, suspendTimeoutMillis: 0 };
    const fields = { ...queue, ...rest, queueOffset, subscription: '*', subVersion: 0 };
    return (await group.answerOf('PULL_MESSAGE', fields))?.fields['nextBeginOffset'];
  };
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'g' });
  for (let count = 0; count < 4; count++) {
    await group.send('orders', 1, '__LITE_TOPIC\u0001a\u0002');
  }
  for (const { topic } of queues) {
    const reset = { group: 'g', topic, queueId: 0, offset: 1, timestamp: 0, isForce: true };
    expect(await group.codeOf('INVOKE_BROKER_TO_RESET_OFFSET', reset)).toBe(0);
  }
  await change(group);
  await group.heal();
  for (const queue of queues) {
    await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 4 });
    expect(await pull(queue, 4)).toBe('1');
    await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 2 });
  }
  await group.handOverTo(group.master === first ? group.roles[1] : first);
  await group.heal();
  for (const queue of queues) {
    expect((await group.answerOf('QUERY_CONSUMER_OFFSET', queue))?.fields['offset']).toBe('2');
    expect(await pull(queue, 2)).toBe('3');
  }
});
