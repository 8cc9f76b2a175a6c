import { expect, test } from 'vitest';
import type { StorageSpec } from '../../../../manifest/mod.ts';
import { durableCondition, volumesCondition } from './condition.ts';

const storage: StorageSpec = {
  size: '1Gi',
  migrate: false,
  accessModes: ['ReadWriteOnce'],
  retention: { whenDeleted: 'Retain', whenScaled: 'Retain' },
};

test('the reason is the problem that a person has to solve, if there is one; the message has all problems', () => {
  const problems = [
    { reason: 'Expanding', message: 'grows' },
    { reason: 'ForeignClaim', message: 'not ours' },
  ] as const;
  expect(volumesCondition({ storage, problems, missing: ['a'] })).toMatchObject({
    status: 'False',
    reason: 'ForeignClaim',
    message: 'grows; not ours',
  });
});

test('volumes are ready when none is missing or has a problem, or when none are wanted', () => {
  const fine = { storage, problems: [], missing: [] };
  expect(volumesCondition(fine).reason).toBe('Bound');
  expect(volumesCondition({ ...fine, missing: ['a'] }).reason).toBe('Pending');
  const ephemeral = { ...storage, ephemeral: {} };
  expect(volumesCondition({ ...fine, storage: ephemeral }).reason).toBe('NoVolumes');
  expect(durableCondition(ephemeral).status).toBe('False');
  expect(durableCondition(storage).status).toBe('True');
});
