import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { replaceFile } from '../../../runtime/mod.ts';
import type { ActingWorld } from '../../../test/fakes/acting-world.ts';
import { QUEUE, withActingPair } from '../../../test/fakes/acting-world.ts';
import { runsOf } from '../../../test/levels/level.ts';
import { replace } from '../../../test/planted-defects.ts';
import { MASTER, SLAVE } from '../../../test/simulation/clusters/acting-pair.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { Replicas } from '../../replication/replicas.ts';
import { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { SlaveCommits } from './slave-commits.ts';

const { consumerGroup: group, topic } = QUEUE;

/** The master was killed at offset 5 of 20, and the group has come to 15 at the slave. */
function afterProgress(body: (world: ActingWorld) => Promise<void>): Promise<void> {
  return withActingPair({ both: ['slaveReadEnable=true'] }, async (world) => {
    for (let count = 0; count < 20; count++) await world.send(`m${count}`);
    await world.commit(MASTER, 5);
    await world.killMaster();
    await world.commit(SLAVE, 15);
    await world.sleep(1000);
    await body(world);
  });
}

async function offsetsOfBoth(world: ActingWorld, more = {}): Promise<(number | undefined)[]> {
  await world.sleep(3000);
  return [await world.committed(MASTER, more), await world.committed(SLAVE, more)];
}

test('a master that returns takes the offset of its slave, which never goes back meanwhile', () =>
  afterProgress(async (world) => {
    world.master.restart();
    for (let count = 0; count < 400; count++) {
      await world.sleep(5);
      expect(await world.committed(SLAVE)).toBe(15);
    }
    expect(await offsetsOfBoth(world)).toEqual([15, 15]);
  }));

test('the progress outlives a restart of the slave', () =>
  afterProgress(async (world) => {
    world.slave.kill();
    world.master.restart();
    await world.sleep(1000);
    world.slave.restart();
    expect(await offsetsOfBoth(world)).toEqual([15, 15]);
  }));

test('the progress reaches a master that has restarted while its slave was connecting', () =>
  afterProgress(async (world) => {
    let answers = 0;
    // The first answer is that of an earlier process.
    using _ = replace(Replicas.prototype, 'offer', (offer) => (isForBroker) => ({
      ...offer(isForBroker),
      ...(answers++ === 0 && { startMs: 1 }),
    }));
    world.master.restart();
    expect(await offsetsOfBoth(world)).toEqual([15, 15]);
  }));

test('a group that began at the slave keeps its offset', () =>
  afterProgress(async (world) => {
    const other = { consumerGroup: 'newcomers' };
    await world.ask(SLAVE, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, '{"groupName":"newcomers"}');
    await world.commit(SLAVE, 7, other);
    world.master.restart();
    expect(await offsetsOfBoth(world, other)).toEqual([7, 7]);
  }));

test('a step back at the slave reaches the master too', () =>
  afterProgress(async (world) => {
    await world.commit(SLAVE, 2);
    world.master.restart();
    expect(await offsetsOfBoth(world)).toEqual([2, 2]);
  }));

function resetTo(offset: number) {
  return async (world: ActingWorld) => {
    const fields = { topic, group, queueId: 0, offset, timestamp: 0, isForce: true };
    await world.ask(MASTER, 'INVOKE_BROKER_TO_RESET_OFFSET', fields);
    // The group learns of it, so it is no longer pending.
    await world.read(MASTER);
  };
}

const changes: [string, (world: ActingWorld) => Promise<unknown>, number | undefined][] = [
  ['a reset to an earlier offset', resetTo(1), 1],
  ['a reset to the same offset', resetTo(5), 5],
  ['a reset to an offset between the two', resetTo(10), 10],
  ['a commit of an earlier offset', (world) => world.commit(MASTER, 3), 3],
  ['a commit of a later offset', (world) => world.commit(MASTER, 18), 18],
  [
    'a deletion of the group',
    (world) =>
      world.ask(MASTER, 'DELETE_SUBSCRIPTIONGROUP', { groupName: group, cleanOffset: true }),
    undefined,
  ],
  [
    'a topic that is deleted and made again',
    async (world) => {
      await world.ask(MASTER, 'DELETE_TOPIC_IN_BROKER', { topic });
      await world.putTopic(MASTER, topic);
      for (let count = 0; count < 20; count++) await world.send(`new ${count}`);
      await world.commit(MASTER, 5);
    },
    5,
  ],
];

test.each(changes)('%s at the master wins', (_, change, offset) =>
  afterProgress(async (world) => {
    world.slave.kill();
    world.master.restart();
    await world.sleep(1000);
    await change(world);
    await world.sleep(1000);
    world.slave.restart();
    expect(await offsetsOfBoth(world)).toEqual([offset, offset]);
  }),
);

test('new messages are not skipped if the master has lost the end of its log', () =>
  withActingPair({}, async (world) => {
    await world.send('kept');
    await world.commit(MASTER, 0);
    await world.sleep(6000);
    const disk = world.master.snapshot();
    for (let count = 0; count < 5; count++) await world.send(`lost ${count}`);
    await world.killMaster();
    await world.commit(SLAVE, 6);
    const heal = world.simulation.network.partition('master', 'slave', false);
    world.master.replaceDisk(disk);
    world.master.restart();
    await world.sleep(1000);
    for (let count = 0; count < 8; count++) await world.send(`new ${count}`);
    heal();
    await world.sleep(15_000);
    expect(await offsetsOfBoth(world)).toEqual([1, 1]);
  }));

test.each([
  ['has not changed', 5, 15],
  ['was reset', 2, 2],
])('a master without the request gets a commit only if its offset %s', async (_, set, expected) => {
  using __ = replace(Replicas.prototype, 'offer', (offer) => (isForBroker) => ({
    ...offer(isForBroker),
    startMs: undefined as never,
  }));
  await afterProgress(async (world) => {
    world.slave.kill();
    world.master.restart();
    await world.sleep(1000);
    await world.commit(MASTER, set);
    world.slave.restart();
    expect(await offsetsOfBoth(world)).toEqual([expected, expected]);
  });
});

test('a slave starts although its file of progress is damaged', () =>
  afterProgress(async (world) => {
    world.slave.kill();
    const { disk } = world.slave.boot();
    for (const end of ['', '.bak']) {
      replaceFile(disk, `${STORE}/config/gantry-slave-progress.json${end}`, '{"commits":7');
    }
    world.slave.kill();
    world.slave.restart();
    await world.sleep(1000);
    expect(await world.bodies(SLAVE)).toHaveLength(20);
  }));

const DEVICE = { topic: '%LMQ%%p2p%GID_vans@@@7%', consumerGroup: '%LMQ%GID_vans@@@02:00.7' };

async function fillLightQueue(world: ActingWorld): Promise<void> {
  for (const text of 'abcde') await world.send(text, { INNER_MULTI_DISPATCH: DEVICE.topic });
}

test.each<
  [string, number | undefined, (world: ActingWorld) => Promise<unknown>, number | undefined]
>([
  ['has no offset', undefined, (world) => world.sleep(1), 4],
  ['has gone on a little', 2, (world) => world.commit(MASTER, 3, DEVICE), 4],
  ['has gone further', 2, (world) => world.commit(MASTER, 5, DEVICE), 5],
  ['has gone back', 2, (world) => world.commit(MASTER, 1, DEVICE), 1],
  [
    'has a new queue of that name',
    undefined,
    (world) =>
      world.ask(MASTER, 'DELETE_TOPIC_IN_BROKER', DEVICE).then(() => fillLightQueue(world)),
    undefined,
  ],
])('a commit in a light queue at the slave meets a master that %s', (_, before, act, after) =>
  withActingPair({ both: ['slaveReadEnable=true', 'enableLmq=true'] }, async (world) => {
    await fillLightQueue(world);
    if (before !== undefined) await world.commit(MASTER, before, DEVICE);
    await world.killMaster();
    expect((await world.commit(SLAVE, 4, DEVICE)).code).toBe(0);
    expect(await world.committed(SLAVE, DEVICE)).toBe(4);
    await world.sleep(1000);
    world.slave.kill();
    world.master.restart();
    await world.sleep(1000);
    await act(world);
    world.slave.restart();
    expect(await offsetsOfBoth(world, DEVICE)).toEqual([after, after]);
  }),
);

test('no other queue and group show the offset of a device', () =>
  withActingPair({ both: ['slaveReadEnable=true', 'enableLmq=true'] }, async (world) => {
    const key = `${DEVICE.topic}@${DEVICE.consumerGroup}`;
    const places = Array.from(key.matchAll(/@/g), ({ index }) => ({
      topic: key.slice(0, index),
      consumerGroup: key.slice(index + 1),
    }));
    await world.send('a', {
      INNER_MULTI_DISPATCH: places
        .slice(0, 4)
        .map(({ topic }) => topic)
        .join(),
    });
    await world.killMaster();
    await world.commit(SLAVE, 1, DEVICE);
    const offsets = await Promise.all(places.map((place) => world.committed(SLAVE, place)));
    expect(places.filter((_, at) => offsets[at] !== undefined)).toEqual([DEVICE]);
  }));

test('a late copy of an earlier hand-over does not drop a newer commit', async () => {
  const steps = fc.array(fc.constantFrom('commit', 'handOver', 'copy'), { size: 'medium' });
  const property = fc.property(steps, (drawn) => {
    const offsets = new ConsumerOffsets(() => 0);
    const commits = new SlaveCommits(offsets, { isQueue: () => false }, () => undefined);
    offsets.watch(commits);
    let [atSlave, atMaster] = [0, 0];
    const journal: number[] = [];
    for (const step of [...drawn, 'handOver']) {
      const [kept] = commits.all();
      if (step === 'commit') offsets.commit(topic, group, 0, ++atSlave);
      if (step === 'handOver' && kept !== undefined) {
        journal.push((atMaster = kept.offset));
        commits.awaitCopies([kept]);
        commits.forget([kept]);
      }
      const copied = step === 'copy' ? journal.shift() : undefined;
      if (copied === undefined) continue;
      offsets.setEntry(`${topic}@${group}`, { committed: new Map([[0, copied]]) });
    }
    expect(atMaster).toBe(atSlave);
  });
  await fc.assert(property, { numRuns: runsOf(400) });
});
