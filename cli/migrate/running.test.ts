import { expect, test } from 'vitest';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { withConnection } from '../admin/connection.ts';
import { surveyRunning } from './running.ts';
import { Survey } from './survey.ts';
import { groupsOf } from './topology.ts';

test('a running cluster tells its name servers, its broker groups and the topics of each', () =>
  withAdminWorld(1, async (world) => {
    await world.createTopic('orders');
    const survey = new Survey();
    const host = { name: 'm', address: '127.0.0.1', homeFolder: '/data', environment: {} };
    await withConnection(world.terminal(), (to) => surveyRunning(survey, to, host));
    expect(survey.counts.nameServers).toBe(1);
    expect(groupsOf(survey).map(({ name, topology }) => `${name}: ${topology}`)).toEqual([
      'broker-a: single broker',
      'broker-b: single broker',
    ]);
    expect([...(survey.topics.get('orders')?.groups ?? [])]).toEqual(['broker-a', 'broker-b']);
    expect(survey.findings.filter(({ verdict }) => verdict === 'blocks')).toEqual([]);
  }));
