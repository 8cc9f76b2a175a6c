/** The options of a test cluster with their defaults, as its processes get them. */
import { readFileSync } from 'node:fs';
import { inspect } from 'node:util';
import { CommandError } from '../runtime/command/mod.ts';
import type { ServerConfig, TestClusterOptions } from './options.ts';

/** Not imported from `manifest/`, because the installed types must not lead to its libraries. */
export interface ManifestText {
  readonly file: string;
  readonly text: string;
}

export interface Settings {
  readonly manifests: readonly ManifestText[];
  readonly broker: ServerConfig;
  readonly proxy: ServerConfig;
  readonly handlerWaitMs: number;
  readonly logs: boolean;
}

const HANDLER_WAIT_MS = 1000;

/** Throws for an unknown option. The servers check the values of their own options. */
export function settingsOf(options: TestClusterOptions, texts: readonly ManifestText[]): Settings {
  const {
    topics = [],
    groups = {},
    manifests = [],
    broker = {},
    proxy = {},
    handlerWaitMs = HANDLER_WAIT_MS,
    logs = process.env['GANTRY_TEST_LOGS'] === '1',
    ...unknown
  } = options;
  const [other] = Object.keys(unknown);
  if (other !== undefined) refuse(`there is no option "${other}"`);
  if (!(Number.isFinite(handlerWaitMs) && handlerWaitMs >= 0)) {
    refuse(`handlerWaitMs is ${handlerWaitMs}, expected 0 or more`);
  }
  if (!isNames(manifests)) refuse(`manifests is ${inspect(manifests)}, expected a list of files`);
  requireObject('broker', broker);
  requireObject('proxy', proxy);
  const all = [
    ...texts,
    ...manifests.map((file) => ({ file, text: readFileSync(file, 'utf8') })),
    ...specsOf('topics', topics).map(([topicName, spec]) =>
      manifestOf(`topics.${topicName}`, 'Topic', { ...spec, topicName }),
    ),
    ...specsOf('groups', groups).map(([groupName, spec]) =>
      manifestOf(`groups.${groupName}`, 'ConsumerGroup', { ...spec, groupName }),
    ),
  ];
  return { manifests: all, broker, proxy, handlerWaitMs, logs };
}

function specsOf(option: string, value: object): [string, object][] {
  if (isNames(value)) return value.map((name) => [name, {}]);
  requireObject(option, value, 'a list of names, or an object with settings by name');
  const specs: [string, object][] = Object.entries(value);
  for (const [name, spec] of specs) requireObject(`${option}.${name}`, spec);
  return specs;
}

function isNames(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((name) => typeof name === 'string');
}

/** A `Map` or a `Set` has no fields, so it would silently count as empty. */
function requireObject(option: string, value: unknown, expected = 'an object'): void {
  if (typeof value === 'object' && value !== null && !(Symbol.iterator in value)) return;
  refuse(`${option} is ${inspect(value)}, expected ${expected}`);
}

function manifestOf(file: string, kind: string, spec: object): ManifestText {
  const metadata = { name: 'of-a-test' };
  return { file, text: JSON.stringify({ apiVersion: 'gantrymq.io/v1', kind, metadata, spec }) };
}

export function refuse(why: string): never {
  throw new CommandError('Refused', `Cannot start a test cluster: ${why}`);
}
