/** What `gantry admin site lost --messages` shows for some brokers. */
import { connect, readGroupLosses, readLostMessages } from '../../../../admin/mod.ts';
import { signing } from '../../../../network/remoting/mod.ts';
import type { Host } from '../../host.ts';
import type { TwoSites } from '../two-sites.ts';

export async function listLostKeys(sites: TwoSites, brokers: readonly Host[]) {
  const runtime = signing(sites.addHost(`lister${sites.generation}`).boot(), sites.admin);
  await using connection = connect(runtime, { nameServers: ['unused:9876'] });
  const addresses = brokers.map(({ name }) => `${name}:10911`);
  const keys = new Set<string>();
  for (const loss of (await readGroupLosses(connection, 'group', addresses)).losses) {
    for await (const message of readLostMessages(connection, loss)) keys.add(message.keys);
  }
  return keys;
}
