/** Through the plan of a broker set, which turns the decisions into files and numbers of pods. */
import { describe, expect, test } from 'vitest';
import { type GroupRestore, groupObjects, type KeyTable } from '../../../manifest/mod.ts';
import { exampleGroup, exampleObserved, exampleSet } from '../brokerset/fixtures/observed.ts';
import type { ObservedGroup } from '../brokerset/observed.ts';
import { plan } from '../brokerset/plan.ts';
import { exampleClaim } from '../core/fixtures/facts.ts';
import { withBuckets } from './groups.ts';

/** `test/backup-options.test.ts` checks the keys with the options of a real broker. */
const keys: KeyTable = {
  isLive: () => false,
  refusals: () => new Map(),
  remarks: () => [],
  liveSettings: () => ({}),
};
const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', secretName: 's3' };
const brokerSet = exampleSet({
  groups: 1,
  replicas: 3,
  controllers: { addresses: ['c:9878'] },
  backup: { s3, schedule: '5 * * * *' },
  restore: { s3, cluster: 'shop', until: '2030-01-31T12:00:00Z' },
});
const metadata = {
  name: 'it',
  uid: '12345678-of-the-set',
  resourceVersion: '1',
  creationTimestamp: '2030-02-01T00:00:00Z',
};
const down = { answers: undefined, pod: undefined, facts: undefined, brokerId: undefined };
const unused = { ...down, set: undefined, file: undefined, claims: [], was: undefined };
const was = (restore?: GroupRestore) => ({
  index: 0,
  name: 'it-0',
  members: [],
  ...(restore && { restore }),
});

function planned(facts: Parameters<typeof exampleGroup>[1], more: object = {}) {
  const group = exampleGroup(0, facts);
  const status = { groupStatus: group.was ? [group.was] : [] };
  const object = { apiVersion: '', kind: '', metadata, status, ...more };
  const groups: readonly ObservedGroup[] = withBuckets([group], object, brokerSet);
  const observed = exampleObserved(groups, { brokerSet, controllers: ['c:9878'], leader: 'c' });
  const { groups: shapes } = plan(observed, keys);
  const [shape] = shapes;
  if (shape === undefined) throw new Error('The group is not planned');
  const set = groupObjects(brokerSet, shape, { version: '1', keys }).at(-1);
  const template = set?.kind === 'StatefulSet' ? set.spec.template : undefined;
  const { replicas: pods, properties: file } = shape;
  return { state: groups[0]?.bucket?.restore, pods, file, template };
}

const first = planned(unused);
const inSync = (isAlive: boolean) => ({
  masterId: 1,
  masterEpoch: 1,
  syncStateSetEpoch: 1,
  replicas: [{ id: 1, address: 'elsewhere:10911', isAlive, isInSync: true }],
});

test('a new group begins with one broker, whose file names the backups', () => {
  expect(first).toMatchObject({ state: 'Restoring', pods: 1 });
  expect(first.file).toMatchObject({
    restoreEndpoint: s3.endpoint,
    restoreGroup: 'shop-0',
    restoreUntil: '2030-01-31T12:00:00Z',
    retentionStartsAt: metadata.creationTimestamp,
    backupId: '12345678',
    backupSchedule: '5 * * * *',
  });
});

test('it stays alone while it restores, even if the controllers know an earlier group', () => {
  const waiting = { ...down, file: first.file, was: was('Restoring'), replicas: inSync(false) };
  expect(planned(waiting)).toEqual(first);
  expect(planned({ ...waiting, file: undefined })).toEqual(first);
});

test('the others start without the options of the restore, and no pod is replaced for that', () => {
  const after = planned({
    ...down,
    file: first.file,
    replicas: inSync(true),
    was: was('Restoring'),
  });
  expect(after).toMatchObject({ state: 'Restored', pods: 3, template: first.template });
  expect(Object.keys(after.file).filter((key) => key.startsWith('restore'))).toEqual([]);
});

test('the file names the backups until the status has the restore, however often its write fails', () => {
  expect(planned({ file: first.file, was: undefined })).toEqual(first);
});

test('a group that is added while another one waits for its restore is restored too', () => {
  const status = { groupStatus: [{ ...was('Restoring'), index: 1 }] };
  expect(planned(unused, { status })).toEqual(first);
});

describe('nothing is restored', () => {
  const restored = planned({ file: first.file, was: was('Restoring') }).file;
  test.each([
    ['after all objects and volumes are lost', { ...unused, was: was('Restored') }, 'Restored'],
    ['if an old file comes back', { ...down, file: first.file, was: was('Restored') }, 'Restored'],
    ['if the status is behind', { ...down, file: restored, was: was('Restoring') }, 'Restored'],
    ['into a group that is added later', { ...unused, was: was() }, undefined],
    ['into volumes from before', { ...unused, claims: [exampleClaim('it-0')] }, 'Skipped'],
  ])('%s', (_name, facts, state) => {
    const { state: found, file } = planned(facts);
    expect([found, file['restoreEndpoint']]).toEqual([state, undefined]);
  });
});

test('the sets of a cluster have its id', () => {
  const owner = { apiVersion: '', kind: '', name: '', uid: 'abcdef01-2', controller: true };
  const { file } = planned(unused, { metadata: { ...metadata, ownerReferences: [owner] } });
  expect(file['backupId']).toBe('abcdef01');
});
