/** No secret is printed. */
import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { containerSchema } from '../cli/container/server/mod.ts';
import { redact } from '../cli/kubectl/mod.ts';
import { controllerSchema } from '../controller/mod.ts';
import { dashboardSchema } from '../dashboard/mod.ts';
import { nameServerSchema } from '../nameserver/mod.ts';
import { operatorSchema } from '../operator/mod.ts';
import { proxySchema } from '../proxy/mod.ts';
import {
  ConfigError,
  changeSettings,
  loadConfig,
  type Options,
  printConfig,
  type Schema,
  type Sources,
  shownValue,
} from '../runtime/config/mod.ts';
import { Simulation } from './simulation/mod.ts';

const { disk, log } = new Simulation(1).host('host').boot();
const place = { disk, log, file: undefined, blackList: [] };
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
    outputOf(() => changeSettings(schema, config, files['broker.conf'], place)),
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
