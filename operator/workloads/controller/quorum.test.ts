import { expect, test } from 'vitest';
import { planQuorum } from './quorum.ts';

const ids = (count: number): string[] =>
  Array.from({ length: count }, (_, ordinal) => `n${ordinal}`);
const plan = (wanted: number, replicas: number | undefined, voters: string[] | undefined) =>
  planQuorum({
    wanted,
    set: replicas === undefined ? undefined : { replicas },
    present: replicas ?? 0,
    voters,
  });

test('new controllers start together', () => {
  expect(plan(3, undefined, undefined)).toEqual({ pods: 3, peers: 3 });
});

test('further ones join one after another, each when all before have a vote', () => {
  expect(plan(3, 1, ids(1))).toEqual({ pods: 2, peers: 2 });
  expect(plan(3, 2, ids(1))).toEqual({ pods: 2, peers: 2 });
  expect(plan(3, 2, ids(2))).toEqual({ pods: 3, peers: 3 });
  expect(plan(3, 1, undefined)).toEqual({ pods: 1, peers: 1 });
});

test('they lose their votes first and then their pods', () => {
  expect(plan(3, 5, ids(5))).toEqual({ pods: 5, peers: 3 });
  expect(plan(3, 5, ids(4))).toEqual({ pods: 4, peers: 3 });
  expect(plan(3, 5, ids(3))).toEqual({ pods: 3, peers: 3 });
  expect(plan(3, 5, undefined)).toEqual({ pods: 5, peers: 3 });
});
