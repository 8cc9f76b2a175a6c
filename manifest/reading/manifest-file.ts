/**
 * Reads a manifest file, which is YAML with one or more documents, and turns each RocketMQCluster into
 * its components. The result has all defaults. Fields that would have no effect are refused.
 */
import { type Document, isMap } from 'yaml';
import { findNearest } from '../../runtime/mod.ts';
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
import {
  ManifestError,
  type ManifestProblem,
  member,
  type Report,
  readDocuments,
} from './documents.ts';
import { ENTITY_KINDS } from './entities.ts';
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
  const { file, name, keyChecks, hasSafeDefaults = true } = reading;
  const { read: opened, problems } = readDocuments(text, file, (document, report) => {
    const value = valueOf(document, name);
    const one = readDocument(value, report, hasSafeDefaults);
    if (keyChecks !== undefined) settingsProblems(value, keyChecks).forEach(report);
    return [one];
  });
  if (problems.length > 0) throw new ManifestError(file, problems);
  if (opened.length === 0) {
    throw new ManifestError(file, [
      { place: file, path: '', message: 'there is no manifest in it' },
    ]);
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

interface Opened {
  readonly clusters: readonly RocketMQCluster[];
  readonly components: readonly ComponentManifest[];
}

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
      // `readEntities` reads these kinds.
      if (![...ENTITY_KINDS, 'Secret'].includes(String(kind))) report(wrongKind(value, kind));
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
  const nearest = findNearest(kind, [...known, ...ENTITY_KINDS, 'Secret']);
  const hint = nearest === undefined ? `expected ${known.join(', ')}` : `did you mean ${nearest}?`;
  return { path: 'kind', message: `there is no kind "${kind}": ${hint}` };
}

const LOCAL_KINDS = ['RocketMQCluster', 'NameServer', 'Controller', 'BrokerSet', 'Proxy'];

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
