import { expect, test } from 'vitest';
import { connect } from '../../../admin/mod.ts';
import { ADMIN } from '../../../test/cluster/spec.ts';
import { withAdminWorld } from '../../../test/fakes/admin-world.ts';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { NAME_SERVER } from '../../../test/simulation/clusters/specs.ts';
import { groupsOf } from './report.ts';
import { hasOtherQueues, surveyRunning } from './running.ts';
import { Survey } from './survey.ts';

test('a running cluster tells its name servers, its broker groups and the topics of each', () =>
  withAdminWorld(1, async (world) => {
    await world.createTopic('orders');
    const survey = new Survey();
    const host = { name: 'm', address: '127.0.0.1', homeFolder: '/data', environment: {} };
    const { runtime, nameServers } = world.terminal();
    await using connection = connect(runtime, { nameServers });
    await surveyRunning(survey, connection, host);
    expect(survey.counts.nameServers).toBe(1);
    expect(groupsOf(survey).map(({ name, topology }) => `${name}: ${topology}`)).toEqual([
      'broker-a: single broker',
      'broker-b: single broker',
    ]);
    expect([...(survey.topics.get('orders')?.groups ?? [])]).toEqual(['broker-a', 'broker-b']);
    expect(survey.findings.filter(({ verdict }) => verdict === 'blocks')).toEqual([]);
  }));

const GONE = -1;

test.each([
  ['is equal', [10, 20, 30], [10, 20, 30], false],
  ['is behind', [10, 20, 30], [10], false],
  ['has removed other old messages', [GONE, GONE, 30], [GONE, 20, 30], false],
  ['has messages of a deleted topic first', [10, 20, 30], [1, 10, 30], true],
  ['is ahead, although it is empty', [10], [GONE, GONE], true],
])('a queue of a slave that %s', async (_, master, slave, isOther) => {
  const logOffsets: Record<string, number[]> = { master, slave };
  const found = await hasOtherQueues(
    {
      direct: {
        findTopicStatus: async (broker, topic) => {
          const all = logOffsets[broker] ?? [];
          const ends = { offsetMin: all.lastIndexOf(GONE) + 1, offsetMax: all.length };
          return [{ topic, brokerName: 'g', queueId: 0, lastUpdateTimestamp: 0, ...ends }];
        },
      },
      inspector: { findLogOffset: async (broker, _queue, offset) => logOffsets[broker]?.[offset] },
    },
    { master: 'master', slave: 'slave' },
    'orders',
  );
  expect(found).toBe(isOther);
});

test('a secured group is not blocked because it hides the user of its servers', () =>
  withClosedCluster({}, async (cluster) => {
    const survey = new Survey();
    const host = { name: 'm', address: '127.0.0.1', homeFolder: '/data', environment: {} };
    await using connection = connect(cluster.runtimeOf(ADMIN), { nameServers: [NAME_SERVER] });
    await surveyRunning(survey, connection, host);
    expect(survey.findings.filter(({ verdict }) => verdict === 'blocks')).toEqual([]);
  }));
