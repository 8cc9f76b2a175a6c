/** No secret is printed, and not everybody can read the files that have some. */
import { chmodSync, mkdirSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { redact } from '../cli/kubernetes/report/redaction.ts';
import {
  ConfigError,
  loadConfig,
  type Options,
  printConfig,
  type Schema,
  type Sources,
  shownValue,
} from '../config/mod.ts';
import { updateConfig } from '../config/update.ts';
import { containerSchema } from '../container/config.ts';
import { controllerSchema } from '../controller/config.ts';
import { dashboardSchema } from '../dashboard/config.ts';
import { nameServerSchema } from '../nameserver/config.ts';
import { operatorSchema } from '../operator/options.ts';
import { proxySchema } from '../proxy/config.ts';
import { replaceFile } from '../runtime/mod.ts';
import { nodeDisk } from '../runtime/node/mod.ts';
import { lockStore } from '../store/files/store-lock.ts';
import { Scratch } from './processes/scratch.ts';

const MARK = 'Zq7Marked';
const host = { name: 'host', address: '127.0.0.1', homeFolder: '/', environment: {} };
/** Tools show the settings of these. */
const asked = [brokerSchema, nameServerSchema, controllerSchema] as unknown as Schema<Options>[];
const schemas = [
  ...asked,
  proxySchema,
  containerSchema,
  dashboardSchema,
  operatorSchema,
] as Schema<Options>[];

function outputOf(run: () => unknown): string {
  try {
    return JSON.stringify(run());
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
}

function outputOfStart(schema: Schema<Options>, sources: Partial<Sources>): string {
  return outputOf(() => {
    const { config, notes } = loadConfig(schema, { host, ...sources });
    return [notes, ...printConfig(schema, config)];
  });
}

/** All that a start, a change, a tool and a report say about these settings. */
function shownOf(schema: Schema<Options>, keys: readonly string[], value: string): string {
  const { config } = loadConfig({ ...schema, check: () => [], checkAtStart: () => [] }, { host });
  const settings = keys.map((key) => [key, value] as const);
  const assignments = settings.map((one) => one.join('='));
  const object = Object.fromEntries(settings);
  const files = {
    'broker.conf': assignments.join('\n'),
    'rmq-proxy.json': JSON.stringify(object, undefined, 2),
  };
  return [
    outputOfStart(schema, { assignments }),
    outputOf(() => updateConfig(schema, config, settings)),
    outputOf(() => redact({ config: object, files })),
    ...keys.map((key) => shownValue(key, value)),
  ].join();
}

test.each(schemas)('the $role shows no password, whatever key has it', (schema) => {
  const { ignored, refused, unsupported } = schema.elsewhere;
  const isHarmless = (key: string) =>
    (schema.options[key]?.type ?? 'secret') !== 'secret' || shownValue(key, MARK) === MARK;
  const single = [...Object.keys({ ...schema.options, ...refused, ...unsupported }), 'unknown'];
  const inside = `https://me:${MARK}@host keyPassword=${MARK}`;
  const leaks = single.filter((key) =>
    shownOf(schema, [key], isHarmless(key) ? inside : MARK).includes(MARK),
  );
  expect(leaks).toEqual([]);
  const others = ignored.filter((key) => !single.includes(key) && !isHarmless(key));
  expect(shownOf(schema, others, MARK)).not.toContain(MARK);
  const secrets = [...single, ...ignored].filter((key) =>
    /(?:password|secret|token|credentials|(?:secret|access)Key|ExporterHeader|ProxyConfig|initAuthenticationUser)$/i.test(
      key,
    ),
  );
  expect(secrets.filter((key) => shownOf(schema, [key], '73519046').includes('73519046'))).toEqual(
    [],
  );
});

test.each(schemas)('the $role does not repeat a line that it cannot read', (schema) => {
  for (const text of [MARK, `${MARK}==`, `{"other": ${MARK}}`, `"password":"${MARK}"}`]) {
    expect(outputOfStart(schema, { file: { name: 'file', text } })).not.toContain(MARK);
    expect(outputOfStart(schema, { assignments: [text] })).not.toContain(MARK);
  }
});

test.each(asked)('tools show all options of the $role that are no secrets', ({ options }) => {
  const samples: Record<string, string> = { flag: 'true', integer: '1', bytes: '1', number: '1.5' };
  const wrong = Object.entries(options).filter(([key, { type }]) => {
    const value = samples[type] ?? 'user-service:9876';
    return (shownValue(key, value) === value) === (type === 'secret');
  });
  expect(wrong.map(([key]) => key)).toEqual([]);
});

test('others can read neither new files nor an older store, and its group keeps its rights', async () => {
  using scratch = new Scratch();
  const folders = ['config', 'commitlog', 'dledger-n0', 'foreign'].map(
    (name) => `${scratch.path}/${name}`,
  );
  for (const folder of folders) {
    mkdirSync(folder);
    chmodSync(folder, 0o2775);
  }
  (await lockStore(nodeDisk, { folder: scratch.path })).release();
  expect(folders.map((path) => statSync(path).mode & 0o7777)).toEqual([
    0o2770, 0o2770, 0o2770, 0o2775,
  ]);
  replaceFile(nodeDisk, `${scratch.path}/new`, 'text');
  expect(statSync(`${scratch.path}/new`).mode & 0o007).toBe(0);
});
