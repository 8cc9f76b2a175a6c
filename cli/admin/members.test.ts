/** What operators see of the members of a group, and of the traffic that they cause. */
import { expect, test } from 'vitest';
import { Consumer, type ConsumerOptions } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { type AdminWorld, withAdminWorld } from '../../test/fakes/admin-world.ts';
import { createGroup } from '../../test/fakes/operation-commands.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { showBrokers, showReplication } from './brokers.ts';
import { showDuration, showMembers, showRetries } from './groups.ts';
import { showRates } from './topics.ts';

function join(
  { runtime }: AdminWorld,
  onMessage: ConsumerOptions['onMessage'],
  instanceName: string,
): Promise<Consumer> {
  return Consumer.start(runtime, {
    nameServers: NAME_SERVER,
    group: 'g',
    instanceName,
    subscriptions: { T: '*' },
    startFrom: 'first',
    onMessage,
  });
}

const untilClosed = (_message: unknown, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });

test('members say which queues they have, and one that hangs is named', () =>
  withAdminWorld(1, async (it) => {
    const { clock } = it.runtime;
    await it.createTopic('T');
    await it.send('T', ['a', 'b']);
    await using _works = await join(it, () => Promise.resolve(), 'b-works');
    await using _hangs = await join(it, untilClosed, 'a-hangs');
    await sleep(clock, 30_000);
    const members = () => it.json((to) => showMembers(to, 'g', {}));
    expect(await members()).toMatchObject({
      members: [
        { clientId: '127.0.0.1@a-hangs', isHanging: false },
        { clientId: '127.0.0.1@b-works', isHanging: false },
      ],
      queues: expect.arrayContaining([
        expect.objectContaining({
          topic: 'T',
          brokerName: 'broker-a',
          clientId: '127.0.0.1@a-hangs',
        }),
      ]) as unknown,
    });
    await it.send('T', ['c']);
    await sleep(clock, 90_000);
    expect(await members()).toMatchObject({ members: [{ isHanging: true }, { isHanging: false }] });
    const table = it.terminal();
    await showMembers(table, 'g', { stacks: true });
    expect(table.printed.join('\n')).toContain('a-hangs, hangs');
    await expect(showMembers(table, 'gg', {})).rejects.toMatchObject({ name: 'GroupNotFound' });
  }));

test('rates name what comes into a topic, and what each group takes out of it', () =>
  withAdminWorld(2, async (it) => {
    const { clock } = it.runtime;
    await it.createTopic('T');
    await it.createTopic('idle');
    await using _member = await join(it, () => Promise.resolve(), 'a');
    for (let round = 0; round < 6; round++) {
      await it.send('T', ['a', 'b', 'c', 'd', 'e']);
      await sleep(clock, 10_000);
    }
    const rates = await it.json<{ inPerSecond: number; outPerSecond: number }[]>((to) =>
      showRates(to, {}),
    );
    expect(rates).toMatchObject([{ topic: 'T', group: 'g' }]);
    expect(rates[0]?.inPerSecond).toBeCloseTo(0.5, 1);
    expect(rates[0]?.outPerSecond).toBeCloseTo(0.5, 1);
    expect(await it.json((to) => showRates(to, { all: true }))).toHaveLength(2);
    await expect(showRates(it.terminal(), { topic: 'X' })).rejects.toMatchObject({
      name: 'TopicNotFound',
    });
    expect(await it.json((to) => showBrokers(to, { broker: 'broker-a' }))).toMatchObject([
      { brokerName: 'broker-a', inToday: 30, outToday: 30, replication: { isMaster: true } },
    ]);
  }));

test('replication is said in a few words', () => {
  const master = { isMaster: true, master: undefined, replicas: [], logEnd: 0 };
  const replica = { address: 'r:1', behindBytes: 0, isInSync: true };
  const late = { address: 's:1', behindBytes: 3 * 1_048_576, isInSync: false };
  expect(showReplication(master)).toBe('no replica is connected');
  expect(showReplication({ ...master, replicas: [replica] })).toBe('1 replica, in sync');
  expect(showReplication({ ...master, replicas: [replica, late] })).toBe(
    '2 replicas, s:1 is 3.0 MiB behind',
  );
  expect(showReplication({ ...master, isMaster: false, master: 'm:1' })).toBe('follows m:1');
});

test('retries are shown with their waits, as the delay levels of the broker have them', () =>
  withAdminWorld(3, async (it) => {
    await createGroup(it.terminal(), 'g', { retries: 3 });
    await createGroup(it.terminal(), 'none', { retryQueues: 0 });
    expect(await it.json((to) => showRetries(to, 'g', {}))).toMatchObject([
      { brokerName: 'broker-a', retries: 3, waits: ['10s', '30s', '1m'], totalMs: 100_000 },
      { brokerName: 'broker-b' },
    ]);
    const table = it.terminal();
    await showRetries(table, 'none', {});
    expect(table.printed[1]).toContain('dropped at the first failure');
  }));

test('a duration is shown in units that suit its length', () => {
  expect([900, 100_000, 17_160_000].map(showDuration)).toEqual(['1 s', '2 min', '4 h 46 min']);
});
