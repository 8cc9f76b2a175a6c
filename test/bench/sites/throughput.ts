/** How fast a new standby copies a backlog. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LinkShape } from './network.ts';
import { ALONE, type Sites, until } from './sites.ts';

const LINKS: readonly LinkShape[] = [
  { roundTripMs: 1 },
  ...[50, 150].flatMap((roundTripMs): LinkShape[] => [
    { roundTripMs },
    { roundTripMs, bufferMiB: 32 },
    { roundTripMs, bufferMiB: 32, lossPercent: 0.1 },
    { roundTripMs, bufferMiB: 32, lossPercent: 0.1, congestion: 'bbr' },
  ]),
];
const MESSAGES = 600_000;
const ROUND_MS = 500;
/** TCP needs them to find its rate. */
const FIRST_ROUND_TRIPS = 20;

export async function throughput(sites: Sites, rounds: number): Promise<void> {
  await sites.start('east', 1, ALONE);
  await sites.load({ answersMax: MESSAGES, batch: 32, depth: 2 });
  const { logEnd } = (await sites.statusOf('east')).own;
  const read = async () => (await sites.statusOf('west')).own;
  for (const link of LINKS) {
    await sites.link.open(link);
    await sites.start('west', 1, ALONE);
    await until('the first bytes', async () => (await read()).logEnd > 0);
    const first = await sleep(FIRST_ROUND_TRIPS * link.roundTripMs).then(read);
    let last = first;
    while (last.logEnd < logEnd && last.nowMs - first.nowMs < rounds * ROUND_MS) {
      last = await sleep(50).then(read);
    }
    const megabytes = (last.logEnd - first.logEnd) / (last.nowMs - first.nowMs) / 1000;
    console.log(`  ${JSON.stringify(link)}: ${megabytes.toFixed(1)} MB/s`);
    await sites.remove('west');
  }
}
