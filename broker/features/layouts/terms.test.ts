import { expect, test } from 'vitest';
import type { LayoutEntry } from '../../../protocol/bodies/mod.ts';
import { merge, NO_ENTRY, propose, versionOf } from './generations.ts';
import { findMissedFrom, TERMS_MAX, withTerm } from './terms.ts';

const OLD = merge(NO_ENTRY, propose(NO_ENTRY, [], 10_000), [0]);
const PROPOSED = propose(OLD, [], 50_000);
const MISSED = { ...PROPOSED, settled: versionOf(PROPOSED) };

function withTerms(...terms: [atMs: number, end: number][]): LayoutEntry {
  return terms.reduce((entry, [atMs, end]) => withTerm(entry, { atMs, ends: [end] }), OLD);
}

test('only the terms after the missed generation have followed the restore', () => {
  const entry = withTerms([20_000, 1], [50_500, 3], [60_000, 5], [70_000, 7]);
  expect(findMissedFrom(entry, MISSED, undefined, [9])).toEqual([5]);
  expect(findMissedFrom(withTerms([20_000, 1]), MISSED, undefined, [9])).toBeUndefined();
});

test('the present term has followed the restore, whatever the clock says', () => {
  expect(findMissedFrom(OLD, MISSED, { atMs: 0, ends: [4] }, [9])).toEqual([4]);
});

test('a generation that waits for this group was not missed', () => {
  expect(findMissedFrom(withTerms([60_000, 5]), PROPOSED, undefined, [9])).toBeUndefined();
});

test('terms without messages take no room, and the others are bounded', () => {
  expect(withTerms([1, 5], [2, 5], [3, 6]).terms?.map(({ atMs }) => atMs)).toEqual([2, 3]);
  const many = Array.from({ length: 2 * TERMS_MAX }, (_, at): [number, number] => [at, at]);
  expect(withTerms(...many).terms).toHaveLength(TERMS_MAX);
});
