/**
 * `make power-cuts`: a real broker on ext4 loses power again and again. It needs root. The run also
 * shows that its checks can fail: without `flush: Sync` the end of the log must be seen to go, and a
 * broker whose syncs do nothing must be caught.
 *
 *     main.ts [--cuts 100] [trial…]
 */
import { parseArgs } from 'node:util';
import { setup as build } from '../built.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { type Columns, markdownTable, reportTo, runName } from '../report.ts';
import type { Counts } from './clients.ts';
import { mountNamespace } from './machine.ts';
import type { Order, Result } from './series.ts';

/** Each series has a new store, so that the checks after a cut stay short. */
const SERIES_CUTS = 25;
const SERIES_MS_MAX = 900_000;
const COMPLAINTS_SHOWN = 10;

interface Trial extends Pick<Order, 'flush' | 'syncs'> {
  readonly isPassed: (results: readonly Result[]) => boolean;
}

interface Row {
  readonly name: string;
  readonly results: readonly Result[];
  readonly isPassed: boolean;
}

const sum = (results: readonly Result[], count: keyof Counts | 'cuts'): number =>
  results.reduce((total, result) => total + (result[count] ?? 0), 0);
const complaintsOf = (results: readonly Result[]) => results.flatMap((it) => it.complaints);

const trials: Readonly<Record<string, Trial>> = {
  Sync: { flush: 'SYNC_FLUSH', syncs: true, isPassed: (all) => complaintsOf(all).length === 0 },
  Async: {
    flush: 'ASYNC_FLUSH',
    syncs: true,
    isPassed: (all) => complaintsOf(all).length === 0 && sum(all, 'lostAtTheEnd') > 0,
  },
  'no-syncs': { flush: 'SYNC_FLUSH', syncs: false, isPassed: (all) => sum(all, 'lost') > 0 },
};

const columns: Columns<Row> = {
  trial: ({ name }) => name,
  cuts: ({ results }) => sum(results, 'cuts'),
  acknowledged: ({ results }) => sum(results, 'acknowledged'),
  changes: ({ results }) => sum(results, 'changes'),
  'lost at the end of the log': ({ results }) => sum(results, 'lostAtTheEnd'),
  lost: ({ results }) => sum(results, 'lost'),
  skipped: ({ results }) => sum(results, 'skipped'),
  complaints: ({ results }) => complaintsOf(results).length,
  outcome: ({ isPassed }) => (isPassed ? 'as expected' : 'FAILED'),
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { cuts: { type: 'string', default: '100' } },
});
const cutCount = Number(values.cuts);
if (!(cutCount >= 1)) throw new Error(`Cannot cut the power "${values.cuts}" times`);
const firstSeed = Number(process.env['SEED'] || Date.now() % 1e9);
const out = `.gantry/power-cuts/${runName(firstSeed)}.md`;
const say = reportTo(out);

build();
say(`SEED=${firstSeed}, results in ${out}`);
const rows = await Promise.all(
  (positionals.length > 0 ? positionals : Object.keys(trials)).map(play),
);
say(markdownTable(columns, rows));
process.exitCode = rows.every(({ isPassed }) => isPassed) ? 0 : 1;

async function play(name: string, index: number): Promise<Row> {
  const trial = trials[name];
  if (trial === undefined) {
    throw new Error(`Cannot find the trial "${name}": there are ${Object.keys(trials).join(', ')}`);
  }
  const { flush, syncs, isPassed } = trial;
  const results: Result[] = [];
  for (let left = cutCount; left > 0; left -= SERIES_CUTS) {
    const [seed, cuts] = [firstSeed + results.length, Math.min(left, SERIES_CUTS)];
    const address = `127.78.1.${index + 1}:10911`;
    const result = await runSeries({ flush, syncs, cuts, seed, address });
    results.push(result);
    const shown = syncs ? result.complaints.slice(0, COMPLAINTS_SHOWN) : [];
    say([`${name}, seed ${seed}: ${result.cuts} cuts, ${result.lost} lost`, ...shown].join('\n  '));
    if (!syncs && isPassed(results)) break;
  }
  return { name, results, isPassed: isPassed(results) };
}

async function runSeries(order: Omit<Order, 'folder' | 'parentMounts'>): Promise<Result> {
  using scratch = new Scratch();
  const program = [process.execPath, `${import.meta.dirname}/series.ts`];
  const argument = JSON.stringify({
    ...order,
    folder: scratch.path,
    parentMounts: mountNamespace(),
  });
  // With a namespace for processes too, the broker ends with the series, and so does the mount.
  const unshare = [
    'unshare',
    '--mount',
    '--propagation=private',
    '--pid',
    '--mount-proc',
    '--kill-child',
  ];
  const output = await new Running([...unshare, ...program, argument]).done(0, SERIES_MS_MAX);
  return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as Result;
}
