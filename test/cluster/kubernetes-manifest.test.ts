import { expect, test } from 'vitest';
import { manifestOf } from './kubernetes-manifest.ts';
import type { ClusterSpec } from './spec.ts';

const ONE = [{ name: 'a' }];

test('numbered groups share a broker set, and settings become its config', () => {
  const group = { replication: 'dledger', settings: ['a=of=group'] } as const;
  const groups = ['main-0', 'main-1', 'side'].map((name) => ({ name, ...group }));
  const { spec } = JSON.parse(manifestOf({ groups, settings: { all: ['a=1', 'b=2'] } }));
  const common = { replicas: 3, election: 'DLedger', config: { a: 'of=group', b: '2' } };
  expect(spec).toMatchObject({
    nameServer: { replicas: 1, config: { a: '1', b: '2' } },
    brokerSets: [
      { name: 'main', groups: 2, ...common },
      { name: 'side', groups: 1, ...common },
    ],
  });
});

test.each<[string, ClusterSpec]>([
  ['a second site', { groups: ONE, hasStandby: true }],
  ['always have name servers', { groups: ONE, nameServers: 0 }],
  ['always elected', { groups: [{ name: 'a', replication: 'configured' }] }],
  ['controllers manage', { groups: [...ONE, { name: 'b', replication: 'controllers' }] }],
  ['numbered from 0', { groups: [{ name: 'a-1' }] }],
  ['are equal', { groups: [{ name: 'a-0' }, { name: 'a-1', replication: 'dledger' }] }],
])('what a manifest cannot say is refused: %s', (reason, spec) => {
  expect(() => manifestOf(spec)).toThrow(reason);
});
