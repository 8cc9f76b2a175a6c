import { expect, test } from 'vitest';
import { type ClaimFacts, claimFacts, type LiveClaim } from '../claim-facts.ts';
import { exampleClaim } from '../fixtures/facts.ts';
import { claimsToGuard } from './plan.ts';

const claim = (annotations: Readonly<Record<string, string>>): LiveClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: {
    name: 'data-it-0-0',
    uid: '1',
    resourceVersion: '1',
    creationTimestamp: '2020-01-01T00:00:00Z',
    annotations,
  },
  spec: {},
});

test('claims of ours that Argo CD could delete are guarded, others left alone', () => {
  const of = (name: string, facts: Partial<ClaimFacts> = {}): ClaimFacts =>
    exampleClaim('it-0', { name, isGuarded: false, ...facts });
  const claims = [
    of('ours'),
    of('guarded', { isGuarded: true }),
    of('going', { isDeleting: true }),
    of('foreign', { owner: 'BrokerSet/mq/other/it-0/it' }),
  ];
  const owner = { claims, dataOwner: 'BrokerSet/mq/it/it-0/it' };
  expect(claimsToGuard([owner]).map(({ claim: name }) => name)).toEqual(['ours']);
});

test('a claim is guarded by both annotations, whatever a person has made of them', () => {
  const compare = { 'argocd.argoproj.io/compare-options': 'IgnoreExtraneous' };
  const sync = { 'argocd.argoproj.io/sync-options': 'Prune=confirm' };
  expect(claimFacts(claim(compare)).isGuarded).toBe(false);
  expect(claimFacts(claim({ ...compare, ...sync })).isGuarded).toBe(true);
});
