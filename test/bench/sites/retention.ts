/** The link is down until the primary has removed messages that the standby lacks. */
import assert from 'node:assert/strict';
import { switchOver } from '../../../admin/mod.ts';
import { storedByQueue } from '../admin.ts';
import { addressOf, type Sites, until } from './sites.ts';

const FILES = { mappedFileSizeCommitLog: 8 * 2 ** 20, haHousekeepingInterval: 6000 };
const NO_RETENTION = {
  fileReservedTime: 0,
  deleteWhen: Array.from({ length: 24 }, (_, hour) => hour).join(';'),
  cleanResourceInterval: 500,
};

export async function retention(sites: Sites): Promise<void> {
  const { east, west } = sites.admins;
  const limits = { timeoutMs: 10_000 };
  const readLogStart = async (): Promise<number> =>
    Number((await east.direct.runtimeInfo(addressOf('east'), limits)).get('commitLogMinOffset'));
  await sites.start('east', 2, { ...FILES, ...NO_RETENTION });
  await sites.start('west', 2, FILES);
  await sites.load({ answersMax: 1000 });
  await sites.untilReady('west');
  await sites.link.cut();
  const cutMs = Date.now();
  await sites.load({ answersMax: 24_000 });
  const [sentMs, offsets] = [Date.now(), await storedByQueue(addressOf('east'))];
  const lastFile = (await sites.statusOf('east')).own.logEnd - FILES.mappedFileSizeCommitLog;
  await until('the removal of files', async () => (await readLogStart()) > lastFile);
  const bytes = (await readLogStart()) - (await sites.statusOf('west')).own.logEnd;
  await sites.link.open({ roundTripMs: 50 });
  const openedMs = Date.now();
  await sites.untilReady('west');
  const { missed } = await sites.statusOf('west');
  console.log({ healedAfterMs: Date.now() - openedMs, missed });
  assert.equal(missed?.bytes, bytes);
  assert(missed.fromMs <= cutMs && cutMs <= missed.untilMs && missed.untilMs <= sentMs);

  await until('an election', () =>
    west.direct.handOver(addressOf('west'), limits).then(() => true),
  );
  await until('its result', async () => (await sites.statusOf('west', 2)).own.isElected);
  await sites.untilReady('west');
  assert.deepEqual((await sites.statusOf('west', 2)).missed, missed);
  await switchOver(west);
  assert.deepEqual(await storedByQueue(addressOf('west', 2)), offsets);
  console.log('  The next elected broker says the same, and takes over with the same offsets');
}
