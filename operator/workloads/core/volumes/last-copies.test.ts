import { expect, test } from 'vitest';
import { exampleClaim, examplePod } from '../fixtures/facts.ts';
import { lastCopies } from './last-copies.ts';

const unit = (name: string, isDeleting: boolean, isInSync?: boolean) => ({
  name,
  pod: examplePod(name),
  claims: [exampleClaim(name, { isDeleting })],
  membership: { group: 'it-0', isInSync, isLeader: false },
});

test('a pod must not stop while its claim is being deleted and nobody else has the data', () => {
  expect([...lastCopies([unit('a', true), unit('b', false, false)])]).toEqual([
    [
      'a',
      'claim data-a-0 is being deleted: its data is lost when pod a-0 stops, unless volume pv-of-a-0 has the reclaim policy Retain',
    ],
  ]);
});

test('it may stop when another member of its group is in sync and keeps its claim', () => {
  expect(lastCopies([unit('a', true), unit('b', false, true)]).size).toBe(0);
  expect(lastCopies([unit('a', true, true), unit('b', true, true)]).size).toBe(2);
});

test('a claim that nobody deletes holds no pod', () => {
  expect(lastCopies([unit('a', false), { ...unit('b', true), pod: undefined }]).size).toBe(0);
});
