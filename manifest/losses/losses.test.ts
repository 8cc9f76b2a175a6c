import { expect, test } from 'vitest';
import { type KindName, kinds } from '../kinds/kinds.ts';
import { readObject } from '../reading/read-object.ts';
import { COMPONENT_BLOCKS } from './cluster.ts';
import type { Decisions } from './decision.ts';
import { decisions, findLosses, losingFieldsOf } from './losses.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

function fieldsOf({ properties = {} }: Schema, path = ''): string[] {
  return Object.entries(properties).flatMap(([name, field]) =>
    field.properties === undefined || field['x-kubernetes-preserve-unknown-fields']
      ? [path + name]
      : fieldsOf(field, `${path}${name}.`),
  );
}

function decidedOf(table: Decisions, path = ''): string[] {
  return Object.entries(table).flatMap(([name, decision]) =>
    typeof decision === 'object' ? decidedOf(decision.fields, `${path}${name}.`) : [path + name],
  );
}

const specSchemaOf = (kind: KindName): Schema =>
  (kinds[kind].schema as Schema).properties?.['spec'] ?? {};

test.each(Object.keys(kinds) as KindName[])('each field of %s has a decision', (kind) => {
  const isOwn = (path: string) =>
    kind !== 'RocketMQCluster' || !Object.hasOwn(COMPONENT_BLOCKS, path.split('.')[0] ?? '');
  const fields = fieldsOf(specSchemaOf(kind)).filter(isOwn);
  expect(decidedOf(decisions[kind]).sort()).toEqual(fields.sort());
});

test.each(Object.entries(COMPONENT_BLOCKS))('the fields of `%s` are those of %s', (name, kind) => {
  const block = specSchemaOf('RocketMQCluster').properties?.[name] ?? {};
  const decided = decidedOf(decisions[kind]);
  const others = fieldsOf(block.items ?? block).filter((path) => !decided.includes(path));
  // A set with another name is a removed set.
  expect(others).toEqual({ BrokerSet: ['name'], Proxy: ['autoscaled'] }[kind as string] ?? []);
});

function manifestOf(kind: KindName, spec: object) {
  const metadata = { name: 'shop', namespace: 'team' };
  const read = readObject(kind, { apiVersion: 'gantrymq.io/v1', kind, metadata, spec });
  if (!('manifest' in read)) throw new Error(read.message);
  return read.manifest;
}

const lossesOf = (kind: KindName, before: object, now: object): string[] =>
  findLosses(manifestOf(kind, before), manifestOf(kind, now)).map(
    ({ path, message }) => `${path}: ${message}`,
  );

const s3 = { endpoint: 'https://s3.example.com', bucket: 'shop', secretName: 's3' };
const main = { name: 'main', replicas: 3, retentionHours: 2160 };
const full = {
  tls: { mode: 'Enforcing' },
  auth: { enabled: true },
  backup: { s3 },
  proxy: {},
  brokerSets: [main],
};

test('a short manifest names each thing that it would strip, once', () => {
  expect(lossesOf('RocketMQCluster', full, { brokerSets: [{ name: 'main' }] })).toEqual([
    'spec.tls.mode: Enforcing → Disabled: connections need no TLS',
    'spec.auth.enabled: true → left out: whoever reaches the cluster may send, read and delete',
    'spec.backup: no more backups are taken',
    'spec.brokerSets[main].replicas: 3 → 1: each message has fewer copies',
    'spec.brokerSets[main].retentionHours: 2160 → 72: older messages are deleted',
  ]);
});

test.each<[string, object, RegExp]>([
  ['a renamed set', { brokerSets: [{ ...main, name: 'new' }] }, /^spec.brokerSets\[main\]: left/],
  ['a proxy with weaker TLS of its own', { proxy: { tls: { mode: 'Disabled' } } }, /needs? no TLS/],
  ['one controller', { controller: { replicas: 1 } }, /controller.replicas: 3 → 1/],
  ['another bucket', { backup: { s3: { ...s3, bucket: 'other' } } }, /backup.s3.bucket: changed/],
  ['logOnly', { auth: { enabled: true, logOnly: true } }, /logOnly: left out → true/],
  ['deleted volumes', { deletionPolicy: 'Delete' }, /deletionPolicy: Retain → Delete/],
  [
    'a key of config in another spelling',
    { brokerSets: [{ ...main, config: { cleanFileForciblyEnable: ' TRUE' } }] },
    /config: cleanFileForciblyEnable left out → true/,
  ],
  [
    'a backup of the set that is shorter',
    { brokerSets: [{ ...main, backup: { s3, retentionDays: 2 } }] },
    /retentionDays: 30 → 2/,
  ],
])('%s is a loss', (_, change, expected) => {
  expect(lossesOf('RocketMQCluster', full, { ...full, ...change })[0]).toMatch(expected);
});

test.each<[string, object]>([
  ['more of everything', { brokerSets: [{ ...main, replicas: 5, retentionHours: 9000 }] }],
  ['fewer groups, which are drained', { brokerSets: [{ ...main, groups: 0 }] }],
  ['a default that is written out', { brokerSets: [{ ...main, durability: 'Quorum' }] }],
  ['a second set', { brokerSets: [{ name: 'first' }, main] }],
  ['no proxy', { proxy: undefined }],
  ['new tiered storage', { tiering: { s3, historyReplicas: 0 } }],
  [
    'the backup moves into the set',
    { backup: undefined, brokerSets: [{ ...main, backup: { s3 } }] },
  ],
])('%s is no loss', (_, change) => {
  const now = JSON.parse(JSON.stringify({ ...full, ...change })) as object;
  expect(lossesOf('RocketMQCluster', full, now)).toEqual([]);
});

test.each([
  [undefined],
  [{ s3: { ...s3, prefix: 'other' } }],
  [{ s3: { ...s3, bucket: 'other' } }],
  [{ s3, discard: true }],
])('tiered storage that becomes %j is a loss', (tiering) => {
  const now = { ...full, ...(tiering && { tiering }) };
  expect(lossesOf('RocketMQCluster', { ...full, tiering: { s3 } }, now)).toEqual([
    expect.stringMatching(/^spec.tiering/),
  ]);
});

test('a new proxy is judged by what it would inherit', () => {
  const { proxy: _none, ...without } = full;
  const added = (proxy: object) => lossesOf('RocketMQCluster', without, { ...without, proxy });
  expect(added({ replicas: 3 })).toEqual([]);
  expect(added({ tls: { mode: 'Disabled' } }).join()).toContain('no TLS');
});

test('no step from an open cluster to a closed one is a loss', () => {
  const steps = [
    { tls: { mode: 'Disabled' }, auth: { enabled: false } },
    { tls: { mode: 'Permissive' }, auth: { enabled: true, logOnly: true } },
    { tls: { mode: 'Enforcing' }, auth: { enabled: true } },
  ].map((step) => ({ ...full, ...step }));
  for (const [at, before] of steps.entries()) {
    for (const now of steps.slice(at)) expect(lossesOf('RocketMQCluster', before, now)).toEqual([]);
  }
});

const shop = { podSelector: { matchLabels: { app: 'shop' } } };
const team = { namespaceSelector: { matchLabels: { team: 'a' } } };

test.each<[object[], object[], number]>([
  [[shop], [shop, team], 0],
  [[shop], [], 0],
  [[team], [{ ...team, ...shop }], 0],
  [[shop], [{ podSelector: {} }], 1],
  [[shop], [{ ...shop, namespaceSelector: {} }], 1],
  [[{ ...team, ...shop }], [team], 1],
  [[shop], [shop, { namespaceSelector: {} }], 1],
  [[shop], [shop, { ipBlock: { cidr: '0.0.0.0/0' } }], 1],
])('clients from %j to %j have %i losses', (before, now, count) => {
  const of = (clients: object[]) => ({ ...full, networkPolicy: { enabled: true, clients } });
  expect(lossesOf('RocketMQCluster', of(before), of(now))).toHaveLength(count);
});

test.each<[string[] | undefined, number]>([
  [['192.0.2.0/24', '198.51.100.0/24'], 0],
  [['0.0.0.0/0'], 1],
  [[], 1],
  [undefined, 1],
])('the source ranges %j have %i losses', (ranges, count) => {
  const of = (sourceRanges?: string[]) => ({
    ...full,
    external: { type: 'LoadBalancer', ...(sourceRanges && { sourceRanges }) },
  });
  expect(lossesOf('RocketMQCluster', of(['192.0.2.0/24']), of(ranges))).toHaveLength(count);
});

test.each<[object, object, number]>([
  [{ retentionHours: 100 }, {}, 1],
  [{ retentionHours: 100 }, { retentionHours: 200 }, 0],
  [{ retentionHours: 100 }, { attributes: { 'retention.hours': '100' } }, 0],
  [{ attributes: { 'retention.hours': '100' } }, { attributes: { 'retention.hours': '9' } }, 1],
  [{}, { retentionHours: 1 }, 1],
  [{}, { deletionPolicy: 'Delete' }, 1],
])('a topic from %j to %j has %i losses', (before, now, count) => {
  const base = { clusterRef: { name: 'shop' } };
  expect(lossesOf('Topic', { ...base, ...before }, { ...base, ...now })).toHaveLength(count);
});

test('neither a loss nor the fields that claims remember show a password', () => {
  const base = { nameServers: { ref: { name: 'shop' } } };
  const credentials = '{"accessKey":"servers","secretKey":"top-secret"}';
  const config = {
    innerClientAuthenticationCredentials: credentials,
    tlsKeyPassword: 'top-secret',
  };
  const texts = [
    ...lossesOf('BrokerSet', { ...base, config }, base),
    JSON.stringify(losingFieldsOf(manifestOf('BrokerSet', { ...base, config }))),
  ];
  expect(texts).toHaveLength(2);
  for (const text of texts) expect(text).toMatch(/^(?!.*top-secret).*innerClientAuth/);
});
