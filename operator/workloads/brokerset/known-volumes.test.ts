import { describe, expect, test } from 'vitest';
import { exampleClaim, NOW_MS } from '../core/fixtures/facts.ts';
import { exampleFacts, exampleGroup } from './fixtures/observed.ts';
import { knownVolumes } from './known-volumes.ts';
import type { ObservedGroup } from './observed.ts';

const OLD = 'uid-of-data-it-0-0';
const newClaim = exampleClaim('it-0', { uid: 'new', createdAtMs: NOW_MS - 60_000 });
const was = (...volumes: string[]) => ({ index: 0, name: 'it-0', members: [], volumes });
const empty = exampleFacts({ offsetMax: 0, oldestMessageMs: NOW_MS });

const volumesOf = (facts: Parameters<typeof exampleGroup>[1], seen = '') =>
  knownVolumes(exampleGroup(0, facts), { 'gantrymq.io/loss-seen': seen });

describe('a group', () => {
  test('has a known volume once it has messages', () => {
    expect(volumesOf({ brokers: [{ facts: empty }] })).toEqual({ uids: [] });
    expect(volumesOf({})).toEqual({ uids: [OLD] });
  });

  test('that does not answer keeps what is known', () => {
    expect(volumesOf({ answers: undefined, was: was('a') })).toEqual({ uids: ['a'] });
  });

  test('says that it began with an empty volume until a person has seen it', () => {
    const facts = { claims: [newClaim], was: was(OLD), brokers: [{ facts: empty }] };
    const { uids, loss } = volumesOf(facts);
    expect(uids).toEqual([OLD]);
    expect(loss).toEqual({
      reason: 'Emptied',
      message:
        'group it-0 began with an empty volume at 1970-01-12T13:45:40Z: all messages that it had are lost, unless you restore a backup from before that time. When you have seen this, annotate the BrokerSet with gantrymq.io/loss-seen=new',
    });
    const later = { brokers: [{ facts: exampleFacts({ oldestMessageMs: NOW_MS - 1000 }) }] };
    expect(volumesOf({ ...facts, ...later }).loss).toBeDefined();
    expect(volumesOf(facts, 'other, new')).toEqual({ uids: ['new'] });
  });

  test('goes on saying so while it does not answer', () => {
    const facts = { claims: [newClaim], was: was(OLD) };
    const { loss } = volumesOf({ ...facts, brokers: [{ facts: empty }] });
    const silent = exampleGroup(0, {
      ...facts,
      brokers: [{ answers: undefined, facts: undefined }],
    });
    expect(knownVolumes(silent, {}).loss).toBeUndefined();
    expect(knownVolumes(silent, {}, [{ message: loss?.message } as never]).loss).toEqual(loss);
  });

  test('names a former volume that is left, instead of advising a restore', () => {
    const [former] = exampleGroup(0).brokers;
    if (former === undefined) throw new TypeError('the group has no broker');
    const late = { ...former, membership: { group: 'it-0', isInSync: false, isLeader: false } };
    const brokers = [late, { ...former, claims: [newClaim], facts: empty }];
    expect(knownVolumes({ name: 'it-0', brokers, was: was(OLD) }, {}).loss?.message).toContain(
      'it does not serve its former messages, which may still be on data-it-0-0. When',
    );
  });

  test('says nothing about a volume that was restored', () => {
    const facts = { claims: [newClaim], was: was(OLD), brokers: [{ facts: exampleFacts() }] };
    expect(volumesOf(facts)).toEqual({ uids: ['new'] });
  });

  test('loses nothing while one of its brokers keeps its volume', () => {
    const group: ObservedGroup = exampleGroup(0, { was: was(OLD) });
    const [master] = group.brokers;
    if (master === undefined) throw new TypeError('the group has no broker');
    const copy = { ...master, claims: [newClaim], brokerId: 1 };
    const inSync = { group: 'it-0', isInSync: true, isLeader: false };
    const brokers = [master, { ...copy, membership: inSync }];
    expect(knownVolumes({ ...group, brokers }, {})).toEqual({ uids: [OLD, 'new'] });
    const late = { ...copy, membership: { ...inSync, isInSync: false } };
    expect(knownVolumes({ ...group, brokers: [master, late] }, {})).toEqual({ uids: [OLD, 'new'] });
  });

  test('loses nothing when its master changes while the controllers do not answer', () => {
    const [first] = exampleGroup(0).brokers;
    if (first === undefined) throw new TypeError('the group has no broker');
    const withMaster = (index: number, known: readonly string[]) => {
      const brokers = [first, { ...first, claims: [newClaim], facts: empty }].map((one, at) => ({
        ...one,
        membership: { group: 'it-0', isInSync: undefined, isLeader: at === index },
      }));
      return knownVolumes({ name: 'it-0', brokers, was: was(...known) }, {});
    };
    expect(withMaster(1, withMaster(0, [OLD, 'new']).uids)).toEqual({ uids: [OLD, 'new'] });
  });
});
