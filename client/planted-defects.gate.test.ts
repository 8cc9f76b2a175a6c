import { expect, test } from 'vitest';
import { replace } from '../test/planted-defects.ts';
import { type Defect, findDefect } from '../test/simulation/cluster-life/planted-defects.ts';
import { Member } from './consumer/member.ts';
import { Progress } from './consumer/progress.ts';
import { BrokerPin } from './producer/queue-choice.ts';

const defects: Record<string, Defect> = {
  'a client commits what its handlers have not finished': {
    found: /^(?:lost|lag too low)/,
    seed: 23,
    plant: () =>
      replace(Progress.prototype, 'begin', (real) => (_messages, next) => real([], next)),
  },

  'a client drops a message whose handler has failed': {
    found: /^lost/,
    seed: 87,
    plant: () => replace(Member.prototype, 'handBack', () => () => Promise.resolve(true)),
  },

  'an idempotent producer repeats a send in another broker group': {
    found: /^twice/,
    seed: 250,
    plant: () => replace(BrokerPin.prototype, 'noteDoubt', () => () => undefined),
  },
};

test.each(Object.entries(defects))('a life of a cluster finds: %s', async (_, defect) => {
  expect(await findDefect(defect)).toMatch(defect.found);
});
