/** The command line of the benchmark. */
import { parseArgs } from 'node:util';
import { type PartName, partNames, parts } from './parts/parts.ts';
import { ALL_BROKERS, type Part, ROCKETMQ, type Size, sizes } from './run.ts';
import { type SideName, sideNames } from './sides/sides.ts';

const namesOf = (tier: Part['tier']): PartName[] =>
  partNames.filter((name) => parts[name].tier === tier);

export const HELP: string = `usage: npm run bench -- [options]

  --size full|smoke    full by default; smoke shows that everything runs and totals agree
  --only a,b           parts; by default: ${namesOf('main').join(', ')}
  --all                also: ${namesOf('more').join(', ')}
                       only when they are named: ${namesOf('long').join(', ')}
  --seconds n          of each load, ${sizes.full.seconds} by default
  --warm n             ends each warm-up after n seconds, even if the rate is not flat
  --save path          writes all figures as JSON, from which test/bench/chart/main.ts draws a chart
  --minutes n          of the long run, ${sizes.full.minutes} by default
  --backlog n          GiB that the part backlog reads from disk, at least ${sizes.smoke.backlogGiB}; ${sizes.full.backlogGiB} by default
  --pause n            seconds before each part, ${sizes.full.pauseSeconds} by default; with 0 free memory is not touched
  --sides a,b          the first is compared with each other: ${sideNames.join(', ')}
                       gantry,java,kafka,nats by default; each is installed when it is first needed
  --repeats n          runs of each side, in alternation, ${sizes.full.repeats} by default

The defaults are those of the full size.

Whether a change made anything slower, with another checkout that \`npm run build\` was run in:
  GANTRY_BEFORE=/tmp/before npm run bench -- --sides gantry,before --repeats 5

What the Runtime seam costs on the send path, with the prototype as the floor:
  npm run bench -- --sides gantry,prototype,prototype-runtime --only send,open`;

export interface Options {
  readonly size: Size;
  readonly sides: readonly SideName[];
  readonly chosen: readonly PartName[];
  /** A smoke run without named parts. */
  readonly isQuick: boolean;
  readonly savePath: string | undefined;
}

/** Throws an error that says which option is wrong. */
export function parseOptions(args: readonly string[]): Options | 'help' {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      size: text,
      only: text,
      sides: text,
      repeats: text,
      minutes: text,
      backlog: text,
      pause: text,
      seconds: text,
      warm: text,
      save: text,
      all: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) return 'help';
  const [name = 'full'] = listOf(values.size, ['full', 'smoke'] as const) ?? [];
  const size = sizes[name];
  const unnamed = [...namesOf('main'), ...(values.all || size.brief ? namesOf('more') : [])];
  return {
    size: sizeOf(size, values),
    sides: listOf(values.sides, sideNames) ?? (size.brief ? ROCKETMQ : ALL_BROKERS),
    chosen: listOf(values.only, partNames) ?? unnamed,
    isQuick: size.brief && values.only === undefined,
    savePath: values.save,
  };
}

type SizeOption = 'repeats' | 'minutes' | 'backlog' | 'pause' | 'seconds' | 'warm';

function sizeOf(size: Size, values: Partial<Record<SizeOption, string>>): Size {
  return {
    ...size,
    repeats: countOf('repeats', values.repeats, 1) ?? size.repeats,
    minutes: countOf('minutes', values.minutes, 0) ?? size.minutes,
    backlogGiB: countOf('backlog', values.backlog, sizes.smoke.backlogGiB) ?? size.backlogGiB,
    pauseSeconds: secondsOf('pause', values.pause) ?? size.pauseSeconds,
    seconds: secondsOf('seconds', values.seconds) ?? size.seconds,
    warmSecondsMax: secondsOf('warm', values.warm) ?? size.warmSecondsMax,
  };
}

/** Every item of the list must be one of `known`. */
function listOf<T extends string>(text: string | undefined, known: readonly T[]): T[] | undefined {
  return text?.split(',').map((name) => {
    const found = known.find((item) => item === name);
    if (found === undefined) throw new Error(`"${name}" is none of ${known.join(', ')}`);
    return found;
  });
}

function countOf(option: string, text: string | undefined, least: number): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) >= least) return Number(text);
  throw new Error(`--${option} must be a whole number from ${least} up, not "${text}"`);
}

function secondsOf(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^\d*\.?\d+$/.test(text)) return Number(text);
  throw new Error(`--${option} must be a number of seconds, not "${text}"`);
}
