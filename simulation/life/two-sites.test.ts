/** What lives with two sites have found, and that their own check can fail. */
import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import type { Host } from '../host.ts';
import { separate } from './faults/fault.ts';
import { switchUntil } from './faults/switch-steps.ts';
import { GroupClient } from './group-client.ts';
import { TwoSites } from './two-sites.ts';

async function startSites(eastBrokers: number): Promise<TwoSites> {
  const sites = new TwoSites(1, {
    east: { brokers: eastBrokers, controllers: 1 },
    west: { brokers: 1, controllers: 1 },
    roundTripMs: 0,
    isStandbyLate: false,
    namesSpares: false,
  });
  sites.simulation.watch(() => sites.checkWriter());
  await sites.begin();
  return sites;
}

test('a replica that learns of a switchover before its master does not take its site for the primary', async () => {
  const sites = await startSites(2);
  const { master, simulation } = sites;
  const [replica] = sites.replicas() as [Host];
  await switchUntil(sites, 'its controllers have elected');
  separate(sites, [master], sites.controllers);
  await simulation.run(100);
  expect(sites.brokerOn(master)?.role.isMaster).toBe(true);
  expect(sites.brokerOn(replica)?.site?.report).toMatchObject({ epoch: 2e6, isPrimary: false });
});

test('the check fails if both sites serve, and the life has made no promotion', async () => {
  const sites = await startSites(1);
  const { simulation, standby } = sites;
  const client = new GroupClient(sites.addHost('client').boot(), () => ['a:10911']);
  separate(sites, sites.brokers, standby.brokers);
  const promotion = { code: brokerRequests.PROMOTE_SITE.code, fields: { generation: '1' } };
  await simulation.settle(standby.ask(standby.master, promotion));
  await expect(simulation.settle(client.send('orders', 'x'))).rejects.toThrow('a serves although');
});
