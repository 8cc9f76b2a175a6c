/** The survey of a cluster with a proxy, and of one with TLS and users. */

import { expect, test } from 'vitest';
import { connect, findProblems, Surveyor } from '../admin/mod.ts';
import type { Runtime } from '../runtime/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { ENFORCED_TLS, withClosedCluster } from './fakes/closed-cluster.ts';
import * as grpc from './simulation/clusters/proxied-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const SIMPLE_CONSUMER = 3;

async function survey(runtime: Runtime) {
  await using connection = connect(runtime, { nameServers: [NAME_SERVER] });
  const surveyor = new Surveyor(connection);
  const topology = await surveyor.readTopology();
  return { topology, tables: await surveyor.readTables(topology) };
}

test('gRPC consumers are members, and a message is lag until it is acknowledged', () =>
  grpc.withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    const subscription = { group: grpc.GROUP, subscriptions: [{ topic: grpc.TOPIC }] };
    const settings = { clientType: SIMPLE_CONSUMER, subscription };
    for (const member of [client, await cluster.connect('other')]) {
      member.open('Telemetry', { settings });
    }
    await grpc.send(client, grpc.message('a'));
    let held = await grpc.receive(client);
    while (held.length === 0) held = await grpc.receive(client);
    await cluster.sleep(1000);
    const [before] = (await survey(cluster.runtime)).tables.groups;
    expect(before).toMatchObject({ group: 'billing', topics: ['orders'], members: 2, lag: 1 });
    expect(before?.lagMs).toBeGreaterThanOrEqual(1000);
    await grpc.ack(client, held);
    expect((await survey(cluster.runtime)).tables.groups).toMatchObject([{ lag: 0, lagMs: 0 }]);
  }));

test('a closed cluster is read by its administrator, and a stranger is told why not', () =>
  withClosedCluster({ all: ENFORCED_TLS }, async (cluster) => {
    const allowed = await survey(cluster.runtimeOf(ADMIN));
    expect(findProblems(allowed)).toEqual([]);
    expect(allowed.topology.events.at(-1)).toMatchObject({ kind: 'elected', isRecorded: true });
    expect(allowed.tables.topics).not.toEqual([]);
    for (const runtime of [cluster.runtimeOf(undefined), cluster.plain]) {
      const refused = await survey(runtime);
      expect(refused.tables.topics).toEqual([]);
      expect(findProblems(refused)[0]?.severity).toBe('critical');
    }
  }));
