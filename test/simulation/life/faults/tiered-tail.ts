/** A primary is cut off from its standby for longer than files stay on its disks. Then it fails. */
import { connect, readGroupLosses, resendLoss } from '../../../../admin/mod.ts';
import { RemoteRefusal, signing } from '../../../../network/remoting/mod.ts';
import { sleep } from '../../../../runtime/mod.ts';
import type { TwoSites } from '../two-sites.ts';
import type { World } from '../world.ts';
import { passUntil, separate, servers } from './fault.ts';
import { cleanBucket, sendHistory } from './tier.ts';
import { Visit } from './visit.ts';

const TAIL_FILES = 3;
const RETRY_MS = 500;

/** Call the result when the standby is promoted. After a resend, no acknowledged message is missing. */
export async function loseTieredTail(sites: TwoSites, world: World) {
  const visit = new Visit(world);
  const topic = await visit.complete('a topic is created', visit.createTopic('tail'));
  const group = await visit.complete('a group is created', visit.createGroup('survivors'));
  await sites.healBoth();
  separate(sites, sites.brokers, sites.standby.brokers);
  const { haveLeft, sent } = await sendHistory(visit, topic, TAIL_FILES);
  // The primary may also keep the files for its standby.
  await passUntil(sites, haveLeft, 10);
  const former = servers(sites);
  for (const host of former) host.kill();
  return async (): Promise<void> => {
    const more = visit.sendFiles(topic, 2 * TAIL_FILES);
    sent.push(...(await visit.complete('the new primary takes messages', more)));
    await cleanBucket(sites);
    await sites.healBoth();
    await visit.complete('the lost messages are sent again', resendAll(sites));
    await visit.complete('the messages are read', visit.consume(group, { topic }, sent));
    await visit.leave();
  };
}

/** What `gantry admin site resend` does. A person runs it again while the bucket fails. */
async function resendAll(sites: TwoSites): Promise<void> {
  const runtime = signing(sites.addHost(`resender${sites.generation}`).boot(), sites.admin);
  await using connection = connect(runtime, { nameServers: ['unused:9876'] });
  const addresses = sites.standby.brokers.map(({ name }) => `${name}:10911`);
  for (; ; await sleep(runtime.clock, RETRY_MS)) {
    const [loss] = (await readGroupLosses(connection, 'group', addresses)).losses;
    if (loss === undefined) return;
    await resendLoss(connection, loss).catch((error: unknown) => {
      if (!(error instanceof RemoteRefusal)) throw error;
    });
  }
}
