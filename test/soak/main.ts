/**
 * `make soak`: a secured, replicated cluster of real processes serves messages of all kinds and meets a
 * random fault every 20 seconds or so. Nothing may be lost or skipped, no server may end by itself, and
 * the gauges must stay flat. It needs root. Logs, samples and the result go to a folder in `--out`.
 *
 *     main.ts [--minutes 120] [--out .gantry/soak]
 */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { CONTAINED } from '../../runtime/mod.ts';
import { Prng } from '../../simulation/mod.ts';
import { setup as build } from '../built.ts';
import { Running } from '../processes/running.ts';
import { type Columns, markdownTable, reportTo, runName } from '../report.ts';
import { faults } from './faults.ts';
import {
  describeFiles,
  diskGauges,
  type Gauge,
  gauge,
  isFlat,
  processGauges,
  quartersOf,
  tolerances,
} from './gauges.ts';
import { kinds } from './kinds.ts';
import { DELIVERY_MS_MAX, problems } from './ledger.ts';
import type { Report } from './load.ts';
import { startSecuredCluster } from './secured-cluster.ts';

/** In a shorter run, heaps and disks still fill after the first quarter. */
const FLAT_FROM_MINUTES = 20;
/** The last report before a fault is from a time without one. */
const CALM_MS = [10_000, 20_000] as const;
/** Each kind must have this share of the acknowledgements that it would get without faults. */
const ACKNOWLEDGED_SHARE_MIN = 0.4;
/** V8 may double a larger young heap at any time, which would look like a leak of the clients. */
const FIXED_YOUNG_HEAP = '--max-semi-space-size=8';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '120' },
    out: { type: 'string', default: '.gantry/soak' },
  },
});
const minutes = Number(values.minutes);
if (!(minutes > 0)) throw new Error(`Cannot soak for "${values.minutes}" minutes`);
const seed = Number(process.env['SEED'] || Date.now() % 1e9);
const random = new Prng(seed);
const out = join(values.out, runName(seed));
const say = reportTo(join(out, 'result.md'));
const failures: string[] = [];
const struck: Record<string, number> = {};
let report: Report | undefined;

build();
say(`SEED=${seed}, logs in ${out}`);
process.once('SIGINT', () => process.exit(130));
await using open = new AsyncDisposableStack();
const servers = await startSecuredCluster(open);
const load = new Running(
  [
    process.execPath,
    FIXED_YOUNG_HEAP,
    `${import.meta.dirname}/load.ts`,
    JSON.stringify(servers.addresses),
  ],
  { namespace: servers.cluster.network.find('client').namespace },
);
open.adopt(load, (it) => it.stop('SIGKILL').then(() => undefined));
const gauges = listGauges();
await soak().catch((error: unknown) => fail(String(error)));
collectLogs();
judgeGauges();
summarize();

async function soak(): Promise<void> {
  await load.seen(/^started$/m);
  const endMs = performance.now() + minutes * 60_000;
  for (let round = 0; performance.now() < endMs; round++) {
    await sleep(random.between(...CALM_MS));
    collectLogs();
    requireRunning();
    takeSamples();
    const [fault, draw] = random.pick(Object.entries(faults));
    const { name, ends, play } = draw(servers, random.stream(`fault ${round}`));
    appendFileSync(join(out, 'faults.log'), `${new Date().toISOString()} ${fault}: ${name}\n`);
    struck[fault] = (struck[fault] ?? 0) + 1;
    await play();
    ends?.start();
    requireRunning();
    await servers.cluster.heal();
  }
  await load.stop('SIGTERM', 3 * DELIVERY_MS_MAX);
  await load.done();
  requireServersRunning();
}

function requireRunning(): void {
  if (load.exit !== undefined) throw new Error('The clients have ended');
  requireServersRunning();
}

function requireServersRunning(): void {
  const ended = servers.members.find(({ pid }) => pid === undefined);
  if (ended !== undefined) throw new Error(`${ended.name} has ended by itself`);
}

function listGauges(): Gauge[] {
  return [
    ...servers.lasting.flatMap(({ role, pid = 0, folder }) => [
      ...processGauges(role, pid),
      ...(role === 'broker' ? diskGauges(role, folder) : []),
    ]),
    ...processGauges('clients', load.pid),
    gauge('send: median, ms', tolerances.latency, () => report?.medianMs ?? Number.NaN),
    gauge('send: p99, ms', tolerances.latency, () => report?.p99Ms ?? Number.NaN),
  ];
}

function takeSamples(): void {
  for (const { read, samples } of gauges) samples.push(read());
  const newest = Object.fromEntries(gauges.map(({ name, samples }) => [name, samples.at(-1)]));
  const line = { time: new Date().toISOString(), ...newest, found: report?.found };
  appendFileSync(join(out, 'samples.jsonl'), `${JSON.stringify(line)}\n`);
}

/** Moves the output of all processes from memory to their files. */
function collectLogs(): void {
  const logs = servers.members.map((member) => [member.name, member.takeLog()] as const);
  for (const [name, text] of [...logs, ['clients', load.takeLines()] as const]) {
    appendFileSync(join(out, `${name}.log`), text);
    for (const line of text.split('\n')) {
      if (line.startsWith('report ')) report = JSON.parse(line.slice('report '.length)) as Report;
      else if (line.startsWith('problem ') || line.includes(CONTAINED)) fail(`${name}: ${line}`);
    }
  }
}

function fail(failure: string): void {
  if (failures.length >= 20) return;
  failures.push(failure);
  say(failure);
}

function judgeGauges(): void {
  const isJudged = minutes >= FLAT_FROM_MINUTES;
  const quarter = (index: number) => (it: Gauge) => quartersOf(it)[index]?.toFixed(1) ?? '';
  const columns: Columns<Gauge> = {
    gauge: ({ name }) => name,
    ...Object.fromEntries([0, 1, 2, 3].map((index) => [`quarter ${index + 1}`, quarter(index)])),
    flat: (it) => (isFlat(it) ? 'yes' : 'no'),
  };
  say(markdownTable(columns, gauges));
  if (!isJudged) say(`A run of less than ${FLAT_FROM_MINUTES} minutes need not be flat.`);
  for (const it of isJudged ? gauges : []) if (!isFlat(it)) fail(`Not flat: ${it.name}`);
  for (const { name, folder } of servers.lasting) {
    writeFileSync(join(out, `${name}.files`), describeFiles(folder).join('\n'));
  }
}

function summarize(): void {
  for (const [kind, { sendsPerSecond, batchSize = 1 }] of Object.entries(kinds)) {
    const least = sendsPerSecond * batchSize * minutes * 60 * ACKNOWLEDGED_SHARE_MIN;
    if ((report?.acknowledged[kind] ?? 0) < least) fail(`Too few messages: ${kind}`);
  }
  const list = (counts: object = {}): string =>
    Object.entries(counts)
      .map(([name, count]) => `${String(count)} ${name}`)
      .join(', ');
  say(`Faults: ${list(struck)}\nAcknowledged: ${list(report?.acknowledged)}`);
  say(`Found: ${list(report?.found)}`);
  const isClean = problems.every((problem) => report?.found[problem] === 0);
  process.exitCode = isClean && failures.length === 0 ? 0 : 1;
  say(`${minutes} minutes, SEED=${seed}: ${process.exitCode === 0 ? 'passed' : 'FAILED'}`);
}
