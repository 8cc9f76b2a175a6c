/** The gRPC calls for pulling and offsets under access rules. */

import { expect, test } from 'vitest';
import { ADMIN } from './cluster/spec.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { codeOf, pull } from './simulation/clusters/proxied-cluster.ts';

const [BEGINNING, END, TIMESTAMP] = [0, 1, 2];

test('a consumer may pull and commit, and an autoscaler may only look', () =>
  withClosedCluster({}, async (cluster) => {
    const { fields } = await cluster.send(ADMIN, 'orders');
    await cluster.sleep(1000);
    const broker = { name: 'group' };
    const messageQueue = { topic: { name: 'orders' }, id: Number(fields['queueId']), broker };
    const own = { group: { name: 'billing' }, messageQueue };
    const answersFor = async (name: string, ...rules: string[]): Promise<string> => {
      const client = await cluster.grpcClient(await cluster.addUser(name, ...rules), 8081, name);
      const places = [BEGINNING, END, TIMESTAMP].map(async (queryOffsetPolicy) =>
        codeOf(await client.call('QueryOffset', { messageQueue, queryOffsetPolicy, timestamp: 1 })),
      );
      return [
        (await pull(client, own)).code,
        codeOf(await client.call('UpdateOffset', { ...own, offset: 1 })),
        codeOf(await client.call('GetOffset', own)),
        ...new Set(await Promise.all(places)),
      ]
        .join(' ')
        .replaceAll('UNAUTHORIZED', 'no');
    };
    const [topic, group] = ['Topic:orders', 'Group:billing'];
    expect([
      await answersFor('reader', `Allow Sub ${topic}`, `Allow Sub ${group}`),
      await answersFor('scaler', `Allow Get ${topic}`, `Allow Get ${group}`),
      await answersFor('other-group', `Allow Sub ${topic}`, 'Allow Sub Group:own'),
      await answersFor('sender', `Allow Pub ${topic}`, `Allow Sub ${group}`),
    ]).toEqual(['OK OK OK OK', 'no no OK OK', 'no no no OK', 'no no no no']);
  }));
