/**
 * Changes and prints a configuration while the process runs, for UPDATE_BROKER_CONFIG,
 * GET_BROKER_CONFIG and similar requests. Either all changes are made or none.
 */
import { ConfigError, PROBLEMS_MAX, type Problem } from './config-error.ts';
import type { ConfigOf, Option, Options } from './options.ts';
import { readSetting, type SettingReading } from './read-setting.ts';
import { type Note, Remarks } from './remarks.ts';
import type { Schema } from './schema.ts';
import { shownProblem, shownValue } from './shown-values.ts';

export interface Updated {
  readonly changed: readonly string[];
  readonly notes: readonly Note[];
}

/**
 * Changes `config` in place, so that all its users see the changes. Throws a `ConfigError` if a
 * value is wrong, a key is unknown, or a changed option is only read at start. A value equal to the
 * current one is not a change, so a whole configuration may be sent back with one line altered.
 */
export function updateConfig<T extends Options>(
  schema: Schema<T>,
  config: ConfigOf<T>,
  changes: Iterable<readonly [string, string]>,
): Updated {
  const problems: Problem[] = [];
  const remarks = new Remarks();
  const next = new Map<string, unknown>();
  for (const [key, raw] of changes) {
    if (problems.length >= PROBLEMS_MAX) break;
    const reading = readSetting(schema, key, raw.trim());
    const message =
      reading.kind === 'wrong' ? reading.message : whyFixed(schema, config, key, reading);
    if (message !== undefined) problems.push({ place: key, message });
    if (reading.kind !== 'wrong') remarks.add(key, reading);
    if (reading.kind === 'value') next.set(key, reading.value);
  }
  const whole = { ...config, ...Object.fromEntries(next) };
  const wrong = (schema.check?.(whole) ?? []).map((one) =>
    shownProblem(one, schema.options, whole),
  );
  problems.push(...wrong.map((message) => ({ place: 'configuration', message })));
  if (problems.length > 0) throw new ConfigError(schema.role, problems);
  const changed = [...next.keys()].filter((key) => {
    const option = schema.options[key];
    return option !== undefined && !isCurrent(key, option, next.get(key), config[key]);
  });
  Object.assign(config, Object.fromEntries(changed.map((key) => [key, next.get(key)])));
  return { changed, notes: remarks.notes() };
}

/** Returns why an option cannot change to this value; undefined if it can, or already has it. */
function whyFixed<T extends Options>(
  { options }: Schema<T>,
  config: ConfigOf<T>,
  key: string,
  reading: SettingReading,
): string | undefined {
  const option = options[key];
  if (reading.kind !== 'value' || option === undefined || option.live) return undefined;
  // A secret is printed as empty, so an empty value is not a change.
  if (option.type === 'secret' && reading.value !== '' && reading.value !== config[key]) {
    return `${key} is read at start only: change it in the file, and restart`;
  }
  if (isCurrent(key, option, reading.value, config[key])) return undefined;
  const shown = shownValue(key, option.print(config[key]), option);
  return `${key} is read at start only: it stays "${shown}" until a restart`;
}

/** Whether `value` equals the current value, or its masked form. Neither counts as a change. */
function isCurrent(
  key: string,
  option: Option<unknown>,
  value: unknown,
  current: unknown,
): boolean {
  const now = option.print(current);
  return [now, shownValue(key, now, option)].includes(option.print(value));
}

/**
 * Prints every setting: the options, and RocketMQ's keys whose default matches our behaviour.
 * `formatAnswer` turns the result into the body of an answer, `formatProperties` into a file.
 */
export function printConfig<T extends Options>(
  { options, elsewhere }: Schema<T>,
  config: ConfigOf<T>,
): Map<string, string> {
  const missing = { ...elsewhere.refused, ...elsewhere.unsupported };
  const defaults = Object.entries(missing).flatMap(([key, { fallback }]) => {
    return fallback === undefined ? [] : [[key, fallback] as const];
  });
  const values = Object.entries(options).map(([name, option]) => {
    return [name, shownValue(name, option.print(config[name]), option)] as const;
  });
  return new Map([...defaults, ...values]);
}
