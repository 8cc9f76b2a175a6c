/**
 * Reads a manifest file, which is YAML with one or more documents, and turns each RocketMQCluster into
 * its components. The result has all defaults. Fields that would have no effect are refused.
 */
import {
  type Document,
  isMap,
  isScalar,
  isSeq,
  type LineCounter,
  type Node,
  type Pair,
  type YAMLMap,
} from 'yaml';
import { findNearest } from '../../runtime/config/mod.ts';
import { parseYaml } from '../../runtime/config/yaml/mod.ts';
import type { Reference } from '../fields/references.ts';
import type { BrokerSet } from '../kinds/broker-set.ts';
import { childrenOf } from '../kinds/cluster-children.ts';
import { withSafeDefaults } from '../kinds/cluster-defaults.ts';
import type { Controller } from '../kinds/controller.ts';
import type { ComponentManifest, KindName } from '../kinds/kinds.ts';
import type { NameServer } from '../kinds/name-server.ts';
import { type Proxy, proxyNameServers } from '../kinds/proxy.ts';
import type { RocketMQCluster } from '../kinds/rocketmq-cluster.ts';
import type { Problem } from '../schema/check.ts';
import { type KeyChecks, settingsProblems } from './config-keys.ts';
import { readKind } from './read-object.ts';

export interface Components {
  readonly clusters: readonly RocketMQCluster[];
  readonly nameServers: readonly NameServer[];
  readonly controllers: readonly Controller[];
  readonly brokerSets: readonly BrokerSet[];
  readonly proxies: readonly Proxy[];
}

/** `name` replaces the name of every RocketMQCluster in the file. */
export interface Reading {
  readonly file: string;
  readonly name?: string | undefined;
  /** The options of the roles, used to check `config`. If absent, `config` is not checked. */
  readonly keyChecks?: KeyChecks | undefined;
  /** False for a cluster that was created without the defaults of `withSafeDefaults`. */
  readonly hasSafeDefaults?: boolean;
}

/** Throws a `ManifestError` with every problem in `text`. */
export function readManifest(text: string, reading: Reading): Components {
  const { file } = reading;
  const { documents, lines } = parseYaml(text);
  const written = documents.filter(({ contents }) => contents !== null);
  if (written.length === 0) {
    throw new ManifestError(file, [
      { place: file, path: '', message: 'there is no manifest in it' },
    ]);
  }
  const opened = written.map((document) => readWritten(document, lines, reading));
  const problems = opened.flatMap((one) => one.problems).sort(inOrder);
  if (problems.length > 0) {
    const inPlace = problems.map((problem) => placed(file, problem));
    throw new ManifestError(file, inPlace);
  }

  const components = opened.flatMap((one) => one.components);
  const loose = unresolved(file, components);
  if (loose.length > 0) throw new ManifestError(file, loose);
  return {
    clusters: opened.flatMap((one) => one.clusters),
    nameServers: components.filter((component) => component.kind === 'NameServer'),
    controllers: components.filter((component) => component.kind === 'Controller'),
    brokerSets: components.filter((component) => component.kind === 'BrokerSet'),
    proxies: components.filter((component) => component.kind === 'Proxy'),
  };
}

interface Found extends Place {
  readonly path: string;
  readonly message: string;
}

function readWritten(
  document: Document.Parsed,
  lines: LineCounter,
  { name, keyChecks, hasSafeDefaults = true }: Reading,
): Opened & { readonly problems: readonly Found[] } {
  const syntax = document.errors.map(({ pos, message }): Found => {
    const { line, col } = lines.linePos(pos[0]);
    return { line, column: col, path: '', message };
  });
  if (syntax.length > 0) return { ...NONE, problems: syntax };
  // Keyed by position and message, so that a problem in an inherited field is reported once.
  const problems = new Map<string, Found>();
  const report: Report = ({ path, message, atKey = false }) => {
    const place = placeOf(document, lines, path, atKey);
    problems.set(`${place.line}:${place.column} ${message}`, { ...place, path, message });
  };
  const value = valueOf(document, name);
  const opened = readDocument(value, report, hasSafeDefaults);
  if (keyChecks !== undefined) settingsProblems(value, keyChecks).forEach(report);
  return { ...opened, problems: [...problems.values()] };
}

function inOrder(left: Place, right: Place): number {
  return left.line - right.line || left.column - right.column;
}

function placed(file: string, { line, column, path, message }: Found): ManifestProblem {
  return { place: `${file}:${line}:${column}`, path, message };
}

interface Opened {
  readonly clusters: readonly RocketMQCluster[];
  readonly components: readonly ComponentManifest[];
}

type Report = (problem: Problem) => void;

const NONE: Opened = { clusters: [], components: [] };

function readDocument(value: unknown, report: Report, hasSafeDefaults: boolean): Opened {
  const kind = member(value, 'kind');
  switch (kind) {
    case 'RocketMQCluster':
      return readCluster(value, report, hasSafeDefaults);
    case 'NameServer':
    case 'Controller':
    case 'BrokerSet':
    case 'Proxy':
      return { clusters: [], components: readAs(kind, value, report) };
    default:
      report(wrongKind(value, kind));
      return NONE;
  }
}

function readAs<Name extends KindName>(
  kind: Name,
  value: unknown,
  report: Report,
): Extract<ReturnType<typeof readKind<Name>>, { readonly manifest: unknown }>['manifest'][] {
  const read = readKind(kind, value, 'gantry up');
  if ('manifest' in read) return [read.manifest];
  read.problems.forEach(report);
  return [];
}

function readCluster(value: unknown, report: Report, hasSafeDefaults: boolean): Opened {
  const written = readAs('RocketMQCluster', value, report);
  const clusters = hasSafeDefaults ? written.map(withSafeDefaults) : written;
  const children = clusters.flatMap(childrenOf);
  return {
    clusters,
    components: children.flatMap(({ kind, manifest }) => readAs(kind, manifest, report)),
  };
}

function valueOf(document: Document.Parsed, name: string | undefined): unknown {
  const canBeNamed = !document.has('metadata') || isMap(document.get('metadata'));
  if (name !== undefined && canBeNamed && document.get('kind') === 'RocketMQCluster') {
    document.setIn(['metadata', 'name'], name);
  }
  return document.toJS();
}

function wrongKind(value: unknown, kind: unknown): Problem {
  const known = LOCAL_KINDS;
  if (typeof kind !== 'string') {
    const what = member(value, 'apiVersion') === undefined ? 'no manifest' : 'without a kind';
    return { path: '', message: `this is ${what}: expected a ${known.join(', ')}` };
  }
  const refusal = Object.hasOwn(NOT_LOCAL, kind) ? NOT_LOCAL[kind] : undefined;
  if (refusal !== undefined) return { path: 'kind', message: `"${kind}" is ${refusal}` };
  const nearest = findNearest(kind, known);
  const hint = nearest === undefined ? `expected ${known.join(', ')}` : `did you mean ${nearest}?`;
  return { path: 'kind', message: `there is no kind "${kind}": ${hint}` };
}

const LOCAL_KINDS = ['RocketMQCluster', 'NameServer', 'Controller', 'BrokerSet', 'Proxy'];
const RUNS = '`gantry up` runs RocketMQCluster, NameServer, Controller, BrokerSet and Proxy';

/** Valid kinds that `gantry up` does not run. */
const NOT_LOCAL: Readonly<Record<string, string>> = {
  Topic: `for the operator: ${RUNS}; create topics with \`gantry admin topic create\``,
  ConsumerGroup: `for the operator: ${RUNS}; a group is made when its first consumer connects`,
  User: `for the operator: ${RUNS}; create users with \`gantry admin user create\``,
  Tenant: `for the operator: ${RUNS}; create tenants with \`gantry admin tenant\``,
};

/** Checks the whole file: names must be unique, and references must exist. */
function unresolved(file: string, components: readonly ComponentManifest[]): ManifestProblem[] {
  const all = new Set(components.map(({ kind, metadata }) => idOf(kind, metadata)));
  const seen = new Set<string>();
  return components.flatMap((component) => {
    const { kind, metadata } = component;
    const problems: ManifestProblem[] = [];
    const id = idOf(kind, metadata);
    if (seen.has(id)) {
      const message = `there are two of ${kind} "${metadata.name}"; each needs its own name`;
      problems.push({ place: file, path: '', message });
    }
    seen.add(id);
    for (const [target, reference] of Object.entries(referencesOf(component))) {
      const name = reference?.ref?.name;
      if (name === undefined || all.has(idOf(target, { ...metadata, name }))) continue;
      const message = `${kind} "${metadata.name}" refers to ${target} "${name}", which is not in this file`;
      problems.push({ place: file, path: '', message });
    }
    return problems;
  });
}

function referencesOf({
  kind,
  spec,
}: ComponentManifest): Readonly<Record<string, Reference | undefined>> {
  if (kind === 'Proxy') return { NameServer: proxyNameServers(spec) };
  return kind === 'BrokerSet' ? { NameServer: spec.nameServers, Controller: spec.controllers } : {};
}

function idOf(kind: string, { namespace, name }: { namespace: string; name: string }): string {
  return `${kind}/${namespace}/${name}`;
}

function member(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null
    ? (value as Record<string, unknown>)[name]
    : undefined;
}

export interface ManifestProblem {
  /** The position, such as `cluster.yaml:12:7`. */
  readonly place: string;
  /** `spec.brokerSets[0].replicas`; empty for the file or document as a whole. */
  readonly path: string;
  readonly message: string;
}

/** All problems of a manifest file, each with its position. */
export class ManifestError extends Error {
  override readonly name = 'ManifestError';
  readonly problems: readonly ManifestProblem[];

  constructor(file: string, problems: readonly ManifestProblem[]) {
    const count = problems.length === 1 ? '1 error' : `${problems.length} errors`;
    const lines = problems.map(({ place, path, message }) => {
      return `  ${place}: ${path === '' ? message : `${path}: ${message}`}`;
    });
    super(`Cannot use ${file}: ${count}\n${lines.join('\n')}`);
    this.problems = problems;
  }
}

interface Place {
  readonly line: number;
  readonly column: number;
}

/**
 * The line and column of the value at `path`, or of its key if `atKey` is true. If the field is
 * missing, the
 * position of the innermost block that exists.
 */
function placeOf(
  document: Document.Parsed,
  lines: LineCounter,
  path: string,
  atKey: boolean,
): Place {
  let node: unknown = document.contents;
  let offset = startOf(node) ?? 0;
  for (const step of path.match(/[^.[\]]+/g) ?? []) {
    const next = memberOf(node, step);
    if (next === undefined) break;
    node = next.value;
    // For a map or list, point to its key, because that is where a person sees the block begin.
    const valueStart = isMap(node) || isSeq(node) ? undefined : startOf(node);
    offset = (atKey ? undefined : valueStart) ?? next.keyStart ?? startOf(node) ?? offset;
  }
  const { line, col } = lines.linePos(offset);
  return { line, column: col };
}

function memberOf(
  node: unknown,
  step: string,
): { readonly value: unknown; readonly keyStart?: number | undefined } | undefined {
  if (isSeq(node)) {
    const value = node.items[Number(step)];
    return value === undefined ? undefined : { value, keyStart: startOf(value) };
  }
  if (!isMap(node)) return undefined;
  const pair = pairsOf(node).get(step);
  return pair && { value: pair.value, keyStart: startOf(pair.key) };
}

/** Cached, because each key of a large block may have a problem. */
const pairsByKey = new WeakMap<YAMLMap, ReadonlyMap<string, Pair>>();

function pairsOf(block: YAMLMap): ReadonlyMap<string, Pair> {
  const nameOf = ({ key }: Pair): string => String(isScalar(key) ? key.value : key);
  const pairs = pairsByKey.get(block) ?? new Map(block.items.map((pair) => [nameOf(pair), pair]));
  pairsByKey.set(block, pairs);
  return pairs;
}

function startOf(node: unknown): number | undefined {
  return (node as Node | null | undefined)?.range?.[0];
}
