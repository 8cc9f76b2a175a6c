/**
 * The same tests run at four levels, chosen by GANTRY_FORM. Each level has the files of those before it.
 *
 * - `quick`, the default, is for work on the code: `make test`.
 * - `gate` is what a change must pass: `make check`.
 * - `release` is what a release must pass, with all fixed rows: `make test-release`.
 * - `search` has many seeds, repeats and long durations: `make search`.
 */
export const forms = ['quick', 'gate', 'release', 'search'] as const;

export type Form = (typeof forms)[number];

/** One value for each level. A level without a value has that of the level before it. */
export interface ByForm<T> {
  readonly quick: T;
  readonly gate: T;
  readonly release?: T;
  readonly search?: T;
}

export function formOf(env: NodeJS.ProcessEnv): Form {
  const wanted = env['GANTRY_FORM'] ?? 'quick';
  const found = forms.find((one) => one === wanted);
  if (found !== undefined) return found;
  throw new Error(`Cannot run the tests: GANTRY_FORM is "${wanted}", not ${forms.join(', ')}`);
}

export const form: Form = formOf(process.env);
export const isAtLeast = (level: Form): boolean => forms.indexOf(form) >= forms.indexOf(level);
export const isSearch: boolean = form === 'search';

export function byForm<T>(values: ByForm<T>, level: Form = form): T {
  const { quick, gate, release = gate, search = release } = values;
  return { quick, gate, release, search }[level];
}

/** How often a property runs, if the gate runs it `gate` times. */
export const runsOf = (gate: number): number =>
  byForm({ quick: Math.ceil(gate / 4), gate, search: 10 * gate });

/** The seed of properties, and the first seed of simulations. `SEED=n` chooses another. */
export const firstSeed: number = Number(process.env['SEED'] ?? 1);
