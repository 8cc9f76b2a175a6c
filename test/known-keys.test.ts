import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { OTHER_DEFAULTS } from '../cli/migrate/plan/mod.ts';
import { isDerived, type Options, parseProperties, type Schema } from '../runtime/config/mod.ts';
import { findSchemas } from '../tools/tables.ts';

const schemas = await findSchemas();
const roles = ['broker', 'nameserver'] as const;

/** Not at their default when the configuration was recorded, or different on each machine. */
const changed = new Set([
  'bindAddress',
  'brokerIP1',
  'brokerName',
  'configStorePath',
  'enablePropertyFilter',
  'kvConfigPath',
  'namesrvAddr',
  'recallMessageEnable',
  'storePathCommitLog',
  'storePathRootDir',
  'traceTopicEnable',
  'transactionCheckInterval',
  'transactionTimeOut',
]);

function schemaOf(role: string): Schema<Options> {
  const schema = schemas.find((candidate) => candidate.role === role);
  if (schema === undefined) throw new Error(`Expected a schema of the ${role}`);
  return schema;
}

function javaKeys(role: string): ReadonlyMap<string, string> {
  const names = role === 'broker' ? [role, 'broker-5.5.1'] : [role];
  const text = names.map((name) => read(`${name}.properties`)).join('');
  return new Map(parseProperties(text).entries.map(({ key, value }) => [key, value]));
}

function read(name: string): string {
  return readFileSync(new URL(`known-keys/${name}`, import.meta.url), 'utf8');
}

function unknownOf({ options, elsewhere }: Schema<Options>, keys: Iterable<string>): string[] {
  const rows = { ...options, ...elsewhere.refused, ...elsewhere.unsupported };
  return [...keys].filter((key) => !Object.hasOwn(rows, key) && !elsewhere.ignored.includes(key));
}

test('every key that the Java proxy has is known here', () => {
  const keys = read('proxy.keys').replace(/^#.*/, '').trim().split(/\s+/);
  expect(keys.length).toBeGreaterThan(100);
  expect(unknownOf(schemaOf('proxy'), keys)).toEqual([]);
});

describe.each(roles)('of the %s', (role) => {
  const { options, elsewhere } = schemaOf(role);
  const missing = { ...elsewhere.refused, ...elsewhere.unsupported };
  const keys = javaKeys(role);

  test('every key that the Java server has is known here', () => {
    expect(keys.size).toBeGreaterThan(30);
    expect(unknownOf(schemaOf(role), keys.keys())).toEqual([]);
  });

  test('no option is also said to be missing', () => {
    expect(Object.keys(missing).filter((key) => Object.hasOwn(options, key))).toEqual([]);
  });

  test('an option has the default of the Java server, or `migrate check` names it', () => {
    const different = Object.entries(options).flatMap(([name, option]) => {
      const java = keys.get(name);
      if (java === undefined || isDerived(option.fallback)) return [];
      if (changed.has(name) || OTHER_DEFAULTS[role]?.[name] === java) return [];
      const here = option.print(option.fallback);
      return here === java ? [] : [`${name} is ${here} here and ${java} there`];
    });
    expect(different).toEqual([]);
  });

  test('what is missing is fine at the default of the Java server', () => {
    const different = Object.entries(missing).flatMap(([name, { fallback }]) => {
      const java = keys.get(name);
      if (java === undefined || changed.has(name) || fallback === java) return [];
      return [`${name} is ${fallback} here and ${java} there`];
    });
    expect(different).toEqual([]);
  });

  test('every value of the Java server is one that its option can have', () => {
    const refused = [...keys].flatMap(([key, value]) => {
      const reading = options[key]?.read(value);
      if (reading === undefined || ('value' in reading && reading.instead === undefined)) return [];
      return value.startsWith('RUN/') ? [] : [`${key}=${value}: ${JSON.stringify(reading)}`];
    });
    expect(refused).toEqual([]);
  });
});
