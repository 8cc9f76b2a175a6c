/** Kills the primary under load, and checks the standby's reported time against every message. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { applyPromotion, previewPromotion } from '../../admin/mod.ts';
import { Producer } from '../../client/mod.ts';
import { decodeRecords } from '../../protocol/mod.ts';
import { storedByQueue } from '../admin.ts';
import { BENCH_GROUP, BENCH_QUEUES, BENCH_TOPIC } from '../frames.ts';
import { spreadOf } from '../statistics.ts';
import { addressOf, type Sites } from './sites.ts';

const PER_SECOND = 10_000;
const ROUND_MS = 5000;
const SAMPLE_MS = 20;
const IN_FLIGHT_MAX = 5000;

interface Acknowledged {
  readonly number: number;
  readonly atMs: number;
  readonly queueOffset: number;
}

export async function disaster(sites: Sites, rounds: number): Promise<void> {
  await sites.start('east', 2);
  await sites.start('west', 2);
  await sites.load({ ratePerSecond: PER_SECOND / 2, seconds: 3 });
  await sites.untilReady('west');
  const stop = new AbortController();
  const sending = sendSteadily(sites, stop.signal);
  const agesMs = await watchAge(sites, rounds * ROUND_MS).finally(() => stop.abort());
  const killedMs = Date.now();
  // Without the cut, the kernel would still deliver what the dead master has written.
  await Promise.all([sites.link.cut(), sites.processes.east.kill()]);
  const all = await sending;
  const preview = await previewPromotion(sites.admins.west);
  const reportedMs = preview[0]?.completeUntilMs ?? assert.fail('The standby reports no time');
  await applyPromotion(sites.admins.west, preview);
  const offsets = await readAll(sites);
  const lost = all.filter(({ number, queueOffset }) => offsets.get(number) !== queueOffset);
  const isPromised = ({ atMs }: Acknowledged): boolean => atMs < reportedMs;
  console.log({
    perSecond: Math.round((1000 * all.length) / (rounds * ROUND_MS)),
    ageMs: spreadOf(agesMs),
    ageAtKillMs: killedMs - reportedMs,
    acknowledgedBeforeThatTime: all.filter(isPromised).length,
    lostOfThose: lost.filter(isPromised).length,
    lostInAll: lost.length,
  });
  assert(all.some(isPromised) && !lost.some(isPromised), 'The reported time is wrong');
}

const bodyOf = (number: number): Buffer => Buffer.alloc(1024, `${number} `);

async function sendSteadily(sites: Sites, signal: AbortSignal): Promise<Acknowledged[]> {
  const { nameServers, runtime } = sites.admins.east;
  await using producer = Producer.start(runtime, { nameServers });
  const all: Acknowledged[] = [];
  const count = { sent: 0, ended: 0 };
  const send = async (number: number): Promise<void> => {
    const queue = { topic: BENCH_TOPIC, brokerName: 'broker-a', queueId: number % BENCH_QUEUES };
    const message = { topic: BENCH_TOPIC, body: bodyOf(number) };
    const answer = await producer.send(message, { queue }).catch(() => undefined);
    if (answer) all.push({ number, atMs: Date.now(), queueOffset: answer.queueOffset });
    count.ended++;
  };
  for (const startMs = performance.now(); !signal.aborted; await sleep(2)) {
    const due = ((performance.now() - startMs) * PER_SECOND) / 1000;
    while (count.sent < Math.min(due, count.ended + IN_FLIGHT_MAX)) void send(count.sent++);
  }
  while (count.ended < count.sent) await sleep(10);
  return all;
}

/** Each reported time counts until the next answer has come, so no moment had a higher age. */
async function watchAge(sites: Sites, ms: number): Promise<number[]> {
  const read = async () => (await sites.statusOf('west')).own.completeUntilMs ?? 0;
  const [agesMs, endMs]: [number[], number] = [[], Date.now() + ms];
  for (let reportedMs = await read(); Date.now() < endMs; ) {
    const nextMs = await sleep(SAMPLE_MS).then(read);
    agesMs.push(Date.now() - reportedMs);
    reportedMs = nextMs;
  }
  return agesMs;
}

/** The queue offset of each intact message at the west, by its number. */
async function readAll(sites: Sites): Promise<Map<number, number>> {
  const [offsets, address] = [new Map<number, number>(), addressOf('west')];
  const pull = { consumerGroup: BENCH_GROUP, topic: BENCH_TOPIC, maxMsgNums: 32, sysFlag: 4 };
  const rest = { subscription: '*', subVersion: 0, commitOffset: 0, suspendTimeoutMillis: 0 };
  const readQueue = async (end: number, queueId: number): Promise<void> => {
    for (let queueOffset = 0; queueOffset < end; ) {
      const header = { ...pull, ...rest, queueId, queueOffset };
      const answer = await sites.ask(address, 'PULL_MESSAGE', header);
      for (const { body } of decodeRecords(answer.body)) {
        const number = Number.parseInt(body.toString('latin1', 0, 12), 10);
        const isIntact = body.equals(bodyOf(number)) && number % BENCH_QUEUES === queueId;
        if (isIntact) offsets.set(number, queueOffset);
        queueOffset++;
      }
    }
  };
  await Promise.all((await storedByQueue(address)).map(readQueue));
  return offsets;
}
