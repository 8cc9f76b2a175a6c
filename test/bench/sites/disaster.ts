/** Kills the primary under load, and checks the standby's reported time against every message. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { applyPromotion, previewPromotion } from '../../../admin/mod.ts';
import { decodeRecords } from '../../../protocol/mod.ts';
import { check, describeViolations } from '../../history/checker.ts';
import { Recording } from '../../history/recording.ts';
import { storedByQueue } from '../admin.ts';
import { BENCH_GROUP, BENCH_TOPIC } from '../frames.ts';
import { spreadOf } from '../statistics.ts';
import { hostOf } from './network.ts';
import { bodyOf, FRAMES, placeAt, sendNumbered } from './numbered-load.ts';
import { addressOf, type Sites } from './sites.ts';

const PER_SECOND = 10_000;
const ROUND_MS = 5000;
const SAMPLE_MS = 40;

export async function disaster(sites: Sites, rounds: number): Promise<void> {
  await sites.start('east', 2);
  await sites.start('west', 2);
  await sites.load({ ratePerSecond: PER_SECOND / 2, seconds: 3 });
  await sites.untilReady('west');
  const ms = rounds * ROUND_MS;
  const starts = await storedByQueue(addressOf('east'));
  const recording = new Recording();
  const { write } = recording;
  const sending = sendNumbered(hostOf('east', 1), PER_SECOND, (2 * ms * PER_SECOND) / 1000, write);
  const agesMs = await watchAge(sites, ms);
  const killedMs = Date.now();
  // Without the cut, the kernel would still deliver what the dead master has written.
  await Promise.all([sites.link.cut(), sites.processes.east.kill()]);
  await sending;
  const preview = await previewPromotion(sites.admins.west);
  const reportedMs = preview[0]?.completeUntilMs ?? assert.fail('The standby reports no time');
  await applyPromotion(sites.admins.west, preview);
  write({ type: 'disturbed', what: 'promotion', askedMs: killedMs, losesFromMs: reportedMs });
  for (const [queueId, end] of (await storedByQueue(addressOf('west'))).entries()) {
    const place = placeAt(queueId, starts[queueId] ?? 0);
    const askedMs = Date.now();
    write({
      type: 'listed',
      topic: BENCH_TOPIC,
      place,
      askedMs,
      ids: await readIds(sites, place, end),
    });
  }
  const history = recording.read();
  const all = history.all('acknowledged');
  const kept = new Set(history.all('listed').flatMap(({ ids }) => ids));
  const promised = all.filter(({ atMs }) => atMs < reportedMs);
  console.log({
    perSecond: Math.round((1000 * all.length) / ms),
    ageMs: spreadOf(agesMs),
    ageAtKillMs: killedMs - reportedMs,
    acknowledgedBeforeThatTime: promised.length,
    lostInAll: all.filter(({ id }) => !kept.has(id)).length,
  });
  assert(promised.length > 0, 'The reported time is before the load');
  assert.deepEqual(describeViolations(check(history)), []);
}

/** Each reported time counts until the next answer has come, so no moment had a higher age. */
async function watchAge(sites: Sites, ms: number): Promise<number[]> {
  const read = async () => (await sites.statusOf('west')).own.completeUntilMs ?? 0;
  const [agesMs, endMs]: [number[], number] = [[], Date.now() + ms];
  for (let reportedMs = await read(); Date.now() < endMs;) {
    const nextMs = await sleep(SAMPLE_MS).then(read);
    agesMs.push(Date.now() - reportedMs);
    reportedMs = nextMs;
  }
  return agesMs;
}

/** Reads a queue at the west. Bodies repeat, so each gets the number that is nearest to the last one. */
async function readIds(
  sites: Sites,
  { queueId, offset }: ReturnType<typeof placeAt>,
  end: number,
): Promise<string[]> {
  const pull = { consumerGroup: BENCH_GROUP, topic: BENCH_TOPIC, maxMsgNums: 32, sysFlag: 4 };
  const rest = { subscription: '*', subVersion: 0, commitOffset: 0, suspendTimeoutMillis: 0 };
  const ids: string[] = [];
  for (let number = 0; offset + ids.length < end;) {
    const header = { ...pull, ...rest, queueId, queueOffset: offset + ids.length };
    const answer = await sites.ask(addressOf('west'), 'PULL_MESSAGE', header);
    for (const { body } of decodeRecords(answer.body)) {
      const frame = Number.parseInt(body.toString('latin1', 0, 12), 10);
      const isWhole = body.equals(bodyOf(frame));
      if (isWhole) number = frame + FRAMES * Math.round((number - frame) / FRAMES);
      ids.push(isWhole ? String(number) : 'damaged message');
    }
  }
  return ids;
}
