/**
 * `make soak`: a secured, replicated cluster of real processes serves messages of all kinds and meets a
 * random fault every 20 seconds or so. Nothing may be lost or skipped, no server may end by itself, and
 * the gauges must stay flat. It needs root. Logs, samples and the result go to a folder in `--out`.
 *
 *     main.ts [--minutes 120] [--out .gantry/soak]
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { CONTAINED } from '../../runtime/mod.ts';
import { setup as build } from '../built.ts';
import { targetIn } from '../chaos/group.ts';
import { type ProcessFaultName, processFaults } from '../cluster/process-faults.ts';
import { CLIENTS, serversOf } from '../cluster/running-cluster.ts';
import { findOpenDebts } from '../history/checker.ts';
import { HistoryFile } from '../history/history-file.ts';
import { SlidingHistory } from '../history/sliding-history.ts';
import { Running } from '../processes/running.ts';
import { type Columns, markdownTable, reportTo, runName } from '../report.ts';
import { Prng } from '../simulation/mod.ts';
import { type Addresses, DELIVERY_MS_MAX } from './clients.ts';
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
import type { Report } from './load.ts';
import { startSecuredCluster } from './secured-cluster.ts';

/** In a shorter run, heaps and disks still fill after the first quarter. */
const FLAT_FROM_MINUTES = 20;
/** The last report before a fault is from a time without one. */
const CALM_MS = [10_000, 20_000] as const;
const FAULT_MS = [500, 6000] as const;
const JUDGE_MS = 60_000;
const REMOTING_PORT = 8080;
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
await using cluster = await startSecuredCluster();
const target = targetIn(cluster, seed);
const lasting = cluster.servers.filter(({ isLasting }) => isLasting);
const addresses: Addresses = {
  nameServer: cluster.nameServers,
  proxies: serversOf(cluster, 'proxy').map(({ host }) => `${host.address}:${REMOTING_PORT}`),
  authority: readFileSync(`${cluster.folder}/ca.pem`, 'utf8'),
};
const historyPath = `${cluster.folder}/history.jsonl`;
const historyFile = new HistoryFile(historyPath);
const history = new SlidingHistory();
const program = [process.execPath, FIXED_YOUNG_HEAP, `${import.meta.dirname}/load.ts`];
await using open = new AsyncDisposableStack();
const load = new Running([...program, JSON.stringify(addresses), historyPath], {
  namespace: cluster.network.host(CLIENTS).namespace,
});
open.defer(async () => void (await load.stop('SIGKILL')));
const gauges = listGauges();
await soak().catch((error: unknown) => fail(String(error)));
collectLogs();
judgeGauges();
summarize();

async function soak(): Promise<void> {
  await load.seen(/^started$/m);
  const endMs = performance.now() + minutes * 60_000;
  for (let judgedMs = performance.now(); performance.now() < endMs;) {
    await sleep(random.between(...CALM_MS));
    collectLogs();
    requireRunning();
    takeSamples();
    if (performance.now() - judgedMs > JUDGE_MS) {
      judgeHistory();
      judgedMs = performance.now();
    }
    await strike(drawFault());
  }
  process.kill(load.pid, 'SIGTERM');
  await load.seen(/^stopped$/m, 3 * DELIVERY_MS_MAX);
  await untilDelivered();
  judgeHistory(true);
  requireRunning();
}

/** Its kind is drawn first, because most rows are about links. The same seed draws the same faults. */
function drawFault(): ProcessFaultName {
  const kind = random.pick(['killed', 'stopped', 'frozen', 'links']);
  const ofOneServer = new RegExp(`^(?:master|replica|controller|name server|proxy) ${kind}$`);
  const names = (Object.keys(processFaults) as ProcessFaultName[]).filter((name) => {
    const { fits, needsLinks } = processFaults[name];
    const isOfKind = kind === 'links' ? needsLinks : ofOneServer.test(name);
    return isOfKind && (fits?.(cluster.spec, target.group) ?? true);
  });
  return random.pick(names);
}

async function strike(fault: ProcessFaultName): Promise<void> {
  appendFileSync(join(out, 'faults.log'), `${new Date().toISOString()} ${fault}\n`);
  struck[fault] = (struck[fault] ?? 0) + 1;
  await processFaults[fault].strike(target);
  await sleep(random.between(...FAULT_MS));
  requireRunning();
  await cluster.heal();
}

async function untilDelivered(): Promise<void> {
  for (const endMs = Date.now() + DELIVERY_MS_MAX; Date.now() < endMs; await sleep(2000)) {
    history.add(historyFile.readNew());
    if (findOpenDebts(history.read()).length === 0) return;
  }
}

function judgeHistory(hasEnded = false): void {
  const nowMs = Date.now();
  history.add(historyFile.readNew());
  for (const { rule, text } of history.judge(nowMs, hasEnded)) fail(`${rule}: ${text}`);
}

function requireRunning(): void {
  if (load.exit !== undefined) throw new Error('The clients have ended');
  cluster.requireNoCrash();
}

function listGauges(): Gauge[] {
  return [
    ...lasting.flatMap(({ role, process: { pid }, folder }) => [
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
  const line = { time: new Date().toISOString(), ...newest };
  appendFileSync(join(out, 'samples.jsonl'), `${JSON.stringify(line)}\n`);
}

/** Moves the output of all processes from memory to their files. */
function collectLogs(): void {
  const logs = cluster.servers.map(({ name, log }) => [name, log.takeText()] as const);
  for (const [name, text] of [...logs, ['clients', load.takeLines()] as const]) {
    appendFileSync(join(out, `${name}.log`), text);
    for (const line of text.split('\n')) {
      if (line.startsWith('report ')) report = JSON.parse(line.slice('report '.length)) as Report;
      else if (line.includes(CONTAINED)) fail(`${name}: ${line}`);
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
  for (const { name, folder } of lasting) {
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
      .join('; ');
  say(`Faults: ${list(struck)}\nAcknowledged: ${list(report?.acknowledged)}`);
  process.exitCode = failures.length === 0 ? 0 : 1;
  say(`${minutes} minutes, SEED=${seed}: ${process.exitCode === 0 ? 'passed' : 'FAILED'}`);
}
