/** A server whose time passes while it handles requests, with clients whose requests are costly. */
import { expect, test } from 'vitest';
import { nameServerRequests } from '../../../protocol/mod.ts';
import { type Clock, type Runtime, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import type { Handlers } from '../dispatcher.ts';
import { listen, moment, Peer } from '../fixtures/peer.ts';
import { Cost } from './request-cost.ts';

const CHEAP = nameServerRequests.GET_BROKER_CLUSTER_INFO.code;
const COSTLY = nameServerRequests.GET_ALL_TOPIC_LIST_FROM_NAMESERVER.code;
const WAITING = nameServerRequests.GET_SYSTEM_TOPIC_LIST_FROM_NS.code;
const LARGE = { note: 'x'.repeat(20_000) };
const COSTLY_MS = 10;

/** `turns` has the work of each turn, in milliseconds. */
async function slowServer(runtime: Runtime) {
  const { clock } = runtime;
  const work = { ms: 0, turns: [0], atLastCheap: 0 };
  const working: Clock = {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs() + work.ms,
    after: (delayMs, run) => clock.after(delayMs, run),
    every: (periodMs, run) => clock.every(periodMs, run),
    // Input arrives between two turns.
    endOfTurn: (run) => void clock.after(1, run),
  };
  const costly = () => {
    work.ms += COSTLY_MS;
    work.turns.push((work.turns.pop() ?? 0) + COSTLY_MS);
    return {};
  };
  const gate = Promise.withResolvers<void>();
  const handlers: Partial<Handlers<typeof nameServerRequests>> = {
    GET_SYSTEM_TOPIC_LIST_FROM_NS: async ({ connection }) => {
      await gate.promise;
      return connection.goOn(true, costly);
    },
    GET_BROKER_CLUSTER_INFO: () => {
      work.atLastCheap = work.ms;
      return {};
    },
    GET_ALL_TOPIC_LIST_FROM_NAMESERVER: ({ command }) => {
      if (command.fields['note'] === undefined) return costly();
      work.atLastCheap = work.ms;
      return {};
    },
  };
  await listen(
    { ...runtime, clock: working },
    { handlers, afterAnswers: () => work.turns.push(0) },
  );
  return Object.assign(work, { endWaits: gate.resolve });
}

test('hundreds of clients with costly requests make no turn long, and delay only each other', () =>
  simulated(1, async (runtime) => {
    const work = await slowServer(runtime);
    const good = await Peer.connect(runtime);
    good.ask(CHEAP);
    const costly = await Promise.all(Array.from({ length: 600 }, () => Peer.connect(runtime)));
    const newcomers = [await Peer.connect(runtime), await Peer.connect(runtime)];
    await moment(runtime);
    for (let round = 1; round <= 4; round++) {
      for (const peer of costly) peer.ask(COSTLY);
      await sleep(runtime.clock, 5);
      const askedAtMs = work.ms;
      if (round % 2 === 0) good.ask(COSTLY, LARGE);
      else good.ask(CHEAP);
      newcomers[round - 1]?.ask(CHEAP);
      await sleep(runtime.clock, 1000);
      expect(work.atLastCheap - askedAtMs).toBeLessThan(1000);
      expect([good, ...costly].map(({ received }) => received.length)).toEqual([
        round + 1,
        ...costly.map(() => round),
      ]);
    }
    expect(Math.max(...work.turns)).toBeLessThan(300);
  }));

test('requests that end their wait together take turns, and those of a connection keep their order', () =>
  simulated(1, async (runtime) => {
    const work = await slowServer(runtime);
    const peers = await Promise.all(Array.from({ length: 100 }, () => Peer.connect(runtime)));
    for (const peer of peers) for (const opaque of [1, 2, 3]) peer.ask(WAITING, {}, opaque);
    await moment(runtime);
    work.endWaits();
    peers[99]?.ask(CHEAP, {}, 4);
    await sleep(runtime.clock, 1000);
    expect(Math.max(...work.turns)).toBeLessThan(300);
    expect(peers.flatMap(({ received }) => received)).toHaveLength(301);
    expect(peers[99]?.received.map(({ opaque }) => opaque).toSorted()).toEqual([1, 2, 3, 4]);
    expect(work.atLastCheap).toBeGreaterThan(2900);
  }));

test('one slow request does not make a connection costly, but three in a row do', () => {
  const cost = new Cost();
  const expected = [0.01, 30, 0.01, 8, 9, 10, 0.01].map((ms) => {
    cost.note(ms);
    return cost.expectedMs;
  });
  expect(expected).toEqual([0, 0, 0, 0, 0, 8, 0]);
});
