/** `make lives`: many lives in one process, or one with its log. It ends with 1 after a violation. */
import { parseArgs } from 'node:util';
import { parseSeeds } from '../seeds.ts';
import { loadCheckout } from './checkout.ts';
import { Coverage } from './coverage.ts';
import { type FaultName, faults } from './faults/faults.ts';
import { featureNames } from './features.ts';
import { liveWholeLife } from './life.ts';
import { existsIn, type ModeName, modeNames } from './modes.ts';
import { faultsOf, ROLLBACK } from './plan.ts';
import { SITE_FAULTS } from './site-plan.ts';

const USAGE = `make lives ARGS='...'
  --mode NAME     ${modeNames.join(', ')}; by default all that have the named faults
  --sites         a group with controllers and a second site
  --seeds LIST    such as 1-100 (the default) or 7,20-29
  --seconds N     begin no seed after this time
  --servers DIR   run the servers of another checkout
  --earlier DIR   a checkout that some lives roll back to
  --fault NAME    this fault instead of drawn ones; may be repeated
  --standby       with --sites and --fault: faults of one group strike the standby
  --feature NAME  this feature instead of drawn ones; may be repeated
  --with NAME     this feature beside the others; may be repeated
  --log           print the log of each life
  --brief         do not list the pairs that never met`;

const campaign = await readArguments().catch((error: unknown) => {
  console.error(`${(error as Error).message}\n\n${USAGE}`);
  process.exit(2);
});
// Most errors are expected ones, and only the log shows a stack.
if (campaign.options.onLine === undefined) Error.stackTraceLimit = 0;
const coverage = new Coverage(campaign.options.earlier !== undefined, campaign.options.hasSites);
const totals = campaign.modes.map((mode) => ({ mode, lives: 0, bad: 0, elections: 0, cpuUs: 0 }));
const worked = new Map<string, number>();
const sizes = new Map<string, number>();
for (const seed of campaign.seeds) {
  if (process.uptime() > campaign.seconds) break;
  for (const total of totals) {
    const { mode } = total;
    const before = process.cpuUsage();
    const life = await liveWholeLife(seed, campaign.faults, { ...campaign.options, mode });
    const { system, user } = process.cpuUsage(before);
    coverage.add(life);
    for (const [name, model] of life.models) {
      worked.set(name, (worked.get(name) ?? 0) + model.worked);
    }
    if (life.layout !== undefined) {
      const size = `${life.layout.east.brokers} and ${life.layout.west.brokers}`;
      sizes.set(size, (sizes.get(size) ?? 0) + 1);
    }
    total.lives++;
    total.elections += life.elections;
    total.cpuUs += system + user;
    if (life.violation === undefined) continue;
    total.bad++;
    process.exitCode = 1;
    const kind = campaign.options.hasSites ? '--sites' : `--mode ${mode}`;
    console.log(`${kind} --seeds ${seed}: ${life.violation} [${life.features.join(', ')}]`);
  }
}
for (const { bad, cpuUs, elections, lives, mode } of totals) {
  const cpu = `${(cpuUs / 1e6 / Math.max(1, lives)).toFixed(2)} s of CPU a life`;
  console.log(`${mode}: ${lives} lives, ${bad} violations, ${elections} elections, ${cpu}`);
  const lines = coverage.report(mode);
  console.log(campaign.isBrief ? lines[0] : lines.join('\n'));
}
if (sizes.size > 0) console.log(`brokers: ${listCounts(sizes)}`);
console.log(`worked: ${listCounts(worked)}`);

function listCounts(counts: ReadonlyMap<string, number>): string {
  return Array.from(counts, ([name, count]) => `${count} × ${name}`).join(', ');
}

function parseArguments() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const list = { ...text, multiple: true } as const;
  const lists = { mode: list, fault: list, feature: list, with: list };
  const texts = { seeds: text, seconds: text, servers: text, earlier: text };
  const { values } = parseArgs({
    options: { ...lists, ...texts, log: flag, brief: flag, sites: flag, standby: flag },
  });
  if (!values.standby || (values.sites && values.fault)) return values;
  throw new Error('Cannot use --standby: expected --sites and --fault too');
}

async function readArguments() {
  const values = parseArguments();
  const modes = readModes(values);
  const seconds = Number(values.seconds ?? Number.POSITIVE_INFINITY);
  if (!(seconds > 0)) throw new Error(`Cannot use --seconds ${values.seconds}: expected a number`);
  const common = modes.map(faultsOf).reduce((all, its) => all.filter((it) => its.includes(it)));
  if (values.earlier !== undefined) common.push(ROLLBACK);
  if (values.sites) common.push(...SITE_FAULTS);
  const load = async (folder?: string) => (folder === undefined ? undefined : loadCheckout(folder));
  return {
    modes,
    seconds,
    seeds: parseSeeds(values.seeds ?? '1-100'),
    faults: requireKnown('fault', values.fault, common),
    isBrief: values.brief ?? values.log ?? false,
    options: {
      hasSites: values.sites,
      isAtStandby: values.standby,
      features: requireKnown('feature', values.feature, featureNames),
      moreFeatures: requireKnown('with', values.with, featureNames),
      version: await load(values.servers),
      earlier: await load(values.earlier),
      onLine: values.log === true ? console.log : undefined,
    },
  };
}

function readModes(values: ReturnType<typeof parseArguments>): readonly ModeName[] {
  const possible: readonly ModeName[] = values.sites ? ['controllers'] : modeNames;
  const named = requireKnown('fault', values.fault, Object.keys(faults) as FaultName[]) ?? [];
  const fitting = possible.filter((mode) => named.every((name) => existsIn(mode, faults[name])));
  return requireKnown('mode', values.mode, possible) ?? (fitting.length > 0 ? fitting : possible);
}

function requireKnown<T extends string>(
  option: string,
  given: string[] | undefined,
  known: readonly T[],
): T[] | undefined {
  const unknown = given?.find((name) => !known.includes(name as T));
  if (unknown === undefined) return given as T[] | undefined;
  throw new Error(`Cannot use --${option} "${unknown}": expected one of\n  ${known.join('\n  ')}`);
}
