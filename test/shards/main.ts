/**
 * `make test-long`: runs the shards of `shards.ts`, or those that are named, and prints their table.
 * What has passed on this commit with this seed does not run again. The seed follows from the commit,
 * so that a second run cannot hide a failure behind another seed; SEED chooses another.
 *
 *     main.ts [--table] [shard…]
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../tools/tree.ts';
import { type Columns, markdownTable } from '../report.ts';
import { addResult, progressOf, readResults } from './results.ts';
import type { Order } from './run-files.ts';
import { listShards, type Shard } from './shards.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { table: { type: 'boolean', default: false } },
});
const commit = describeCommit();
const resultsFile = join(root, '.gantry/long', `${commit}.jsonl`);
const seed = Number(process.env['SEED'] || Number.parseInt(commit.slice(0, 7), 16));
const all = listShards();
const chosen = positionals.length > 0 ? positionals.flatMap(requireShards) : all;
const made = new Set<string>();

if (!values.table) for (const shard of chosen) run(shard);
printTable();
process.exitCode = chosen.every((shard) => progress(shard).open.length === 0) ? 0 : 1;

/** Changes that are not committed make it another commit. */
function describeCommit(): string {
  const git = (...words: string[]) => execFileSync('git', words, { cwd: root, maxBuffer: 1 << 30 });
  const [head, changes] = [git('rev-parse', '--short=10', 'HEAD'), git('diff', 'HEAD')];
  const hash = createHash('sha256').update(changes).digest('hex').slice(0, 6);
  return head.toString().trim() + (changes.length > 0 ? `-changed-${hash}` : '');
}

/** `lives` stands for all parts of that row, `lives-2` for one. */
function requireShards(name: string): Shard[] {
  const found = all.filter((shard) => shard.name === name || shard.row === name);
  if (found.length > 0) return found;
  throw new Error(
    `Cannot find the shard "${name}": there are ${all.map((it) => it.name).join(' ')}`,
  );
}

function progress(shard: Shard) {
  const results = readResults(resultsFile).filter((result) => result.seed === seed);
  return progressOf(shard, results);
}

function run(shard: Shard): void {
  const { open } = progress(shard);
  if (open.length === 0) return;
  console.log(`\n── ${shard.name}: ${open.length} of ${shard.items.length} to run, SEED=${seed}`);
  for (const target of shard.needs) {
    if (!made.has(target) && !execute(['make', target]).isPassed) return;
    made.add(target);
  }
  const env = { GANTRY_FORM: 'search', GANTRY_PART: shard.part, SEED: String(seed) };
  const facts = { commit, seed, shard: shard.name };
  const startMs = performance.now();
  if (shard.hasCommands) {
    for (const item of open) {
      addResult(resultsFile, { ...facts, item, ...execute(item.split(' '), env) });
    }
  } else {
    const order: Order = { ...facts, resultsFile, files: open };
    execute(
      [process.execPath, join(import.meta.dirname, 'run-files.ts'), JSON.stringify(order)],
      env,
    );
  }
  const isPassed = progress(shard).open.length === 0;
  addResult(resultsFile, { ...facts, isPassed, seconds: secondsSince(startMs) });
}

function execute([program = '', ...words]: readonly string[], more: NodeJS.ProcessEnv = {}) {
  const startMs = performance.now();
  const env = { ...process.env, ...more };
  const { status } = spawnSync(program, words, { cwd: root, env, stdio: 'inherit' });
  return { isPassed: status === 0, seconds: secondsSince(startMs) };
}

function secondsSince(startMs: number): number {
  return Math.round((performance.now() - startMs) / 1000);
}

function printTable(): void {
  const rows = all.map((shard) => ({ ...shard, ...progress(shard) }));
  const columns: Columns<(typeof rows)[number]> = {
    shard: ({ name }) => name,
    passed: ({ items, open }) => `${items.length - open.length} of ${items.length}`,
    'failures so far': ({ failures }) => failures,
    'estimated minutes': ({ minutes }) => minutes,
    minutes: ({ seconds }) => (seconds > 0 ? (seconds / 60).toFixed(1) : ''),
    outcome: ({ outcome }) => outcome,
  };
  console.log(`\nCommit ${commit}, SEED=${seed}; see ${resultsFile}\n`);
  console.log(markdownTable(columns, rows));
  for (const { name, failed } of rows) {
    for (const item of failed) console.log(`${name}: ${item} has failed`);
  }
}
