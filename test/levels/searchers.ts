/** The ways to search, one row each. A searcher makes commands, and reads the findings in their output. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../../tools/tree.ts';
import { targets } from '../fuzz/targets.ts';
import { Prng } from '../simulation/mod.ts';
import { outside } from './projects.ts';
import type { TestFile } from './test-files.ts';

export interface Finding {
  readonly problem: string;
  readonly replay: string;
}

export interface Attempt {
  /** No other attempt has this seed, or one of the next `SEEDS_APART`. */
  readonly seed: number;
  /** Counts the attempts of the searcher, from a random start. */
  readonly turn: number;
  readonly seconds: number;
}

export interface Searcher {
  /** Its weight in the time budget. */
  readonly share: number;
  /** It has real servers with time limits, so only one attempt runs at a time. */
  readonly isAlone?: true;
  /** Of one attempt; by default the whole share. */
  readonly secondsMax?: number;
  /** The command ends by itself after `seconds`, a little late. Others are stopped. */
  readonly keepsTime?: true;
  readonly command: (attempt: Attempt) => string;
  /** The lines of the output that tell what is wrong. */
  readonly problem: RegExp;
  /** By default the command itself. */
  readonly replay?: (match: RegExpExecArray) => string;
}

export const SEEDS_APART = 100_000;

const DRAWS = /from '(?:fast-check|[./\w]*\/(?:level|seeds|seeded|length)\.ts)'/;
const IMPORTED = /^(?:import|\}).* from '(\.[^']+\.ts)';$/gm;
const FAILED_TEST = /^ FAIL .*\n.*/gm;

export function listSearchers(files: readonly TestFile[], seed: number) {
  const drawing = files.filter(({ path }) => differsInSearch(join(root, path)));
  const order = new Prng(seed);
  const shuffled = drawing
    .map((file) => ({ ...file, rank: order.below(2 ** 30) }))
    .toSorted((left, right) => left.rank - right.rank);
  const testsOf = (isOutside: boolean) => {
    const own = shuffled.filter(({ project }) => Object.hasOwn(outside, project) === isOutside);
    return ({ seed: first, turn }: Attempt): string =>
      `GANTRY_LEVEL=search SEED=${first} npx vitest run --bail 1 ${pick(own, turn).path}`;
  };
  return {
    lives: {
      share: 8,
      secondsMax: 600,
      keepsTime: true,
      command: ({ seed: first, turn, seconds }) =>
        `npm run -s lives -- ${pick(KINDS_OF_LIVES, turn)}--seeds ${first}-${first + SEEDS_APART - 1} --seconds ${seconds} --brief`,
      problem: /^(--.*?--seeds \d+): .*/gm,
      replay: ([, options]) => `make lives ARGS='${options} --log'`,
    },
    'cluster-lives': {
      share: 8,
      secondsMax: 600,
      keepsTime: true,
      command: ({ seed: first, seconds }) =>
        `npm run -s cluster-lives -- --seeds ${first}-${first + SEEDS_APART - 1} --seconds ${seconds}`,
      problem: /^(--seeds \d+): .*/gm,
      replay: ([, options]) => `make cluster-lives ARGS='${options} --log'`,
    },
    fuzz: {
      share: 3,
      secondsMax: 120,
      keepsTime: true,
      command: ({ seed: own, turn, seconds }) =>
        `SEED=${own} npm run -s fuzz -- --seconds ${seconds} --out .gantry/fuzz/${own} ${pick(Object.keys(targets), turn)}`,
      problem: /^(\S+\.input): .*/gm,
      replay: ([, file]) => `make fuzz ARGS='--again ${file}'`,
    },
    properties: { share: 3, secondsMax: 180, command: testsOf(false), problem: FAILED_TEST },
    campaigns: { share: 3, isAlone: true, command: testsOf(true), problem: FAILED_TEST },
    soak: {
      share: 3,
      isAlone: true,
      keepsTime: true,
      command: ({ seed: own, seconds }) =>
        `SEED=${own} npm run -s soak -- --minutes ${(seconds / 60).toFixed(1)}`,
      problem: /^.*: FAILED$/gm,
    },
  } satisfies Record<string, Searcher>;
}

const KINDS_OF_LIVES = ['', '--sites '];

/** A command that has failed is a finding, also if its output names no problem. */
export function findingsIn(output: string, command: string, searcher: Searcher): Finding[] {
  const found = Array.from(output.matchAll(searcher.problem), (match) => ({
    problem: match[0].trim(),
    replay: searcher.replay?.(match) ?? command,
  }));
  if (found.length > 0) return found;
  return [{ problem: output.trimEnd().split('\n').slice(-3).join('\n'), replay: command }];
}

/** Whether a test file draws from the seed or the level, or has a helper that does more in a search. */
function differsInSearch(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  const asksForSearch = ([, helper = '']: RegExpExecArray): boolean =>
    /\bisSearch\b/.test(readFileSync(join(dirname(file), helper), 'utf8'));
  return DRAWS.test(text) || text.matchAll(IMPORTED).some(asksForSearch);
}

function pick<T>(all: readonly T[], turn: number): T {
  return all[turn % all.length] as T;
}
