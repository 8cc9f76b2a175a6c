import { expect, test } from 'vitest';
import { type Cache, type Caches, type KubeObject, keyText, resources } from '../../kube/mod.ts';
import { type EntityObject, findOlderDuplicate, followsOf } from './duplicates.ts';

const topic = (
  name: string,
  created: string,
  { namespace = 'shop', topicName, cluster = 'orders', inNamespace }: Partial<Options> = {},
): EntityObject => ({
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'Topic',
  metadata: {
    name,
    namespace,
    uid: `${namespace}-${name}`,
    resourceVersion: '1',
    creationTimestamp: created,
  },
  spec: {
    clusterRef: { name: cluster, ...(inNamespace === undefined ? {} : { namespace: inNamespace }) },
    ...(topicName === undefined ? {} : { topicName }),
  },
});

interface Options {
  readonly namespace: string;
  readonly topicName: string;
  readonly cluster: string;
  readonly inNamespace: string;
}

const cluster = (allowedNamespaces: readonly string[] = []): KubeObject => ({
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'RocketMQCluster',
  metadata: {
    name: 'orders',
    namespace: 'shop',
    uid: 'cluster',
    resourceVersion: '1',
    creationTimestamp: '2026-01-01T00:00:00Z',
  },
  spec: { allowedNamespaces },
});

/** Caches with `objects`, by kind. */
function cachesOf(objects: readonly KubeObject[]): Caches {
  const of = (kind: string): Cache<KubeObject> => {
    const held = objects.filter((one) => one.kind === kind);
    return {
      find: (key) => held.find(({ metadata }) => keyText(metadata) === keyText(key)),
      all: () => held,
      ownedBy: () => [],
      labelled: () => [],
      watches: () => true,
      hasSynced: true,
    };
  };
  // The test has stored objects of the requested type.
  return { of: (resource) => of(resource.kind) as never };
}

const EARLY = '2026-01-01T00:00:00Z';
const LATE = '2026-01-01T00:00:01Z';

test('of two objects that name the same topic, the older one manages it', () => {
  const [older, younger] = [
    topic('b', EARLY, { topicName: 'T' }),
    topic('a', LATE, { topicName: 'T' }),
  ];
  const caches = cachesOf([younger, older]);
  expect(findOlderDuplicate(caches, resources.topics, younger)).toBe('shop/b');
  expect(findOlderDuplicate(caches, resources.topics, older)).toBeUndefined();
});

test('of two objects of the same second, the one whose name sorts first manages it', () => {
  const [first, second] = [
    topic('a', EARLY, { topicName: 'T' }),
    topic('b', EARLY, { topicName: 'T' }),
  ];
  const caches = cachesOf([second, first]);
  expect(findOlderDuplicate(caches, resources.topics, second)).toBe('shop/a');
  expect(findOlderDuplicate(caches, resources.topics, first)).toBeUndefined();
});

test('a topic with another cluster or name is not a duplicate', () => {
  const one = topic('T', LATE);
  const others = [topic('T', EARLY, { namespace: 'other' }), topic('U', EARLY)];
  expect(findOlderDuplicate(cachesOf([one, ...others]), resources.topics, one)).toBeUndefined();
});

test('an object that may not refer to the cluster never manages a topic, however old it is', () => {
  const one = topic('T', LATE);
  const foreign = topic('T', EARLY, { namespace: 'other', inNamespace: 'shop' });
  expect(
    findOlderDuplicate(cachesOf([one, foreign, cluster()]), resources.topics, one),
  ).toBeUndefined();
  const allowed = cachesOf([one, foreign, cluster(['other'])]);
  expect(findOlderDuplicate(allowed, resources.topics, one)).toBe('other/T');
});

test('an object is reconciled again when its cluster, a set of the cluster, or its duplicate changes', () => {
  const [one, double] = [topic('T', EARLY), topic('again', LATE, { topicName: 'T' })];
  const caches = cachesOf([one, double, topic('other', EARLY, { cluster: 'logs' })]);
  const [clusters, sets, doubles] = followsOf(resources.topics);
  const names = (keys: readonly { readonly name: string }[] | undefined) =>
    keys?.map(({ name }) => name);
  expect(names(clusters?.keysOf(cluster(), caches))).toEqual(['T', 'again']);
  const owner = {
    apiVersion: '',
    kind: 'RocketMQCluster',
    name: 'logs',
    uid: 'x',
    controller: true,
  };
  const brokerSet = { ...cluster(), kind: 'BrokerSet' };
  const owned = { ...brokerSet, metadata: { ...brokerSet.metadata, ownerReferences: [owner] } };
  expect(names(sets?.keysOf(owned, caches))).toEqual(['other']);
  expect(names(sets?.keysOf(brokerSet, caches))).toEqual([]);
  expect(names(doubles?.keysOf(double, caches))).toEqual(['T']);
});

test('only changes of the pods of a set matter, not the rest of its status', () => {
  const [, sets] = followsOf(resources.topics);
  const matterOf = (changes: object, phase = 'Ready') => {
    const group = {
      index: 0,
      name: 'g',
      phase,
      members: [{ pod: 'g-0', ready: true }],
      ...changes,
    };
    const status = { phase: 'Updating', groupStatus: [group] };
    return JSON.stringify(sets?.matter?.({ ...cluster(), kind: 'BrokerSet', status }));
  };
  expect(matterOf({ revision: 'b' }, 'Degraded')).toBe(matterOf({}));
  expect(matterOf({}, 'Creating')).not.toBe(matterOf({}));
  expect(matterOf({ master: { pod: 'g-0' } })).not.toBe(matterOf({}));
  expect(matterOf({ members: [{ pod: 'g-0', ready: false }] })).not.toBe(matterOf({}));
});
