/**
 * Compares Gantry with other brokers under the same load, in alternating runs, and prints a table
 * of ratios with their spread. `npm run bench -- --help` lists the options.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Saved } from './chart/chart.ts';
import { buildLoad } from './load.ts';
import { HELP, type Options, parseOptions } from './options.ts';
import { planSessions } from './plan.ts';
import { report } from './report.ts';
import { sessions } from './run.ts';
import { type Outcome, runSession } from './session.ts';
import { sides } from './sides/sides.ts';

const INSTALL = fileURLToPath(new URL('./install', import.meta.url));

async function main(): Promise<void> {
  const options = optionsOrExit();
  if (options === 'help') return console.log(HELP);
  // Frozen processes do not see the signal. They are killed when this process exits.
  for (const signal of ['SIGINT', 'SIGHUP']) process.once(signal, () => process.exit(130));
  const plans = planSessions(options);
  const families = new Set(plans.flatMap((plan) => plan.sides.map((side) => sides[side].family)));
  if (plans.some(({ session }) => 'security' in sessions[session])) {
    execFileSync(INSTALL, ['openssl'], { stdio: 'inherit' });
  }
  execFileSync(INSTALL, [...families], { stdio: 'inherit' });
  buildLoad();
  const machine = describeMachine();
  console.log(machine);

  const results = new Map(options.sides.map((side) => [side, []]));
  const outcome: Outcome = { results, problems: [], doubts: [] };
  for (const plan of plans) {
    console.log(`session ${plan.session}: ${plan.sides.join(', ')}`);
    const startedMs = performance.now();
    await runSession(plan, outcome);
    console.log(`  ${Math.round((performance.now() - startedMs) / 1000)} s in all`);
    if (options.savePath !== undefined) save(options.savePath, machine, outcome);
  }

  console.log(`\n${report(results)}\n`);
  console.log('median (min–max) of the runs; ratios run by run; nothing is pinned to a core');
  for (const text of outcome.doubts) console.log(`doubtful: ${text}`);
  for (const text of outcome.problems) console.error(`bench: ${text}`);
  if (outcome.problems.length > 0) process.exitCode = 1;
  else console.log('totals agree: sent = answered, accepted = stored');
}

function optionsOrExit(): Options | 'help' {
  try {
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    console.error(`bench: ${(error as Error).message}; --help lists the options`);
    return process.exit(2);
  }
}

function save(path: string, machine: string, { results, problems, doubts }: Outcome): void {
  const saved: Saved = { machine, problems, doubts, runs: Object.fromEntries(results) };
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(saved, undefined, 2)}\n`);
}

function describeMachine(): string {
  const [{ model } = { model: 'unknown' }] = cpus();
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD']).toString().trim();
  const memoryGiB = Math.round(totalmem() / 2 ** 30);
  return `${cpus().length} × ${model}, ${memoryGiB} GiB, Node ${process.version}, commit ${commit}`;
}

await main();
