import { describe, expect, test } from 'vitest';
import { MASTER_ID } from '../../protocol/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { type TopicRoute } from './route.ts';
import { Routes } from './routes.ts';

const POLL_MS = 30_000;
const FIRST_PAUSES = [200, 300, 450, 675];

interface World {
  readonly clock: Clock;
  readonly routes: Routes;
  /** Broker groups with their master's address, as the name server knows them. */
  readonly groups: Map<string, string | undefined>;
  /** The pauses between lookups since the last call. */
  readonly pauses: () => number[];
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return simulated(1, async ({ clock }) => {
    const groups = new Map<string, string | undefined>([
      ['a', 'a:1'],
      ['b', 'b:1'],
    ]);
    let askedMs: number[] = [];
    const findRoute = (topic: string): Promise<TopicRoute> => {
      askedMs.push(clock.monotonicMs());
      return Promise.resolve(routeTo(topic, groups));
    };
    const routes = new Routes(clock, { findRoute }, POLL_MS);
    const pauses = (): number[] => {
      const found = askedMs.slice(1).map((atMs, index) => Math.round(atMs - (askedMs[index] ?? 0)));
      askedMs = [];
      return found;
    };
    await routes.find('T');
    pauses();
    await body({ clock, routes, groups, pauses });
    routes.close();
  });
}

function routeTo(topic: string, groups: World['groups']): TopicRoute {
  const brokers = Array.from(groups, ([brokerName, master]) => ({
    brokerName,
    cluster: 'c',
    addresses: new Map(master === undefined ? [] : [[MASTER_ID, master]]),
  }));
  return { topic, brokers, queues: [], orderConfig: undefined };
}

describe('a route', () => {
  test.each([
    ['has no master', (groups: World['groups']) => groups.set('a', undefined)],
    ['is gone', (groups: World['groups']) => groups.delete('a')],
  ])('in which a group %s is looked up soon, until the master is back', (_name, lose) =>
    world(async ({ clock, routes, groups, pauses }) => {
      lose(groups);
      await routes.refresh('T');
      await sleep(clock, 1_000);
      groups.set('a', 'a:2');
      await sleep(clock, 10_000);
      expect(pauses()).toEqual(FIRST_PAUSES);
    }),
  );

  test('in which a master stays away is soon looked up as seldom as any other', () =>
    world(async ({ clock, routes, groups, pauses }) => {
      groups.set('a', undefined);
      await routes.refresh('T');
      await sleep(clock, 4 * POLL_MS);
      expect(pauses().length).toBeLessThan(20);
      await sleep(clock, 3 * POLL_MS + 1);
      expect(pauses()).toEqual([POLL_MS, POLL_MS]);
    }));

  test('is looked up no more once the client is closed', () =>
    world(async ({ clock, routes, groups, pauses }) => {
      groups.set('a', undefined);
      await routes.refresh('T');
      routes.close();
      await sleep(clock, POLL_MS);
      expect(pauses()).toEqual([]);
    }));

  test('is looked up for the address of any of its brokers', () =>
    world(async ({ clock, routes, groups }) => {
      groups.set('a', 'a:2');
      routes.refreshAllWith('c:1');
      await sleep(clock, 10);
      expect(await routes.find('T')).toEqual(routeTo('T', new Map([...groups, ['a', 'a:1']])));
      routes.refreshAllWith('b:1');
      await sleep(clock, 10);
      expect(await routes.find('T')).toEqual(routeTo('T', groups));
    }));
});
