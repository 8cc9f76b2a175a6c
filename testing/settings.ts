/** The options of a test cluster with their defaults, as its processes get them. */
import { readFileSync } from 'node:fs';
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
  requireObjects({ topics, groups, manifests, broker, proxy });
  const topicSpecs = isList(topics)
    ? topics.map((name) => [name, {}] as const)
    : Object.entries(topics);
  const all = [
    ...texts,
    ...manifests.map((file) => ({ file, text: readFileSync(file, 'utf8') })),
    ...topicSpecs.map(([topicName, spec]) =>
      manifestOf(`topics.${topicName}`, 'Topic', { ...spec, topicName }),
    ),
    ...Object.entries(groups).map(([groupName, spec]) =>
      manifestOf(`groups.${groupName}`, 'ConsumerGroup', { ...spec, groupName }),
    ),
  ];
  return { manifests: all, broker, proxy, handlerWaitMs, logs };
}

function requireObjects(options: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(options)) {
    const type = typeof value;
    if (type !== 'object') refuse(`${name} is a ${type}, expected a list or an object`);
  }
}

function isList(value: object): value is readonly string[] {
  return Array.isArray(value);
}

function manifestOf(file: string, kind: string, spec: object): ManifestText {
  const metadata = { name: 'of-a-test' };
  return { file, text: JSON.stringify({ apiVersion: 'gantrymq.io/v1', kind, metadata, spec }) };
}

export function refuse(why: string): never {
  throw new CommandError('Refused', `Cannot start a test cluster: ${why}`);
}
