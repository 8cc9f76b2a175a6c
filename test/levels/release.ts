/**
 * `make test-release`: runs all steps, or those that are named, and prints their table. What has passed
 * on this commit does not run again. Steps with other programs run one after another, because their
 * time limits do not hold beside each other.
 *
 *     release.ts [--table] [step…]
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../tools/tree.ts';
import { type Columns, markdownTable } from '../report.ts';
import { describeCommit } from './commit.ts';
import { addResult, progressOf, readResults } from './results.ts';
import { runShell } from './shell.ts';
import { IN_BACKGROUND, listSteps, type Step } from './steps.ts';
import { listTestFiles } from './test-files.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { table: { type: 'boolean', default: false } },
});
const ALL = 'in all';
const commit = describeCommit();
const folder = `.gantry/release/${commit}`;
const resultsFile = join(root, folder, 'results.jsonl');
const steps = listSteps(listTestFiles('release'));
const chosen = positionals.length > 0 ? positionals.map(requireStep) : steps;
const isOpen = (step: Step): boolean => progress(step).open.length > 0;

process.env['GANTRY_LEVEL'] = 'release';
process.env['SEED'] = '1';
delete process.env['SEEDS'];
if (!values.table && chosen.some(isOpen)) await timed(ALL, runAll);
printTable();
process.exitCode = chosen.some(isOpen) ? 1 : 0;

function requireStep(name: string): Step {
  const found = steps.find((step) => step.name === name);
  if (found !== undefined) return found;
  const names = steps.map((step) => step.name).join(' ');
  throw new Error(`Cannot find the step "${name}": there are ${names}`);
}

function progress(step: Pick<Step, 'name' | 'items'>) {
  return progressOf(step, readResults(resultsFile));
}

async function runAll(): Promise<void> {
  console.log(`── installing tools; the logs are in ${folder}`);
  const installed = await runShell('make --keep-going install-release', logOf('install'));
  if (installed !== 'passed') console.log('── a tool is missing, so some tests will fail');
  const lanes = Map.groupBy(chosen.filter(isOpen), ({ name }) => name === IN_BACKGROUND);
  await Promise.all(
    lanes.values().map(async (lane) => {
      for (const step of lane) await run(step);
    }),
  );
}

async function run(step: Step): Promise<void> {
  const { name, items } = step;
  requireCommit();
  console.log(`── ${name}: ${progress(step).open.length} of ${items.length} to run`);
  await timed(name, () => (step.hasCommands ? runCommands(step) : runFiles(step)));
  const { outcome, failed } = progress(step);
  console.log([`── ${name}: ${outcome}`, ...failed].join('\n   '));
}

function requireCommit(): void {
  const found = describeCommit();
  if (found !== commit) throw new Error(`Cannot go on: the sources are ${found}, not ${commit}`);
}

async function runCommands(step: Step): Promise<void> {
  for (const item of progress(step).open) {
    const startMs = performance.now();
    const isPassed = (await runShell(item, logOf(step.name))) === 'passed';
    requireCommit();
    addResult(resultsFile, { step: step.name, item, isPassed, seconds: secondsSince(startMs) });
  }
}

async function runFiles({ name }: Step): Promise<void> {
  const command = `node test/levels/run-files.ts ${name} ${folder}/results.jsonl ${commit}`;
  await runShell(
    name === IN_BACKGROUND ? `test/levels/when-idle ${command}` : command,
    logOf(name),
  );
}

/** The time of an interrupted run counts too. */
async function timed(step: string, work: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  const save = (): void => addResult(resultsFile, { step, seconds: secondsSince(startMs) });
  process.once('exit', save);
  await work();
  process.off('exit', save);
  save();
}

function logOf(name: string): string {
  return join(root, folder, `${name}.log`);
}

function secondsSince(startMs: number): number {
  return Math.round((performance.now() - startMs) / 1000);
}

function printTable(): void {
  const rows = steps.map((step) => ({ ...step, ...progress(step) }));
  const minutesOf = (seconds: number): string => (seconds / 60).toFixed(1);
  const columns: Columns<(typeof rows)[number]> = {
    step: ({ name }) => name,
    passed: ({ items, open }) => `${items.length - open.length} of ${items.length}`,
    'failures so far': ({ failures }) => failures,
    minutes: ({ seconds }) => minutesOf(seconds),
    outcome: ({ outcome }) => outcome,
  };
  console.log(`\n${markdownTable(columns, rows)}\n`);
  for (const { name, failed } of rows) {
    for (const item of failed) console.log(`${item} has failed: see ${folder}/${name}.log`);
  }
  const minutes = minutesOf(progress({ name: ALL, items: [] }).seconds);
  const verdict = steps.some(isOpen) ? 'has not passed' : 'has passed';
  console.log(`Commit ${commit} ${verdict} the release level; ${minutes} minutes in all`);
}
