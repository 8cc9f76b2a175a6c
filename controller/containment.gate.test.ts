import { expect, test } from 'vitest';
import { ADMIN } from '../test/cluster/spec.ts';
import { withClosedCluster } from '../test/fakes/closed-cluster.ts';
import { plantBug } from '../test/fakes/planted-bug.ts';
import { BrokerGroups } from './broker-groups.ts';
import { Elections } from './elections.ts';
import { LiveBrokers } from './live-brokers.ts';
import { MasterElection, StalledMasters } from './master-election.ts';
import { RaftMembership } from './raft-membership.ts';

test('a command with a bug ends no controller, and the election is tried again', () =>
  withClosedCluster({ controllerCount: 3 }, async (cluster) => {
    const survivors = new Set<string>();
    for (const { host } of cluster.servers) host.onContained = () => void survivors.add(host.name);
    {
      using _bug = plantBug(BrokerGroups.prototype, 'apply');
      cluster.masterHost.kill();
      await cluster.sleep(8000);
    }
    expect([...survivors].sort()).toEqual(['controller0', 'controller1', 'controller2']);
    await cluster.sleep(8000);
    expect(await cluster.send(ADMIN, 'orders')).toMatchObject({ code: 0 });
  }));

const METHODS = [
  BrokerGroups,
  LiveBrokers,
  MasterElection,
  Elections,
  RaftMembership,
  StalledMasters,
].flatMap(({ name, prototype }) =>
  Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([method, { value }]) => typeof value === 'function' && method !== 'constructor')
    .map(([method]) => ({ title: `${name}.${method}`, prototype, method })),
);

test('a bug in any method ends no controller while a master is lost, and leaves no group stuck', () =>
  withClosedCluster({ controllerCount: 3 }, async (cluster) => {
    const met = new Set<string>();
    for (const { title, prototype, method } of METHODS) {
      for (const { host } of cluster.servers) host.onContained = () => void met.add(title);
      const { masterHost } = cluster;
      {
        using _bug = plantBug(prototype, method as never);
        masterHost.kill();
        await cluster.sleep(4000);
      }
      await cluster.sleep(6000);
      expect([title, (await cluster.send(ADMIN, 'orders')).code]).toEqual([title, 0]);
      masterHost.restart();
      await cluster.sleep(6000);
    }
    expect(met.size).toBeGreaterThan(METHODS.length / 2);
  }));
