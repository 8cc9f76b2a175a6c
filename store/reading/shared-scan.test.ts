import { expect, test } from 'vitest';
import { type Clock, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { PREFETCH_PART_BYTES as PART, PARTS_BEHIND } from '../log/log-prefetcher.ts';
import { HOLD_MS_MAX, SharedScan } from './shared-scan.ts';

const HEAD = 100;

function scanOf(clock: Clock) {
  const prefetcher = {
    head: HEAD,
    loading: -1,
    isPending: (part: number) => part === prefetcher.loading,
    onLoaded: undefined as (() => void) | undefined,
    observeLoads: (observer: () => void) => void (prefetcher.onLoaded = observer),
  };
  const scan = new SharedScan(clock, prefetcher);
  const released: number[] = [];
  const waits = (part: number): boolean =>
    scan.delays(part * PART, part * PART + 1000, () => released.push(part));
  return { prefetcher, scan, released, waits };
}

test('a reader alone waits only for a part that is being loaded', () =>
  simulated(1, ({ clock }) => {
    const { prefetcher, released, waits } = scanOf(clock);
    expect([waits(HEAD), waits(HEAD + 1)]).toEqual([false, false]);
    prefetcher.loading = HEAD + 1;
    expect([waits(HEAD + 1), released]).toEqual([true, []]);
    prefetcher.loading = -1;
    prefetcher.onLoaded?.();
    expect(released).toEqual([HEAD + 1]);
    return Promise.resolve();
  }));

test('the leader waits for a follower, and goes on when that pauses', () =>
  simulated(1, async ({ clock }) => {
    const { released, waits } = scanOf(clock);
    expect([waits(HEAD - PARTS_BEHIND), waits(HEAD), waits(HEAD + 1)]).toEqual([
      false,
      false,
      true,
    ]);
    await sleep(clock, HOLD_MS_MAX / 2);
    expect(released).toEqual([HEAD + 1]);
  }));

test('a follower that never advances holds the leader for a limited time', () =>
  simulated(1, async ({ clock }) => {
    const { released, waits } = scanOf(clock);
    waits(HEAD - PARTS_BEHIND);
    waits(HEAD + 1);
    let heldMs = 0;
    for (; released.length === 0 && heldMs < 100; heldMs++) {
      waits(HEAD - PARTS_BEHIND);
      await sleep(clock, 1);
    }
    expect(heldMs).toBeGreaterThanOrEqual(HOLD_MS_MAX - 1);
    expect(heldMs).toBeLessThanOrEqual(HOLD_MS_MAX + 2);
  }));

test('a reader far behind holds nobody', () =>
  simulated(1, ({ clock }) => {
    const { waits } = scanOf(clock);
    expect([waits(0), waits(HEAD + 1)]).toEqual([false, false]);
    return Promise.resolve();
  }));

test('after a stop nobody is called', () =>
  simulated(1, async ({ clock }) => {
    const { scan, released, waits } = scanOf(clock);
    waits(HEAD - PARTS_BEHIND);
    expect(waits(HEAD + 1)).toBe(true);
    scan.stop();
    await sleep(clock, 100);
    expect(released).toEqual([]);
  }));
