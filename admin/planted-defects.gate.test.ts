import { expect, test } from 'vitest';
import { Admin } from '../client/mod.ts';
import { replace } from '../test/planted-defects.ts';
import { type Defect, findDefect } from '../test/simulation/cluster-life/planted-defects.ts';

const defects: Record<string, Defect> = {
  'the admin layer changes a topic only in the first broker group': {
    found: /^change missed/,
    seed: 4,
    plant() {
      const firsts = new Map<string, string | undefined>();
      return replace(Admin.prototype, 'putTopic', (real) => async (request) => {
        const { broker, topic, writeQueues } = request;
        const isFirst = firsts.getOrInsert(`${topic} ${writeQueues}`, broker) === broker;
        return isFirst ? real(request) : [];
      });
    },
  },

  'the admin layer reports a deletion that it has not sent': {
    found: /^(?:change missed|undeleted)/,
    seed: 101,
    plant: () => replace(Admin.prototype, 'deleteTopic', () => () => Promise.resolve([])),
  },
};

test.each(Object.entries(defects))('a life of a cluster finds: %s', async (_, defect) => {
  expect(await findDefect(defect)).toMatch(defect.found);
});
