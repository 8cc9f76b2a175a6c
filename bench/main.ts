/**
 * Compares Gantry with the Java broker under the same load, in alternating runs, and prints a table
 * of ratios with their spread. `npm run bench -- --help` lists the options.
 */
import { execFileSync } from 'node:child_process';
import { cpus, totalmem } from 'node:os';
import { parseArgs } from 'node:util';
import { Scratch } from '../test/processes/scratch.ts';
import type { Figures } from './figures.ts';
import { buildLoad } from './load.ts';
import { type PartName, partNames, parts } from './parts.ts';
import { report } from './report.ts';
import { type Part, type Size, sessions, sizes } from './run.ts';
import { runSession } from './session.ts';
import { onlySends, type SideName, sideNames } from './sides.ts';

const longNames = partNames.filter((name) => isLong(parts[name]));
const HELP = `usage: npm run bench -- [options]

  --size full|smoke    full by default; smoke shows that everything runs and totals agree
  --only a,b           parts: ${partNames.join(', ')}
                       those that take minutes run only when they are named: ${longNames.join(', ')}
  --minutes n          of the long run, ${sizes.full.minutes} by default
  --pause n            seconds before each part, ${sizes.full.pauseSeconds} by default; with 0 free memory is not touched
  --sides a,b          the first is compared with each other: ${sideNames.join(', ')}
  --repeats n          runs of each side, in alternation

Whether a change made anything slower, with another checkout that \`npm run build\` was run in:
  GANTRY_BEFORE=/tmp/before npm run bench -- --sides gantry,before --repeats 5

What the Runtime seam costs on the send path, with the prototype as the floor:
  npm run bench -- --sides gantry,prototype,prototype-runtime --only send,open`;

type Session = keyof typeof sessions;

/** Parses a list from the command line; every item must be one of `known`. */
function listOf<T extends string>(
  text: string | undefined,
  known: readonly T[],
  fallback: readonly T[],
): T[] {
  const names = text?.split(',') ?? fallback;
  return names.map((name) => {
    const found = known.find((item) => item === name);
    if (found !== undefined) return found;
    console.error(`bench: "${name}" is none of ${known.join(', ')}`);
    return process.exit(2);
  });
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      size: { type: 'string', default: 'full' },
      only: { type: 'string' },
      sides: { type: 'string' },
      repeats: { type: 'string' },
      minutes: { type: 'string' },
      pause: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return console.log(HELP);
  const [sizeName = 'full'] = listOf(values.size, ['full', 'smoke'] as const, []);
  const minutes = Number(values.minutes ?? sizes[sizeName].minutes);
  const pauseSeconds = Number(values.pause ?? sizes[sizeName].pauseSeconds);
  const size: Size = { ...sizes[sizeName], minutes, pauseSeconds };
  const sides = listOf(values.sides, sideNames, ['gantry', 'java']);
  const chosen = listOf(
    values.only,
    partNames,
    partNames.filter((name) => !longNames.includes(name)),
  );
  const repeats = Number(values.repeats ?? size.repeats);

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

function isLong(part: Part): boolean {
  return part.isLong === true;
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
