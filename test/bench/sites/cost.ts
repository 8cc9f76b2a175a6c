/** What a standby costs the master of the primary. */
import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Load, Shape } from '../load.ts';
import { memoryOf, settleMemory } from '../machine.ts';
import { ratiosOf, spreadOf } from '../statistics.ts';
import { SITES } from './network.ts';
import { ALONE, type Sites, until } from './sites.ts';

const STEADY = { ratePerSecond: 10_000, warmSeconds: 0.7, seconds: 1.5 };
const FULL = { warmSeconds: 0.2, seconds: 1 };
/** A round adds about half a gigabyte to each of four stores, so the servers then begin anew. */
const ROUNDS_A_START = 4;
/** It carries the full rate. */
const WIDE_LINK = { roundTripMs: 50, bufferMiB: 32, congestion: 'bbr' } as const;
const SETTLE_MS = 1000;
const [STANDBY, REPLICA] = [1, 3];

type Turn = Readonly<Record<'steady' | 'full', Load>>;

const FIGURES: Readonly<Record<string, (turn: Turn) => number>> = {
  'CPU µs at 10,000/s': ({ steady }) => steady.usage.masterUs,
  'p99 ms at 10,000/s': ({ steady }) => steady.p99Ms,
  'CPU µs at full speed': ({ full }) => full.usage.masterUs,
  'thousands a second': ({ full }) => full.perSecond / 1000,
};

type Turns = Record<'none' | 'replica' | 'standby' | 'frozen', Turn[]>;

/** The further replica is behind the same link as the standby, for the same work of the kernel. */
export async function cost(sites: Sites, rounds: number): Promise<void> {
  await sites.link.open(WIDE_LINK);
  const turns: Turns = { none: [], replica: [], standby: [], frozen: [] };
  for (let left = rounds; left > 0; left -= ROUNDS_A_START) {
    await takeTurns(sites, Math.min(left, ROUNDS_A_START), turns);
    for (const site of SITES) await sites.remove(site);
  }
  for (const [figure, read] of Object.entries(FIGURES)) {
    console.log(`  ${figure}`);
    for (const [name, all] of Object.entries(turns)) {
      console.log(`    ${name}: ${show(all.map(read))}`);
    }
    for (const name of ['standby', 'frozen'] as const) {
      const ratios = ratiosOf(turns[name].map(read), turns.replica.map(read));
      console.log(`    ${name} / replica: ${show(ratios)}`);
    }
  }
}

/** One master has all these turns. Replica and standby come first in turn. */
async function takeTurns(sites: Sites, rounds: number, turns: Turns): Promise<void> {
  await sites.start('east', 2);
  await sites.start('west', 1, ALONE);
  await sites.startBroker('west', REPLICA, {}, 'east');
  await sites.load({ seconds: 4 });
  await sites.load(STEADY);
  for (const number of [STANDBY, REPLICA]) detach(sites, number);
  const measure = async (name: keyof Turns): Promise<void> => {
    const load = (shape: Partial<Shape>) => settleMemory(0, 1).then(() => sites.load(shape));
    turns[name].push({ steady: await load(STEADY), full: await load(FULL) });
  };
  for (let round = 0; round < rounds; round++) {
    for (const number of round % 2 === 0 ? [REPLICA, STANDBY] : [STANDBY, REPLICA]) {
      await attach(sites, number);
      await measure(number === STANDBY ? 'standby' : 'replica');
      process.kill(sites.broker('west', number).pid, 'SIGSTOP');
      if (number === STANDBY) await measure('frozen');
      detach(sites, number);
    }
    await measure('none');
  }
}

/** The master's memory, until after it has given the connection up. */
export async function frozen(sites: Sites): Promise<void> {
  await sites.start('east', 2);
  await sites.start('west', 1, ALONE);
  await sites.untilReady('west');
  for (let second = -5; second <= 25; second += 5) {
    const { p99Ms, refused } = await sites.load({ ...STEADY, warmSeconds: 0, seconds: 5 });
    const mib = Math.round(memoryOf(sites.broker('east').pid).anonymousMiB);
    console.log({ second, mib, p99Ms, refused });
    if (second === 0) process.kill(sites.broker('west').pid, 'SIGSTOP');
  }
  process.kill(sites.broker('west').pid, 'SIGCONT');
  await sites.untilReady('west');
}

/** Senders beside a standby that copies a backlog, from the page cache and from the disk in turns. */
export async function cold(sites: Sites, rounds: number): Promise<void> {
  await sites.link.open(WIDE_LINK);
  await sites.start('east', 1, ALONE);
  await sites.load({ answersMax: 300_000, batch: 32, depth: 2 });
  await sites.load({ seconds: 2 });
  const loads = { none: [] as Load[], disk: [] as Load[], cache: [] as Load[] };
  for (let round = 0; round < rounds; round++) {
    for (const file of globSync(`${sites.folder}/east/1/store/commitlog/*`)) {
      const words = ['oflag=nocache', 'conv=notrunc,fdatasync', 'count=0', 'status=none'];
      execFileSync('dd', [`of=${file}`, ...words]);
    }
    loads.none.push(await sites.load(STEADY));
    for (const name of ['disk', 'cache'] as const) {
      await sites.start('west', 1, { ...ALONE, otherSiteBytesPerSecond: 100_000_000 });
      await until('a copy', async () => (await sites.statusOf('west')).own.logEnd > 20_000_000);
      loads[name].push(await sites.load(STEADY));
      await sites.remove('west');
    }
  }
  for (const [name, all] of Object.entries(loads)) {
    const [p99, max] = [all.map(({ p99Ms }) => p99Ms), all.map(({ maxMs }) => maxMs)].map(show);
    console.log(`  ${name}: p99 ${p99} ms, longest ${max} ms`);
  }
}

/** Unlike a restart, this keeps the broker warm. */
function detach(sites: Sites, number: number): void {
  process.kill(sites.broker('west', number).pid, 'SIGSTOP');
  sites.link.resetConnectionsTo('west', number);
}

async function attach(sites: Sites, number: number): Promise<void> {
  process.kill(sites.broker('west', number).pid, 'SIGCONT');
  const { logEnd } = (await sites.statusOf('east')).own;
  await until('a copy', async () => (await sites.statusOf('west', number)).own.logEnd >= logEnd);
  // It still writes the queues and the index of what it has copied.
  await sleep(SETTLE_MS);
}

function show(values: readonly number[]): string {
  const { median = NaN, min = NaN, max = NaN } = spreadOf(values) ?? {};
  return `${median.toFixed(2)} (${min.toFixed(2)} to ${max.toFixed(2)})`;
}
