/** A new standby whose first broker begins with a log, to spare the link. */
import type { Host } from '../../host.ts';
import { BackupModel, RESTORING } from '../models/backup-model.ts';
import type { TwoSites } from '../two-sites.ts';
import type { World } from '../world.ts';
import { servers, wait } from './fault.ts';

/** From a backup if the primary has taken all of them, and else from a copy of one of its stores. */
export async function rebuildStandby(sites: TwoSites, { models }: World): Promise<void> {
  const { generation, simulation, standby } = sites;
  const [first, ...others] = standby.brokers as [Host, ...Host[]];
  const backups = models.get('backups');
  const isRestored = backups instanceof BackupModel && generation === 0;
  for (const host of servers(standby)) {
    host.kill();
    host.replaceDisk();
  }
  if (isRestored) await backups.requireBackup();
  else first.replaceDisk(simulation.prng.pick(sites.brokers).snapshot());
  await wait(sites, 1, 1000);
  for (const host of standby.controllers) host.restart();
  standby.start(first, ['startAsStandby=true', ...(isRestored ? RESTORING : [])]);
  await wait(sites, 1, 1500);
  for (const host of others) standby.start(host, ['startAsStandby=true']);
}
