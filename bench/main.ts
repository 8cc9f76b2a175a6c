/**
 * Compares Gantry with the Java broker under the same load, in alternating runs, and prints a table
 * of ratios with their spread. `npm run bench -- --help` lists the options.
 */
import { execFileSync } from 'node:child_process';
import { cpus, totalmem } from 'node:os';
import { Scratch } from '../test/processes/scratch.ts';
import type { Figures } from './figures.ts';
import { buildLoad } from './load.ts';
import { HELP, type Options, parseOptions } from './options.ts';
import { type PartName, parts } from './parts.ts';
import { report } from './report.ts';
import { type Size, sessions } from './run.ts';
import { runSession } from './session.ts';
import { onlySends, type SideName } from './sides.ts';

type Session = keyof typeof sessions;

async function main(): Promise<void> {
  const options = optionsOrExit();
  if (options === 'help') return console.log(HELP);
  const { size, sides, chosen } = options;
  const { repeats } = size;

  buildLoad();
  console.log(machine());
  const results = new Map<SideName, Figures[]>(sides.map((side) => [side, []]));
  const disagreements: string[] = [];
  for (let repeat = 1; repeat <= repeats; repeat++) {
    for (const side of sides) {
      console.log(`run ${repeat} of ${repeats}: ${side}`);
      const result = await measure(side, chosen, size);
      results.get(side)?.push(result.figures);
      disagreements.push(...result.disagreements);
    }
  }

  console.log(`\n${report(results)}\n`);
  console.log('median (min–max) of the runs; ratios run by run; nothing is pinned to a core');
  for (const text of disagreements) console.error(`bench: ${text}`);
  if (disagreements.length === 0) console.log('totals agree: sent = answered, accepted = stored');
  process.exitCode = disagreements.length === 0 ? 0 : 1;
}

function optionsOrExit(): Options | 'help' {
  try {
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    console.error(`bench: ${(error as Error).message}; --help lists the options`);
    return process.exit(2);
  }
}

/** Makes one run of a side: its sessions one after another. */
async function measure(side: SideName, chosen: readonly PartName[], size: Size) {
  using scratch = new Scratch();
  const figures: Figures = {};
  const disagreements: string[] = [];
  for (const session of Object.keys(sessions) as Session[]) {
    const here = chosen.filter((part) => runsIn(part, session, side));
    if (here.length === 0) continue;
    const plan = { session, side, parts: here, size, folder: scratch.path };
    // If a session fails, the figures measured before are still shown.
    const result = await runSession(plan).catch((error: unknown) => ({
      figures: {},
      disagreements: [`${side}, ${session}: ${String(error)}`],
    }));
    Object.assign(figures, result.figures);
    disagreements.push(...result.disagreements);
  }
  return { figures, disagreements };
}

const runsIn = (part: PartName, session: Session, side: SideName): boolean =>
  parts[part].session === session && !(onlySends(side) && parts[part].whole);

function machine(): string {
  const [{ model } = { model: 'unknown' }] = cpus();
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD']).toString().trim();
  const memoryGiB = Math.round(totalmem() / 2 ** 30);
  return `${cpus().length} × ${model}, ${memoryGiB} GiB, Node ${process.version}, commit ${commit}`;
}

await main();
