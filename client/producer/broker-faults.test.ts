import { describe, expect, test } from 'vitest';
import { type Clock, NetworkError, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { BrokerFaults } from './broker-faults.ts';

const A = '10.0.0.1:10911';
const lost = (): Promise<never> => Promise.reject(new NetworkError('Refused', 'nobody is there'));

interface World {
  readonly clock: Clock;
  readonly faults: BrokerFaults;
  /** When the broker was asked whether it is running. */
  readonly askedMs: number[];
  readonly broker: { isThere: boolean; isWanted: boolean };
}

function world(body: (world: World) => Promise<void>): Promise<void> {
  return simulated(1, async ({ clock }) => {
    const askedMs: number[] = [];
    const broker = { isThere: true, isWanted: true };
    const faults = new BrokerFaults(clock, {
      isWanted: () => broker.isWanted,
      answers: () => {
        askedMs.push(Math.round(clock.monotonicMs()));
        return Promise.resolve(broker.isThere);
      },
    });
    await body({ clock, faults, askedMs, broker });
    faults.close();
  });
}

describe('a broker', () => {
  test('that cannot be reached is faulty until it answers, asked ever less often', () =>
    world(async ({ clock, faults, askedMs, broker }) => {
      broker.isThere = false;
      const fromMs = Math.round(clock.monotonicMs());
      await expect(faults.trackCall(A, lost())).rejects.toThrow('nobody is there');
      await expect(faults.trackCall(A, lost())).rejects.toThrow('nobody is there');
      await sleep(clock, 3_600);
      expect(faults.isFaulty(A)).toBe(true);
      const pauses = askedMs.map((atMs, index) => atMs - (askedMs[index - 1] ?? fromMs));
      expect(pauses).toEqual([100, 200, 400, 800, 1_000, 1_000]);
      broker.isThere = true;
      await sleep(clock, 1_000);
      expect(faults.isFaulty(A)).toBe(false);
      await sleep(clock, 10_000);
      expect(askedMs).toHaveLength(7);
    }));

  test('that could not be reached is not faulty once a call got through', () =>
    world(async ({ clock, faults, askedMs }) => {
      await faults.trackCall(A, lost()).catch(() => undefined);
      await faults.trackCall(A, Promise.resolve());
      expect(faults.isFaulty(A)).toBe(false);
      await sleep(clock, 10_000);
      expect(askedMs).toEqual([]);
    }));

  test('is faulty while it owes answers and says nothing, not while it is only slow', () =>
    world(async ({ clock, faults }) => {
      const first = faults.trackCall(A, sleep(clock, 2_000));
      await sleep(clock, 400);
      await faults.trackCall(A, sleep(clock, 50));
      await sleep(clock, 400);
      expect(faults.isFaulty(A)).toBe(false);
      await sleep(clock, 150);
      expect(faults.isFaulty(A)).toBe(true);
      await first;
      expect(faults.isFaulty(A)).toBe(false);
    }));

  test('is not faulty because a caller gave up', () =>
    world(async ({ faults }) => {
      const aborted = Promise.reject(new Error('aborted'));
      await expect(faults.trackCall(A, aborted)).rejects.toThrow('aborted');
      expect(faults.isFaulty(A)).toBe(false);
    }));

  test('that no route has any more is forgotten', () =>
    world(async ({ clock, faults, askedMs, broker }) => {
      await faults.trackCall(A, lost()).catch(() => undefined);
      broker.isWanted = false;
      await sleep(clock, 150);
      expect(faults.isFaulty(A)).toBe(false);
      expect(askedMs).toEqual([]);
    }));

  test('is asked no more once the client is closed', () =>
    world(async ({ clock, faults, askedMs }) => {
      await faults.trackCall(A, lost()).catch(() => undefined);
      faults.close();
      await faults.trackCall(A, lost()).catch(() => undefined);
      await sleep(clock, 10_000);
      expect(askedMs).toEqual([]);
    }));
});
