import { expect, test } from 'vitest';
import { ADMIN, NAME_SERVER } from '../fakes/closed-cluster.ts';
import { World } from './world.ts';

const SECONDS = 6;

test('guesses are slowed on every way in, and the right password waits two seconds at most', () =>
  World.run([], [], async (it) => {
    const { cluster } = it;
    const elsewhere = cluster.simulation.host('elsewhere').boot();
    const waitOf = async (send: () => Promise<{ said: string }>): Promise<number> => {
      const startMs = it.nowMs;
      expect((await send()).said).toBe('OK');
      return Math.round((it.nowMs - startMs) / 1000);
    };
    for (const way of ['master', 'proxy', 'gRPC'] as const) {
      for (const [connections, depth] of [
        [1, 20],
        [60, 1],
      ] as const) {
        const who = await cluster.addUser(`${way}-${depth}`, 'Allow Pub Topic:orders');
        const signedIn = await it.connect(way, who);
        await signedIn();
        const endMs = it.nowMs + SECONDS * 1000;
        let checked = 0;
        const guess = async (send: typeof signedIn): Promise<void> => {
          while (it.nowMs < endMs) {
            const { said } = await send();
            if (said.includes('check signature failed') && it.nowMs < endMs) checked++;
          }
        };
        const guessing = Array.from({ length: connections }, async () => {
          const send = await it.connect(way, { ...who, secretKey: 'guess' });
          await Promise.all(Array.from({ length: depth }, () => guess(send)));
        });
        await cluster.sleep(3000);
        expect(await waitOf(signedIn)).toBe(0);
        expect(await waitOf(await it.connect(way, who, elsewhere))).toBe(0);
        expect(await waitOf(await it.connect(way, ADMIN))).toBe(0);
        // A right guess must not be faster than a wrong one.
        expect(await waitOf(await it.connect(way, who))).toBe(connections === 1 ? 0 : 2);
        await Promise.all(guessing);
        expect(checked).toBeGreaterThan(10);
        expect(checked).toBeLessThan(12 + connections + SECONDS * Math.max(10, connections / 2));
      }
    }
  }));

test('a name server slows guesses too, and closes a connection that has failed for a minute', () =>
  World.run([], [], async ({ cluster }) => {
    const guess = () => cluster.call({ ...ADMIN, secretKey: 'guess' }, { code: 319 }, NAME_SERVER);
    const startMs = cluster.plain.clock.monotonicMs();
    let count = 0;
    while (count < 1000 && (await Promise.all([guess(), guess(), guess()]).catch(() => false))) {
      count += 3;
    }
    expect(count).toBeLessThan(700);
    expect(cluster.plain.clock.monotonicMs() - startMs).toBeGreaterThan(60_000);
  }));
