/**
 * Combines the settings of the file, the environment and the command line into a configuration. Later
 * sources override earlier ones. No setting is guessed or silently dropped. Either its value is used,
 * or a note names its key, or startup fails with a list of all problems and their locations.
 */

import { findNearest } from '../mod.ts';
import { ConfigError, PROBLEMS_MAX, type Problem } from './config-error.ts';
import { readJsonSettings } from './json-settings.ts';
import { readTolerantly } from './mistakes.ts';
import {
  type ConfigOf,
  type DefaultInputs,
  type Host,
  isDerived,
  type Options,
} from './options.ts';
import { isKnown, ownMember, readSetting } from './read-setting.ts';
import { type Note, Remarks } from './remarks.ts';
import { environmentName, type Schema } from './schema.ts';
import {
  type FileReading,
  readSettingsFile,
  type Setting,
  type SettingsFile,
} from './settings-file.ts';
import { HIDDEN, shownProblem, shownValue } from './shown-values.ts';

export interface Sources {
  /** RocketMQ's file for this role. */
  readonly file?: SettingsFile | undefined;
  /** `key=value`, as on the command line. */
  readonly assignments?: readonly string[];
  /** Whether the assignments come from a RocketMQ script. If so, they are parsed like a file. */
  readonly isFromScript?: boolean | undefined;
  /** Values from another role in the process. They override only RocketMQ's environment variables. */
  readonly inherited?: Readonly<Record<string, unknown>> | undefined;
  /** Whether a key is meant for another role in the process, which reads the same sources. */
  readonly isSkipped?: ((key: string) => boolean) | undefined;
  readonly host: Host;
}

export interface Loaded<T extends Options> {
  readonly config: ConfigOf<T>;
  /** The keys that the user set; all others have their defaults. */
  readonly given: ReadonlySet<string>;
  /** The keys of arguments and variables that override the file. */
  readonly overridden: ReadonlySet<string>;
  readonly notes: readonly Note[];
  /** The notes that explain why settings do not take effect as written. */
  readonly remarks: readonly string[];
}

interface Given extends Setting {
  readonly isForRocketmq?: boolean | undefined;
}

const FILE_NAME = /^[\w./-]+\.(?:cfg|conf|config|ini|json|properties|ya?ml)(?:\.\w+)?$/;
const LIKE_FILE = /[/\\]|\.[a-z]/i;

/** Throws a `ConfigError` that lists everything wrong in all sources. */
export function loadConfig<T extends Options>(schema: Schema<T>, sources: Sources): Loaded<T> {
  const reading = sources.file && readFile(schema, sources.file);
  const problems: Problem[] = [...(reading?.problems ?? [])];
  const overrides = [
    ...fromEnvironment(schema, sources, problems),
    ...fromAssignments(schema, sources, problems),
  ];
  const given: Given[] = [
    ...(reading?.settings ?? []).map((one) => ({ ...one, isForRocketmq: schema.isRoleOfRocketmq })),
    ...overrides,
  ]
    .filter(({ key }) => sources.isSkipped?.(key) !== true)
    .map((one) => ({ ...one, raw: one.raw.trim() }));
  const named = new Set(given.map(({ key }) => key));
  const values = inheritedValues(sources);
  const variables = fromVariables(schema, sources).filter(
    ({ key }) => !named.has(key) && !values.has(key),
  );
  given.push(...variables);

  const remarks = readAll(schema, given, values, problems);
  if (problems.length > 0) throw new ConfigError(schema.role, problems);
  const passedOver = Object.keys(schema.options).filter((key) => !values.has(key));
  for (const key of passedOver) named.delete(key);

  return {
    config: requireConsistent(schema, withDefaults(schema, values, sources.host)),
    given: named,
    overridden: new Set(overrides.map(({ key }) => key)),
    remarks: remarks.reasons,
    notes: [
      ...(reading?.notes ?? []),
      ...notesOnVariables(variables),
      ...remarks.notes(),
      ...notesOnRepeats(given.filter(({ key }) => isKnown(schema, key))),
    ],
  };
}

function readAll<T extends Options>(
  schema: Schema<T>,
  given: readonly Given[],
  values: Map<string, unknown>,
  problems: Problem[],
): Remarks {
  const remarks = new Remarks();
  const last = new Map(given.map((one) => [one.key, one]));
  let mistakes = 0;
  for (const one of given) {
    const { key, raw, place, isForRocketmq, mayBeNote } = one;
    if (problems.length >= PROBLEMS_MAX) break;
    let setting = readSetting(schema, key, raw, mayBeNote);
    if (setting.kind === 'wrong' && isForRocketmq) {
      if (++mistakes > PROBLEMS_MAX) {
        const message = `more than ${PROBLEMS_MAX} lines are wrong; expected a file of the ${schema.role}`;
        problems.push({ place, message });
        break;
      }
      // Ignore a wrong value that a later line overrides, because RocketMQ reads only the last value.
      if (last.get(key) !== one && isKnown(schema, key)) continue;
      setting = readTolerantly(schema, key, raw, mayBeNote);
    }
    if (setting.kind === 'value') values.set(key, setting.value);
    if (setting.kind === 'wrong') problems.push({ place, message: setting.message });
    else remarks.add(key, setting, place);
  }
  return remarks;
}

function inheritedValues({ inherited = {} }: Sources): Map<string, unknown> {
  return new Map(Object.entries(inherited));
}

function readFile<T extends Options>(schema: Schema<T>, file: SettingsFile): FileReading {
  if (schema.fileFormat === 'json') return readJsonSettings(file);
  return readSettingsFile(file, (key) => isKnown(schema, key));
}

function requireConsistent<T extends Options>(schema: Schema<T>, config: ConfigOf<T>): ConfigOf<T> {
  const wrong = [...(schema.check?.(config) ?? []), ...(schema.checkAtStart?.(config) ?? [])];
  if (wrong.length === 0) return config;
  const place = 'configuration';
  throw new ConfigError(
    schema.role,
    wrong.map((message) => ({ place, message: shownProblem(message, schema.options, config) })),
  );
}

function fromEnvironment<T extends Options>(
  { role, options }: Schema<T>,
  { host: { environment } }: Sources,
  problems: Problem[],
): Setting[] {
  const optionOf = new Map(Object.keys(options).map((key) => [environmentName(role, key), key]));
  const prefix = environmentName(role, '');
  return Object.entries(environment).flatMap(([name, raw]) => {
    if (!name.startsWith(prefix) || raw === undefined) return [];
    const place = `environment ${name}`;
    const key = optionOf.get(name);
    if (key !== undefined) return { key, raw, place };
    if (isServiceLink(name.slice(prefix.length), raw)) return [];
    const nearest = findNearest(name, optionOf.keys());
    const hint = nearest === undefined ? '' : `: did you mean ${nearest}?`;
    problems.push({ place, message: `${name} is no option of the ${role}${hint}` });
    return [];
  });
}

function fromVariables<T extends Options>(
  { variables = {} }: Schema<T>,
  { host: { environment } }: Sources,
): Setting[] {
  return Object.entries(variables).flatMap(([name, key]) => {
    const raw = environment[name]?.trim() ?? '';
    return raw === '' ? [] : { key, raw, place: `environment ${name}` };
  });
}

/** Whether Kubernetes has set this variable for a Service, such as one named `gantry-broker`. */
function isServiceLink(rest: string, raw: string): boolean {
  return /^(?:tcp|udp|sctp):\/\//.test(raw) || /^(?:\w+_)?(?:SERVICE_|PORT_\d)/.test(rest);
}

function fromAssignments<T extends Options>(
  schema: Schema<T>,
  { assignments = [], isFromScript: isForRocketmq }: Sources,
  problems: Problem[],
): Given[] {
  return assignments.flatMap((assignment, index) => {
    const place = `argument ${index + 1}`;
    const equals = assignment.indexOf('=');
    if (equals > 0) {
      return {
        key: assignment.slice(0, equals).trim(),
        raw: assignment.slice(equals + 1),
        place,
        isForRocketmq,
      };
    }
    // Hide an unknown word. It may be part of a password that the shell has split at a space.
    const shown = isKnown(schema, assignment) || FILE_NAME.test(assignment) ? assignment : HIDDEN;
    if (isForRocketmq && shown === HIDDEN && !LIKE_FILE.test(assignment)) {
      return { key: assignment, raw: '', place, isForRocketmq };
    }
    const hint = isForRocketmq ? ', or -c before a file' : '';
    problems.push({ place, message: `"${shown}" is no setting, expected key=value${hint}` });
    return [];
  });
}

/** Fills in the defaults. If a default depends on another option, that option is resolved first. */
function withDefaults<T extends Options>(
  { options }: Schema<T>,
  values: Map<string, unknown>,
  host: Host,
): ConfigOf<T> {
  const resolve = (name: string): unknown => {
    const option = ownMember(options, name);
    if (option === undefined) throw new TypeError(`No option "${name}" to derive a default from`);
    if (values.has(name)) {
      return option.settle?.(String(values.get(name)), host) ?? values.get(name);
    }
    const { fallback } = option;
    const value = isDerived(fallback) ? fallback.of(known) : fallback;
    values.set(name, value);
    return value;
  };
  const known: DefaultInputs = {
    host,
    text: (name) => String(resolve(name)),
    integer: (name) => Number(resolve(name)),
  };
  const config = Object.keys(options).map((name) => [name, resolve(name)] as const);
  return Object.fromEntries(config) as ConfigOf<T>;
}

function notesOnVariables(settings: readonly Setting[]): Note[] {
  return settings.map(({ key, raw, place }) => {
    return {
      level: 'info',
      sentence: 'Setting comes from a variable',
      facts: { place, [key]: shownValue(key, raw) },
    };
  });
}

function notesOnRepeats(given: readonly Setting[]): Note[] {
  const places = new Map<string, string[]>();
  for (const { key, place } of given) {
    // A key that is repeated in one source is probably a mistake. Across sources, it is an override.
    const source = place.replace(/[:\s][^:\s]*$/, '');
    const name = `${source} ${key}`;
    const known = places.get(name) ?? [];
    known.push(place);
    places.set(name, known);
  }
  return [...places]
    .filter(([, at]) => at.length > 1)
    .map(([name, at]) => ({
      level: 'warn',
      sentence: 'Setting given twice, the last one holds',
      facts: { key: name.slice(name.lastIndexOf(' ') + 1), places: at },
    }));
}
