/** What tools show of lite topics and their groups, on two real brokers. */

import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { type AdminWorld, joinIdleMember, withAdminWorld } from '../../test/fakes/admin-world.ts';
import { createGroup, createTopic } from '../../test/fakes/operation-commands.ts';
import type { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { BROKER_A, BROKER_B, NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { listGroups, showProgress } from './groups.ts';
import { showClient, showLag, showLiteTopic, showParent } from './lite.ts';

/** The group has read 1 of 3 messages of `a` on the first broker, and none of `b` on the second. */
function withLag(
  body: (it: AdminWorld, connection: admin.Connection, cluster: SimulatedCluster) => Promise<void>,
) {
  return withAdminWorld(1, async (it, cluster) => {
    const options = { type: 'LITE', queues: 1, liteExpirationMinutes: 60 };
    await createTopic(it.terminal(), 'sessions', options);
    await createGroup(it.terminal(), 'agents', { liteParent: 'sessions' });
    const [first, second] = [it.liteClient(BROKER_A), it.liteClient(BROKER_B)];
    await first.change('PARTIAL_ADD', ['a']);
    await second.change('PARTIAL_ADD', ['b']);
    await first.send('a', '1');
    await first.drain();
    for (const name of ['a', 'a', 'unwanted']) await first.send(name, 'm');
    await sleep(it.runtime.clock, 2000);
    await second.send('b', 'm');
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await body(it, connection, cluster);
  });
}

test('a parent, a lite topic, a client and the lag of a group are shown', () =>
  withLag(async (it) => {
    const parent = { expirationMinutes: 60, groups: ['agents'] };
    expect(await it.json((to) => showParent(to, 'sessions'))).toEqual([
      { brokerName: 'broker-a', liteTopicCount: 2, ...parent },
      { brokerName: 'broker-b', liteTopicCount: 1, ...parent },
    ]);
    const subscribers = [{ group: 'agents', clientId: 'client' }];
    expect(await it.json((to) => showLiteTopic(to, 'sessions', 'a'))).toContainEqual(
      expect.objectContaining({ brokerName: 'broker-a', offsetMax: 3, subscribers }),
    );
    expect(await it.json((to) => showClient(to, 'agents', { clientId: 'client' }))).toMatchObject([
      { liteTopics: ['a'] },
      { liteTopics: ['b'] },
    ]);
    const terminal = it.terminal();
    await showLag(terminal, 'agents', {});
    expect(terminal.printed.join()).toMatch(/a +broker-a +1 +2 .*b +broker-b +0 +1 .*3 messages/s);
    expect(await it.json((to) => showLag(to, 'agents', { liteTopic: 'a' }))).toMatchObject({
      lag: 2,
      liteTopics: [{ consumerOffset: 1 }],
    });
    await expect(showLag(terminal, 'others', {})).rejects.toThrow('--lite-parent');
    await expect(showClient(terminal, 'agents', { clientId: 'x' })).rejects.toThrow('No broker');
  }));

test('a broker group without a master is named, and its lite topics do not count as expired', () =>
  withLag(async (it, _connection, cluster) => {
    const settings = ['brokerName=broker-b', 'brokerId=1', 'brokerRole=SLAVE'];
    cluster.addGroup({ name: 'slave', settings });
    await sleep(it.runtime.clock, 1000);
    await it.unregisterMaster('broker-b', BROKER_B);
    const terminal = it.terminal();
    await showParent(terminal, 'sessions');
    await showLiteTopic(terminal, 'sessions', 'b');
    await showLag(terminal, 'agents', {});
    const note = 'broker-b has no master now: its lite topics are left out';
    expect(terminal.noted).toEqual([note, note, note]);
  }));

test('a lite group has the lag of its lite topics everywhere, and not that of their parent', () =>
  withLag(async (it, connection) => {
    const expectLag = async (kinds: string[]) => {
      const row = { group: 'agents', topics: ['sessions'], lag: 3 };
      expect(await it.json(listGroups)).toMatchObject([row]);
      const progress = await it.json((to) => showProgress(to, 'agents', { topic: 'sessions' }));
      expect(progress).toMatchObject({ lag: 3, queues: [] });
      expect(await admin.describeGroup(connection, 'agents')).toMatchObject({
        topics: [{ lag: 3 }],
      });
      const { lag, verdicts } = await admin.diagnoseGroup(connection, 'agents');
      expect([lag, ...verdicts.map(({ kind }) => kind)]).toEqual([3, ...kinds]);
      const expected = ['agents', ['sessions'], expect.any(Number), 1, 2];
      for await (const { groups } of connection.survey.summary(BROKER_A)) {
        expect(groups.map((one) => one.slice(0, 5))).toEqual([expected]);
        expect(groups[0]?.[5]).toBeGreaterThan(1500);
      }
    };
    await expectLag(['noMembers']);
    await using _member = await joinIdleMember(it, {
      broker: BROKER_A,
      group: 'agents',
      topic: 'sessions',
    });
    await expectLag([]);
    await sleep(it.runtime.clock, 35_000);
    await expectLag(['liteTopicsBehind']);
  }));

test('a message is tracked in its lite topic, and a reset in the parent is refused', () =>
  withLag(async (it, connection) => {
    const tracks = (await it.stored('sessions'))
      .slice(0, 3)
      .map(async ({ offsetMessageId: id }) => {
        return (await admin.trackMessage(connection, { id })).map(({ delivery }) => delivery);
      });
    expect(await Promise.all(tracks)).toMatchObject([
      [{ state: 'consumed' }],
      [{ state: 'not yet', messagesBefore: 0 }],
      [{ state: 'not yet', messagesBefore: 1 }],
    ]);
    const reset = { group: 'agents', topic: 'sessions', to: 'first' } as const;
    await expect(admin.previewOffsetReset(connection, reset)).rejects.toThrow('in the lite topics');
  }));
