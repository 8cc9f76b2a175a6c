/**
 * The same tests run in three forms, chosen by GANTRY_FORM:
 *
 * - `quick`, the default, is for work on the code: `make test`.
 * - `gate` is what a change must pass: `make check`.
 * - `long` searches for hours, with other seeds for each commit: `make test-long`.
 */
const forms = ['quick', 'gate', 'long'] as const;

export type Form = (typeof forms)[number];

/** One value for each form. */
export type ByForm<T> = Readonly<Record<Form, T>>;

export function formOf(env: NodeJS.ProcessEnv): Form {
  if (env['GANTRY_CAMPAIGN'] === 'long' || env['GANTRY_COMPARE'] === 'long') return 'long';
  const wanted = env['GANTRY_FORM'] ?? 'quick';
  const found = forms.find((one) => one === wanted);
  if (found !== undefined) return found;
  throw new Error(`Cannot run the tests: GANTRY_FORM is "${wanted}", not ${forms.join(', ')}`);
}

export const form: Form = formOf(process.env);
export const isLong: boolean = form === 'long';

export const byForm = <T>(values: ByForm<T>): T => values[form];

/** How often a property runs, if the gate runs it `gate` times. */
export const runsOf = (gate: number): number =>
  byForm({ quick: Math.ceil(gate / 4), gate, long: 10 * gate });

/**
 * Some files take longer than a shard of the long form may. They run several times, with
 * GANTRY_PART=1/8 and so on, and each run takes only its part of their seeds or rows.
 */
export function ownPart<T>(all: readonly T[], part = process.env['GANTRY_PART'] ?? '1/1'): T[] {
  const [number = 0, count = 0] = part.split('/').map(Number);
  if (!(number >= 1 && number <= count)) {
    throw new Error(`Cannot run the tests: GANTRY_PART is "${part}", expected a part such as 1/8`);
  }
  const end = (parts: number): number => Math.ceil((all.length * parts) / count);
  return all.slice(end(number - 1), end(number));
}

/** The seed of properties, and the first seed of simulations. `SEED=n` chooses another. */
export const firstSeed: number = Number(process.env['SEED'] ?? 1);
