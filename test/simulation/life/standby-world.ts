/**
 * The world as a fault sees it that strikes the standby. What a primary would acknowledge, a standby
 * confirms. Where the fault demands service, the standby must copy again, and the primary still serve.
 */
import type { Host } from '../host.ts';
import type { TwoSites } from './two-sites.ts';
import type { World } from './world.ts';

export function standbyWorld(world: World, sites: TwoSites): World {
  const { standby } = sites;
  const confirmedAt = (host: Host): number => sites.brokerOn(host)?.store.confirmOffset ?? 0;
  const acknowledged = (): number => Math.max(...standby.brokers.map(confirmedAt));
  const requireService = async (): Promise<void> => {
    await world.requireService();
    const end = Math.max(...sites.brokers.map(confirmedAt));
    await sites.require('the standby copies', () => acknowledged() >= end, world.serviceMs);
  };
  return Object.assign(Object.create(world) as World, {
    cluster: standby,
    acknowledged,
    requireService,
    requireFailover: requireService,
    expire: (hosts: readonly Host[]) => world.expire([...sites.brokers, ...hosts]),
  });
}
