import { expect, test } from 'vitest';
import { LiteRoutes } from './lite-routes.ts';

test('a broker group that has vanished keeps its lite topics for ten minutes', () => {
  let nowMs = 0;
  const routes = new LiteRoutes({ monotonicMs: () => nowMs });
  const chosenAmong = (...names: string[]) => {
    const queues = names.map((brokerName) => ({
      brokerName,
      perm: 6,
      readQueues: 1,
      writeQueues: 1,
    }));
    const route = { topic: 'T', brokers: [], queues, orderConfig: undefined };
    return Array.from('stuvwxyz', (liteTopic) => routes.brokerFor(route, liteTopic));
  };
  const before = chosenAmong('a', 'b');
  expect(before).toContain('b');
  nowMs = 599_000;
  expect(chosenAmong('a')).toEqual(before);
  nowMs = 600_000;
  expect(chosenAmong('a')).not.toContain('b');
});
