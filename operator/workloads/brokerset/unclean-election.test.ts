import { expect, test } from 'vitest';
import { NOW_MS } from '../core/fixtures/facts.ts';
import { exampleFacts, exampleGroup, exampleObserved } from './fixtures/observed.ts';
import { planElections } from './unclean-election.ts';

const GENERATION = 1_000_000;
const SAFE = {
  isFollowing: true,
  isOtherGroupPrimary: false,
  isAlive: true,
  offsetMax: 0,
  masterEpoch: GENERATION + 3,
  primary: { isServing: true, epoch: 5, logEnd: 900 } as object | undefined,
};

function planFor(change: Partial<typeof SAFE>) {
  const { isAlive, masterEpoch, offsetMax, primary, ...facts } = { ...SAFE, ...change };
  const replicas = [{ id: 2, address: 'it-0-0.it-0:1', isAlive, isInSync: false }];
  const noMasterSince = new Date(NOW_MS - 600_000).toISOString();
  const group = exampleGroup(0, {
    facts: exampleFacts({ offsetMax }),
    replicas: { masterId: undefined, masterEpoch, syncStateSetEpoch: 1, replicas },
    preview: { brokerId: 2, masterEpoch, hasCompleteBroker: false, lostBytes: 900, unknown: [1] },
    was: { index: 0, name: 'it-0', phase: 'Degraded', members: [], noMasterSince },
    ...(primary && { peerSite: { own: primary } as never }),
  });
  const other = exampleGroup(1, {
    site: { own: { isPrimary: facts.isOtherGroupPrimary } } as never,
  });
  const { action, stall } = planElections(
    exampleObserved([group, other], { site: facts as never }),
  );
  return [action?.kind, stall?.reason];
}

test('a standby with empty stores needs no person while the primary serves its log', () => {
  expect(planFor({})).toEqual(['ForceElection', undefined]);
});

test.each<[string, Partial<typeof SAFE>]>([
  ['this site was the primary', { isFollowing: false }],
  ['this site is the primary of another group', { isOtherGroupPrimary: true }],
  ['a broker is down', { isAlive: false }],
  ['a broker has a log', { offsetMax: 100 }],
  ['the controllers are in the generation of the primary', { masterEpoch: 9 }],
  ['the primary does not answer', { primary: undefined }],
  ['the primary does not serve', { primary: { ...SAFE.primary, isServing: false } }],
  ['the primary has less than this site had', { primary: { ...SAFE.primary, logEnd: 899 } }],
])('a person decides if %s', (_name, change) => {
  expect(planFor(change)).toEqual([undefined, 'UncleanElectionNeeded']);
});
