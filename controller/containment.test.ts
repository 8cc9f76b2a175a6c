import { expect, test } from 'vitest';
import { ADMIN, ClosedCluster } from '../test/fakes/closed-cluster.ts';
import { plantBug } from '../test/fakes/planted-bug.ts';
import { BrokerGroups } from './broker-groups.ts';

test('a command with a bug ends no controller, and the election is tried again', () =>
  ClosedCluster.run({}, async (cluster) => {
    const survivors = new Set<string>();
    for (const host of cluster.hosts) host.onContained = () => void survivors.add(host.name);
    {
      using _bug = plantBug(BrokerGroups.prototype, 'apply');
      cluster.masterHost.kill();
      await cluster.sleep(8000);
    }
    expect([...survivors].sort()).toEqual(['controller', 'second', 'third']);
    await cluster.sleep(8000);
    expect(await cluster.send(ADMIN, 'orders')).toMatchObject({ code: 0 });
  }));
