import { expect, test } from 'vitest';
import { replace } from '../test/planted-defects.ts';
import { type Defect, findDefect } from '../test/simulation/cluster-life/planted-defects.ts';
import { Routes, type TopicQueues } from './routes.ts';

const defects: Record<string, Defect> = {
  'a name server keeps the first number of queues of a topic': {
    found: /^change missed/,
    seed: 142,
    plant() {
      const firsts = new Map<string, TopicQueues>();
      return replace(Routes.prototype, 'register', (real) => (registration, nowMs) => {
        const topics = new Map(registration.topics);
        for (const [name, queues] of topics) {
          topics.set(name, firsts.getOrInsert(name, queues));
        }
        return real({ ...registration, topics }, nowMs);
      });
    },
  },

  'a name server hides the last queue from consumers': {
    found: /^lost/,
    seed: 18,
    plant: () =>
      replace(Routes.prototype, 'register', (real) => (registration, nowMs) => {
        const topics = new Map(registration.topics);
        for (const [name, queues] of topics) {
          topics.set(name, { ...queues, readQueueNums: Math.max(1, queues.readQueueNums - 1) });
        }
        return real({ ...registration, topics }, nowMs);
      }),
  },
};

test.each(Object.entries(defects))('a life of a cluster finds: %s', async (_, defect) => {
  expect(await findDefect(defect)).toMatch(defect.found);
});
