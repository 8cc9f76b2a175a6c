/** Tests a producer during restarts of brokers and elections of masters. */

import { describe, expect, test } from 'vitest';
import { topicRouteData } from '../protocol/bodies/mod.ts';
import { PERMISSION } from '../protocol/mod.ts';
import { type Clock, sleep } from '../runtime/mod.ts';
import { type TopicT, withTopic } from '../test/fakes/client/topic-t.ts';
import { type SimulatedServer } from '../test/simulation/clusters/simulated-server.ts';
import { simulated } from '../test/simulation/mod.ts';
import { Producer } from './producer/producer.ts';

interface World extends TopicT {
  readonly clock: Clock;
  /** What the name server's answer says. */
  readonly route: Route;
  /** Not in the route until a test says so. */
  readonly successor: SimulatedServer;
}

interface Route {
  /** The master of each broker group; undefined during an election. */
  readonly masters: Map<string, SimulatedServer | undefined>;
  perm: number;
}

const REPLICA = '127.0.0.1:1';
const message = { topic: 'T', body: 'x' };

/** Broker groups whose masters a test can replace, and a producer that knows their route. */
function world(groups: number, body: (world: World) => Promise<void>): Promise<void> {
  return withTopic({ brokers: groups + 1, queues: 2 }, async (it) => {
    const { brokers, cluster, producer, runtime, tap } = it;
    const successor = brokers.at(-1) as SimulatedServer;
    const masters = new Map(brokers.slice(0, -1).map((broker) => [broker.group ?? '', broker]));
    const route: Route = { masters, perm: PERMISSION.read | PERMISSION.write };
    tap.answer(cluster.server('names0'), ['GET_ROUTEINFO_BY_TOPIC'], () => ({
      code: 0,
      body: topicRouteData.encode(answer(route), 'strict'),
    }));
    await producer.queues('T');
    await body({ ...it, clock: runtime.clock, route, successor });
  });
}

function answer({ masters, perm }: Route) {
  const queues = { perm, readQueueNums: 2, topicSysFlag: 0, writeQueueNums: 2 };
  return {
    ...topicRouteData.fallback(),
    brokerDatas: Array.from(masters, ([brokerName, master]) => ({
      brokerAddrs: new Map([[1, REPLICA], ...(master ? [[0, master.routedAddress] as const] : [])]),
      brokerName,
      cluster: 'c',
      enableActingMaster: false,
    })),
    queueDatas: Array.from(masters.keys(), (brokerName) => ({ brokerName, ...queues })),
  };
}

/** Ends the master of the first group. */
async function killMaster({ brokers: [master] }: World): Promise<string> {
  await master.stop();
  return 'broker-a';
}

/** How long the work takes, whether it succeeds or fails. */
async function timeOf(clock: Clock, work: Promise<unknown>): Promise<number> {
  const fromMs = clock.monotonicMs();
  await Promise.allSettled([work]);
  return clock.monotonicMs() - fromMs;
}

async function sendEight(producer: Producer): Promise<void> {
  for (let count = 0; count < 8; count++) await producer.send(message);
}

describe('with two broker groups', () => {
  test.each([
    ['shows at once that a master is lost', 0],
    ['shows the lost master for a while', 300],
  ])('a group gets its share soon after an election, if the route %s', (_name, staleMs) =>
    world(2, async (here) => {
      const { clock, producer, route, successor } = here;
      const group = await killMaster(here);
      if (staleMs === 0) route.masters.set(group, undefined);
      await sendEight(producer);
      await sleep(clock, staleMs);
      route.masters.set(group, undefined);
      await sleep(clock, 2_000 - staleMs);
      route.masters.set(group, successor);
      await sleep(clock, 1_000);
      await sendEight(producer);
      expect(here.sendsTo(successor)).toHaveLength(4);
    }),
  );

  test('a group gets its share soon after it was gone from the route', () =>
    world(2, async (here) => {
      const { clock, producer, route, successor } = here;
      const group = await killMaster(here);
      route.masters.delete(group);
      await sendEight(producer);
      await sleep(clock, 2_000);
      route.masters.set(group, successor);
      await sleep(clock, 1_000);
      await sendEight(producer);
      expect(here.sendsTo(successor)).toHaveLength(4);
    }));
});

describe('with one broker group', () => {
  test('a send waits for the election of a master', () =>
    world(1, async (here) => {
      const { clock, producer, route, successor } = here;
      const [queue] = await producer.queues('T');
      const group = await killMaster(here);
      route.masters.set(group, undefined);
      const sends = Promise.all([producer.send(message), producer.send(message, { queue })]);
      await sleep(clock, 2_000);
      route.masters.set(group, successor);
      expect(await timeOf(clock, sends)).toBeLessThan(600);
      expect(here.sendsTo(successor)).toHaveLength(2);
    }));

  test('a send that has waited in vain says that there is no master', () =>
    world(1, async (here) => {
      const { clock, producer, route } = here;
      route.masters.set(await killMaster(here), undefined);
      const send = producer.send(message, { timeoutMs: 1_000 });
      const tookMs = await timeOf(clock, send);
      expect(tookMs).toBeGreaterThan(700);
      expect(tookMs).toBeLessThanOrEqual(1_000);
      await expect(send).rejects.toMatchObject({
        name: 'ServiceNotAvailable',
        message: 'Cannot send to "T": broker group "broker-a" has no master now',
        cause: { code: 'Refused' },
      });
    }));

  test('a send to a topic that takes no messages fails at once', () =>
    world(1, async (here) => {
      const { clock, producer, route } = here;
      route.masters.set(await killMaster(here), undefined);
      route.perm = PERMISSION.read;
      const send = producer.send(message);
      expect(await timeOf(clock, send)).toBeLessThan(200);
      await expect(send).rejects.toMatchObject({ name: 'TopicNotFound' });
    }));

  test('a send waits for a broker that restarts', () =>
    world(1, async (here) => {
      const { brokers, clock, producer } = here;
      await killMaster(here);
      const send = producer.send(message);
      await sleep(clock, 1_500);
      const [broker] = brokers;
      broker.start();
      expect(await timeOf(clock, send)).toBeLessThan(300);
      expect(here.sendsTo(broker)).toHaveLength(1);
    }));

  test('a send to a broker that stays away fails within its timeout', () =>
    world(1, async (here) => {
      const { clock, producer } = here;
      await killMaster(here);
      const send = producer.send(message, { timeoutMs: 1_000 });
      expect(await timeOf(clock, send)).toBeLessThanOrEqual(1_000);
      await expect(send).rejects.toMatchObject({ code: 'Refused' });
    }));

  test('an aborted send waits no longer', () =>
    world(1, async (here) => {
      const { clock, producer } = here;
      await killMaster(here);
      const abort = new AbortController();
      const send = producer.send(message, { signal: abort.signal });
      clock.after(500, () => abort.abort(new Error('enough')));
      expect(await timeOf(clock, send)).toBeLessThan(510);
      await expect(send).rejects.toThrow('enough');
    }));
});

test('a wrong address of the name server is told at once', async () => {
  await simulated(1, async (runtime) => {
    await using producer = Producer.start(runtime, { nameServers: '127.0.0.1:1' });
    const startMs = runtime.clock.monotonicMs();
    await expect(producer.send(message)).rejects.toThrow('127.0.0.1:1');
    expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(100);
  });
});
