/**
 * Checks options at run time, for applications in plain JavaScript and for values from the environment.
 *
 * A name that looks like a slip of a missing option is refused. Any other unknown name is only
 * reported, because applications share one object of options among several kinds of clients.
 */
import { Failure } from '../../protocol/mod.ts';
import { findNearest } from '../../runtime/mod.ts';

export interface Rule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
  readonly isRequired?: boolean;
  readonly inner?: Rules;
}

export type Rules = Readonly<Record<string, Rule>>;
/** It has a rule for each option, so a new option cannot be forgotten. */
export type RulesOf<T> = Readonly<Record<keyof T, Rule>>;

/** Node's timers fire at once if they are longer. */
const DURATION_MS_MAX = 2 ** 31 - 1;

/** What other clients and Node call an option. Such a name is too far from ours for `findNearest`. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  brokers: 'nameServers',
  endpoints: 'nameServers',
  namesrvAddr: 'nameServers',
  consumerGroup: 'group',
  groupId: 'group',
  producerGroup: 'group',
  from: 'startFrom',
  fromBeginning: 'startFrom',
  consumeFromWhere: 'startFrom',
  filter: 'expression',
  handler: 'onMessage',
  eachMessage: 'onMessage',
  maxRetries: 'retriesMax',
  ssl: 'tls',
  ca: 'trusted',
  cert: 'certificate',
  username: 'accessKey',
  password: 'secretKey',
  accessSecret: 'secretKey',
};

const object: Rule = { expected: 'an object', accepts: isObject };

export const is = {
  object,
  text: { expected: 'a string', accepts: (value) => typeof value === 'string' },
  pem: {
    expected: 'the text of a PEM file',
    accepts: (value) => typeof value === 'string' || Buffer.isBuffer(value),
  },
  flag: { expected: 'true or false', accepts: (value) => typeof value === 'boolean' },
  callback: { expected: 'a function', accepts: (value) => typeof value === 'function' },
  duration: numberFrom(1, DURATION_MS_MAX),
  /** The client has a check with better words. */
  checkedLater: { expected: 'anything', accepts: () => true },
  numberFrom,
  objectOf: (inner: Rules): Rule => ({ ...object, inner }),
  oneOf: (...values: readonly string[]): Rule => ({
    expected: values.map((value) => `"${value}"`).join(' or '),
    accepts: (value) => values.some((one) => one === value),
  }),
} satisfies Record<string, Rule | ((...given: never[]) => Rule)>;

export function required(rule: Rule): Rule {
  return { ...rule, isRequired: true };
}

/** Throws a `Failure` for a wrong value or a misspelled name. Returns the other unknown names. */
export function requireOptions(options: unknown, rules: Rules, prefix = ''): string[] {
  if (!isObject(options)) {
    throw refusal('start', `the options are ${shown(options)}, expected an object`);
  }
  const unknown = findUnknown(options, rules);
  for (const name of unknown) {
    const meant = findMeant(name, options, rules);
    if (meant === undefined) continue;
    throw refusal(
      `use ${prefix}${name}`,
      `there is no such option, did you mean ${prefix}${meant}?`,
    );
  }
  const inner = Object.entries(rules).flatMap(([name, rule]) =>
    requireValue(prefix + name, options[name], rule),
  );
  return [...unknown.map((name) => prefix + name), ...inner];
}

function findUnknown(options: Record<string, unknown>, rules: Rules): string[] {
  // The instance of a class, or a module, has fields of its own.
  if (Object.getPrototypeOf(options) !== Object.prototype) return [];
  return Object.keys(options).filter(
    (name) => !Object.hasOwn(rules, name) && options[name] !== undefined,
  );
}

function findMeant(name: string, options: Record<string, unknown>, rules: Rules) {
  const missing = Object.keys(rules).filter((known) => options[known] === undefined);
  const other = missing.find((known) => known === OTHER_NAMES[name] || known === `${name}Ms`);
  return other ?? findNearest(name, missing);
}

function requireValue(name: string, value: unknown, rule: Rule): string[] {
  if (value === undefined && rule.isRequired !== true) return [];
  if (value === undefined || !rule.accepts(value)) {
    // A value of these options may be a secret, and errors end up in logs.
    const isSecret = value !== undefined && /^(?:credentials|tls)/.test(name);
    const actual = isSecret ? `of the type ${typeof value}` : shown(value);
    throw refusal(`use ${name}`, `it is ${actual}, expected ${rule.expected}`);
  }
  return rule.inner === undefined ? [] : requireOptions(value, rule.inner, `${name}.`);
}

function numberFrom(min: number, max = Number.POSITIVE_INFINITY): Rule {
  const range = max === Number.POSITIVE_INFINITY ? `from ${min} on` : `from ${min} to ${max}`;
  return {
    expected: `a number ${range}`,
    accepts: (value) => typeof value === 'number' && value >= min && value <= max,
  };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function shown(value: unknown): string {
  if (value === undefined) return 'missing';
  if (typeof value === 'string') return `"${value.slice(0, 80)}"`;
  if (Array.isArray(value)) return 'a list';
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'an invalid date' : 'a date';
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return `${value}`;
  return `of the type ${typeof value}`;
}

function refusal(action: string, reason: string): Failure {
  return new Failure('InvalidParameter', `Cannot ${action}: ${reason}`);
}
