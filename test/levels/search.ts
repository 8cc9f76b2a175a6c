/**
 * `make search`: looks for faults with new seeds until the time is over, and lists each finding with
 * the command that replays it. The searchers share the time; by default all of them run.
 *
 *     search.ts [--minutes 120] [searcher…]
 */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../tools/tree.ts';
import { endAbandonedClusters } from '../kubernetes/clusters.ts';
import { markdownTable, reportTo, runName } from '../report.ts';
import { findingsIn, listSearchers, SEEDS_APART, type Searcher } from './searchers.ts';
import { runShell } from './shell.ts';
import { listTestFiles } from './test-files.ts';

/** A shorter attempt would only start its programs. */
const SECONDS_MIN = 10;
/** So many of one searcher are enough to work on, or its command is broken. */
const FINDINGS_MAX = 50;
/** A command that keeps its own time and is this late hangs. */
const LATE_SECONDS = 600;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { minutes: { type: 'string', default: '120' } },
});
const firstSeed = Number(process.env['SEED'] || randomInt(1e6, 1e9));
const searchers: Record<string, Searcher> = listSearchers(listTestFiles('search'), firstSeed);
const names = positionals.length > 0 ? positionals : Object.keys(searchers);
const rows = names.map((name) => ({ name, ...requireSearcher(name), attempts: 0, findings: 0 }));
const secondsAShare = (60 * Number(values.minutes)) / rows.reduce((sum, it) => sum + it.share, 0);
if (!rows.every(({ share }) => share * secondsAShare > SECONDS_MIN)) {
  throw new Error(`Cannot search for "${values.minutes}" minutes: each searcher needs 10 seconds`);
}
const folder = `.gantry/search/${runName(firstSeed)}`;
const say = reportTo(join(root, folder, 'findings.md'));
let attemptCount = 0;

type Row = (typeof rows)[number];

say(`SEED=${firstSeed}, ${values.minutes} minutes; the logs are in ${folder}`);
if (rows.some(({ isAlone }) => isAlone)) await install();
for (const row of rows) await search(row);
const columns = {
  searcher: ({ name }: Row) => name,
  minutes: ({ share }: Row) => ((share * secondsAShare) / 60).toFixed(1),
  attempts: ({ attempts }: Row) => attempts,
  findings: ({ findings }: Row) => findings,
};
say(`\n${markdownTable(columns, rows)}\n\nThe findings are also in ${folder}/findings.md`);
process.exitCode = rows.some(({ findings }) => findings > 0) ? 1 : 0;

function requireSearcher(name: string): Searcher {
  const found = searchers[name];
  if (found !== undefined) return found;
  const known = Object.keys(searchers).join(' ');
  throw new Error(`Cannot find the searcher "${name}": there are ${known}`);
}

async function install(): Promise<void> {
  const log = join(root, folder, 'install.log');
  if ((await runShell('make install-release', log)) === 'passed') return;
  throw new Error(`Cannot install the tools of the tests: see ${log}`);
}

async function search(row: Row): Promise<void> {
  say(`\n── ${row.name}`);
  const endMs = performance.now() + 1000 * row.share * secondsAShare;
  const secondsLeft = (): number => Math.round((endMs - performance.now()) / 1000);
  const work = async (): Promise<void> => {
    while (secondsLeft() >= SECONDS_MIN && row.findings < FINDINGS_MAX) {
      await attempt(row, Math.min(secondsLeft(), row.secondsMax ?? Infinity));
    }
  };
  await Promise.all(Array.from({ length: row.isAlone ? 1 : availableParallelism() }, work));
  // A test that was stopped leaves its Kubernetes.
  if (row.isAlone) await endAbandonedClusters();
}

async function attempt(row: Row, seconds: number): Promise<void> {
  const seed = firstSeed + SEEDS_APART * attemptCount++;
  const command = row.command({ seed, turn: firstSeed + row.attempts++, seconds });
  const log = `${folder}/${row.name}-${seed}.log`;
  const timeoutMs = 1000 * (seconds + (row.keepsTime ? LATE_SECONDS : 0));
  const ending = await runShell(command, join(root, log), timeoutMs);
  if (ending === 'passed' || (ending === 'out of time' && !row.keepsTime)) return;
  const output = readFileSync(join(root, log), 'utf8');
  for (const { problem, replay } of findingsIn(output, command, row)) {
    row.findings++;
    say(`\n${problem}\n  log: ${log}\n  replay: ${replay}`);
  }
}
