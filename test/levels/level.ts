/**
 * The same tests run at four levels, chosen by GANTRY_LEVEL. Each level has the files of those before it.
 *
 * - `quick`, the default, is for work on the code: `make test`.
 * - `gate` is what a change must pass: `make check`.
 * - `release` is what a release must pass, with all fixed rows: `make test-release`.
 * - `search` has many seeds, repeats and long durations: `make search`.
 */
export const levels = ['quick', 'gate', 'release', 'search'] as const;

export type Level = (typeof levels)[number];

/** One value for each level. A level without a value has that of the level before it. */
export interface ByLevel<T> {
  readonly quick: T;
  readonly gate: T;
  readonly release?: T;
  readonly search?: T;
}

export function levelOf(env: NodeJS.ProcessEnv): Level {
  const wanted = env['GANTRY_LEVEL'] ?? 'quick';
  const found = levels.find((one) => one === wanted);
  if (found !== undefined) return found;
  throw new Error(`Cannot run the tests: GANTRY_LEVEL is "${wanted}", not ${levels.join(', ')}`);
}

export const level: Level = levelOf(process.env);
export const isAtLeast = (lowest: Level): boolean =>
  levels.indexOf(level) >= levels.indexOf(lowest);
export const isSearch: boolean = level === 'search';

export function byLevel<T>(values: ByLevel<T>, at: Level = level): T {
  const { quick, gate, release = gate, search = release } = values;
  return { quick, gate, release, search }[at];
}

/** How often a property runs, if the gate runs it `gate` times. */
export const runsOf = (gate: number): number =>
  byLevel({ quick: Math.ceil(gate / 4), gate, search: 10 * gate });

/** The seed of properties, and the first seed of simulations. `SEED=n` chooses another. */
export const firstSeed: number = Number(process.env['SEED'] ?? 1);
