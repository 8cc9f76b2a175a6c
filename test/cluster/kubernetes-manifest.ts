/**
 * The manifest of a `ClusterSpec`, for the cluster `it`. The groups `main-0` and `main-1` become the
 * broker set `main`, and the group `a` becomes the only group of the set `a`. So brokers know these
 * groups as `it-main-0`, `it-main-1` and `it-a-0`. The API server refuses settings that the operator owns.
 */
import { isDeepStrictEqual } from 'node:util';
import { API_VERSION } from '../../manifest/mod.ts';
import {
  ADMIN,
  brokerCountOf,
  type ClusterSpec,
  type GroupSpec,
  isSecured,
  type Role,
  type Settings,
} from './spec.ts';

/** What only Kubernetes has. */
export interface ManifestOptions {
  /** More fields of the RocketMQCluster. */
  readonly cluster?: object;
  /** More fields of each broker set. */
  readonly brokerSet?: object;
  /** Instead of a RocketMQCluster: a NameServer, and BrokerSets whose names get no `it-` before them. */
  readonly isOfComponents?: boolean;
}

export const NAME = 'it';

/** Volumes are small, and the operator waits for seconds where it would wait for minutes. */
const SMALL_SET = { storage: { size: '1Gi' }, update: { settle: '1s' }, drain: { settle: '2s' } };

type Check = (spec: ClusterSpec, options: ManifestOptions) => boolean | undefined;

const refusals: Readonly<Record<string, Check>> = {
  'a second site needs a second manifest': ({ hasStandby }) => hasStandby,
  'brokers always have name servers': ({ nameServers }) => nameServers === 0,
  'masters are always elected': (spec) => has(spec, 'configured'),
  'controllers manage every group without DLedger': (spec) =>
    has(spec, 'single') && controllerCountOf(spec) > 0,
  'the groups of a set are equal, and numbered from 0': (spec) =>
    setsOf(spec)
      .values()
      .some((groups) => !groups.every((group, index) => fitsSet(group, index, groups))),
  'only a RocketMQCluster gets controllers, proxies and users': (spec, { isOfComponents }) =>
    isOfComponents && (controllerCountOf(spec) + (spec.proxies ?? 0) > 0 || isSecured(spec)),
};

export function manifestOf(spec: ClusterSpec, options: ManifestOptions = {}): string {
  const [reason] = Object.entries(refusals).find(([, isSo]) => isSo(spec, options)) ?? [];
  if (reason !== undefined) throw new Error(`Cannot write a manifest for this cluster: ${reason}`);
  const objects = options.isOfComponents ? componentsOf(spec, options) : clusterOf(spec, options);
  return objects.map((object) => JSON.stringify(object)).join('\n');
}

/** The name of the BrokerSet that has the group, and the group's number in it. */
export function placeOf(group: string, { isOfComponents }: ManifestOptions) {
  const { set, index } = split(group);
  return { set: isOfComponents ? set : `${NAME}-${set}`, index };
}

function clusterOf(spec: ClusterSpec, options: ManifestOptions): object[] {
  const { proxies = 0, security } = spec;
  const controllers = controllerCountOf(spec);
  const adminSecretName = `${NAME}-first-user`;
  const cluster = objectOf('RocketMQCluster', NAME, {
    nameServer: componentOf(spec, 'nameserver', spec.nameServers ?? 1),
    ...(controllers > 0 && { controller: componentOf(spec, 'controller', controllers) }),
    ...(proxies > 0 && { proxy: componentOf(spec, 'proxy', proxies) }),
    brokerSets: brokerSetsOf(spec, options),
    auth: isSecured(spec) ? { enabled: true, adminSecretName } : { enabled: false },
    ...(security === 'users and TLS' && { tls: { mode: 'Enforcing' } }),
    ...options.cluster,
  });
  const stringData = { username: ADMIN.accessKey, password: ADMIN.secretKey };
  const user = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: adminSecretName },
    stringData,
  };
  return isSecured(spec) ? [user, cluster] : [cluster];
}

function componentsOf(spec: ClusterSpec, options: ManifestOptions): object[] {
  const membership = { clusterName: NAME, nameServers: { ref: { name: NAME } } };
  return [
    objectOf('NameServer', NAME, componentOf(spec, 'nameserver', spec.nameServers ?? 1)),
    ...brokerSetsOf(spec, options).map(({ name, ...set }) =>
      objectOf('BrokerSet', name, { ...membership, ...set }),
    ),
  ];
}

function brokerSetsOf(spec: ClusterSpec, { brokerSet }: ManifestOptions) {
  return Array.from(setsOf(spec), ([name, groups]) => {
    const group = groups[0] as GroupSpec;
    return {
      name,
      groups: groups.length,
      ...componentOf(spec, 'broker', brokerCountOf(group), group.settings),
      ...(group.replication === 'dledger' && { election: 'DLedger' }),
      ...SMALL_SET,
      ...brokerSet,
    };
  });
}

function componentOf(spec: ClusterSpec, role: Role, replicas: number, own: Settings = []) {
  const { all = [], [role]: ofRole = [] } = spec.settings ?? {};
  const pairs = [...all, ...ofRole, ...own].map((line) => line.split(/=(.*)/s, 2));
  return { replicas, ...(pairs.length > 0 && { config: Object.fromEntries(pairs) as object }) };
}

function objectOf(kind: string, name: string, spec: object): object {
  return { apiVersion: API_VERSION, kind, metadata: { name }, spec };
}

function setsOf({ groups }: ClusterSpec): Map<string, GroupSpec[]> {
  return Map.groupBy(groups, ({ name }) => split(name).set);
}

function fitsSet(group: GroupSpec, index: number, [first]: readonly GroupSpec[]): boolean {
  const isEqual = isDeepStrictEqual({ ...group, name: '' }, { ...first, name: '' });
  return isEqual && split(group.name).index === index;
}

function split(group: string): { set: string; index: number } {
  const [, set = group, index = 0] = /^(.+)-(\d+)$/.exec(group) ?? [];
  return { set, index: Number(index) };
}

function has({ groups }: ClusterSpec, wanted: GroupSpec['replication']): boolean {
  return groups.some(({ replication = 'single' }) => replication === wanted);
}

function controllerCountOf(spec: ClusterSpec): number {
  return spec.controllers ?? Number(has(spec, 'controllers'));
}
