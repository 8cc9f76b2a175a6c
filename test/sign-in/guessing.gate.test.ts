import { expect, test } from 'vitest';
import { ADMIN } from '../cluster/spec.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import { TOKENS, WAYS, World } from './world.ts';

const SECONDS = 6;
const CHECKED = 'Cannot sign in as User';
const GUESS = { ...ADMIN, secretKey: 'guess' };

test('guesses are slowed on every way in, and the right password waits a second at most', () =>
  World.run([], [], async (it) => {
    const { cluster } = it;
    const elsewhere = cluster.simulation.host('elsewhere').boot();
    const waitOf = async (send: () => Promise<{ said: string }>): Promise<number> => {
      const startMs = it.nowMs;
      expect((await send()).said).toBe('OK');
      return Math.round((it.nowMs - startMs) / 1000);
    };
    for (const way of ['master', 'proxy', 'gRPC', 'HTTP'] as const) {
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
            if (said.includes(CHECKED) && it.nowMs < endMs) checked++;
            else await cluster.sleep(300);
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
        expect(await waitOf(await it.connect(way, who))).toBe(connections === 1 ? 0 : 1);
        await Promise.all(guessing);
        expect(checked).toBeGreaterThan(10);
        expect(checked).toBeLessThan(12 + connections + SECONDS * Math.max(10, connections));
      }
    }
  }));

test('the right password or token does not wait behind the old requests of its connection', () =>
  World.run([], TOKENS, async (it) => {
    // A connection of HTTP/1 has one open request.
    for (const way of WAYS.filter((one) => one !== 'HTTP')) {
      await it.addUser(way, { tokenSubject: `corp:${way}` });
      for (const right of [{ secretKey: `${way}-password` }, it.withToken(way, 900_000)]) {
        const who = it.withToken(way, -2000);
        const send = await it.connect(way, who);
        const old = Array.from({ length: 80 }, send);
        await it.cluster.sleep(500);
        Object.assign(who, right);
        const startMs = it.nowMs;
        expect((await send()).said).toBe('OK');
        expect(it.nowMs - startMs).toBeLessThan(200);
        for (const { said } of await Promise.all(old)) expect(said).toContain('Cannot sign in');
      }
    }
  }));

test('attempts that wait together are checked one after another, up to the longest wait', () =>
  World.run([], [], async (it) => {
    let checked = 0;
    const guess = () => it.sendOnce('master', GUESS).then(() => checked++);
    const all = Array.from({ length: 60 }, guess);
    await it.cluster.sleep(800);
    expect(checked).toBeLessThan(21);
    await Promise.all(all);
  }));

test.each(['master', 'proxy', 'gRPC', 'HTTP'] as const)(
  '%s: many guesses from its own address do not lock a new client out',
  (way) =>
    World.run([], TOKENS, async (it) => {
      const shop = await it.cluster.addUser('shop', 'Allow Pub Topic:orders');
      const guesses = Array.from({ length: 160 }, () =>
        it.sendOnce(way, { ...shop, secretKey: 'guess' }),
      );
      expect(await it.sendOnce(way, shop)).toBe('OK');
      expect(await Promise.all(guesses)).not.toContain('OK');
    }),
);

test('name servers slow guesses too; a cluster that only logs counts what it refuses', async () => {
  const countChecked = async ({ cluster }: World, code: number, address: string) => {
    const guess = () => cluster.call(GUESS, { code, fields: { username: 'nobody' } }, address);
    const answers = await Promise.all(Array.from({ length: 50 }, guess));
    return answers.filter(({ remark }) => remark?.includes(CHECKED)).length;
  };
  await World.run([], [], async (it) => {
    expect(await countChecked(it, 319, NAME_SERVER)).toBe(12);
  });
  await World.run(['accessLogOnly=true'], [], async (it) => {
    for (let count = 0; count < 20; count++) expect(await it.sendOnce('master', GUESS)).toBe('OK');
    expect(await countChecked(it, 3003, it.cluster.master)).toBe(12);
  });
});
