import { expect, test } from 'vitest';
import { ACTIVE_MS, DEBT_MS_MAX, FairShares, SLICE_MS, WINDOW_WAIT_MS_MAX } from './fair-shares.ts';

const REQUEST_MS = 0.05;
const WINDOW_BYTES = 10_000;

/** A server whose time passes only with work, or while it has none. */
class World {
  nowMs = 0;
  logEnd = 0;
  safeEnd = Infinity;
  longestTurnMs = 0;
  readonly served: Record<string, number> = {};
  readonly shares: FairShares;
  readonly #ends: (() => void)[] = [];
  readonly #timers: (() => void)[] = [];

  constructor(percent = 50) {
    const clock = {
      monotonicMs: () => this.nowMs,
      endOfTurn: (run: () => void) => void this.#ends.push(run),
      after: (_: number, run: () => void) => {
        this.#timers.push(run);
        return { cancel() {} };
      },
    };
    const followers = [{ end: () => this.safeEnd, windowBytes: WINDOW_BYTES }];
    const log = { end: () => this.logEnd, followers };
    this.shares = new FairShares({ clock, log, percent: () => percent, delayFactor: () => 100 });
  }

  /** A connection brings so many requests. Returns how many were served at once. */
  bring(
    name: string,
    count: number,
    { weight = 1, bytes = 0, laterMs = 0, ms = REQUEST_MS } = {},
  ): number {
    const { shares, served } = this;
    const account = shares.activate({ name, weight });
    let left = count;
    const readOn = (): void => {
      for (let may = shares.begin(account, this.nowMs); may && left > 0; left--) {
        shares.activate({ name, weight });
        this.nowMs += ms;
        this.logEnd += bytes;
        served[name] = (served[name] ?? 0) + 1;
        if (account.isLimited) shares.endStep(account);
        shares.chargeLater(account, laterMs);
        may = shares.mayGoOn(account);
      }
      if (left > 0) shares.wait(account, { readOn });
    };
    readOn();
    return count - left;
  }

  pass(ms: number, otherMsOfTurn = 0): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      const isIdle = this.#ends.length === 0;
      this.nowMs += isIdle ? 1 : otherMsOfTurn;
      const startMs = this.nowMs;
      for (const run of (isIdle ? this.#timers : this.#ends).splice(0)) run();
      this.longestTurnMs = Math.max(this.longestTurnMs, this.nowMs - startMs);
    }
  }

  /** The quiet tenant has a request after each pause. Returns how many of `name` were served. */
  passBesideQuiet(name: string, ms: number, pauseMs = 2): number {
    const before = this.served[name] ?? 0;
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.pass(pauseMs)) {
      this.bring('quiet', 1);
    }
    return (this.served[name] ?? 0) - before;
  }

  msOf(name: string): number {
    return (this.served[name] ?? 0) * REQUEST_MS;
  }
}

function besideQuiet(percent?: number): World {
  const world = new World(percent);
  world.bring('quiet', 1);
  return world;
}

test('a tenant is not slowed while it is alone, when the others have left, or without shares', () => {
  expect(new World().bring('loud', 10_000)).toBe(10_000);
  expect(besideQuiet(0).bring('loud', 10_000)).toBe(10_000);
  const world = besideQuiet();
  expect(world.bring('loud', 10)).toBeLessThan(10);
  world.pass(ACTIVE_MS + 1000);
  world.bring('loud', 1);
  expect(world.bring('loud', 10_000)).toBe(10_000);
});

test.each([
  [1, 1, 200],
  [3, 1, 50],
  [1, 9, 1],
])('weights of %i and %i divide the time, also against %i connections', (one, other, count) => {
  const world = besideQuiet();
  world.bring('one', 1e6, { weight: one });
  for (let n = 0; n < count; n++) world.bring('other', 1e6, { weight: other });
  world.pass(1000);
  world.longestTurnMs = 0;
  world.pass(3000);
  const partOf = (name: string) => (world.msOf(name) - DEBT_MS_MAX) / 2000;
  expect(partOf('one')).toBeCloseTo(one / (one + other), 1);
  expect(partOf('other')).toBeCloseTo(other / (one + other), 1);
  expect(world.longestTurnMs).toBeLessThan(SLICE_MS + 2 * REQUEST_MS);
});

test('turns are long only while all tenants are above their share', () => {
  const world = besideQuiet();
  for (const name of ['loud', 'quiet']) world.bring(name, 1e6);
  world.pass(1000);
  expect(world.longestTurnMs).toBeGreaterThan(10 * SLICE_MS);
  world.bring('third', 1);
  world.longestTurnMs = 0;
  world.pass(1000);
  expect(world.longestTurnMs).toBeLessThan(SLICE_MS + 2 * REQUEST_MS);
});

test('a tenant within its share is served at once, and its burst goes before all floods', () => {
  const world = besideQuiet();
  for (let n = 0; n < 5; n++) world.bring(`loud${n}`, 1e6);
  world.pass(1000);
  expect(world.bring('quiet', 1)).toBe(1);
  world.bring('quiet', 200);
  world.pass(201 * REQUEST_MS);
  expect(world.served['quiet']).toBe(202);
});

test('work in the background slows its tenant, but does not stop it', () => {
  const world = besideQuiet();
  world.bring('plain', 1e6);
  world.bring('timed', 1e6, { laterMs: 1000 });
  world.pass(2000);
  expect(world.msOf('plain') / world.msOf('timed')).toBeCloseTo(16, 0);
});

test('tenants keep a part of the time while other work makes each turn long', () => {
  const world = besideQuiet();
  world.bring('loud', 1e6);
  world.pass(2000, 50);
  expect(world.msOf('loud')).toBeGreaterThan(200);
});

test('only the tenant that is ahead of the disk waits for it, and not for ever', () => {
  const world = besideQuiet();
  world.safeEnd = 0;
  world.bring('loud', 1e6, { bytes: 1000 });
  world.pass(100);
  expect(world.logEnd).toBe(2 * WINDOW_BYTES);
  expect(world.bring('quiet', 1, { bytes: 1000 })).toBe(1);
  world.safeEnd = WINDOW_BYTES;
  world.pass(100);
  expect(world.served['loud']).toBe(30);
  world.pass(WINDOW_WAIT_MS_MAX);
  expect(world.served['loud']).toBe(40);
});

test.each([
  ['long steps become rare', 5, 2, 0.003, 0.01],
  ['short steps keep their rate', 0.2, 2, 0.45, 0.5],
  ['long steps that seldom delay anybody keep most of it', 2, 5000, 0.35, 0.5],
])('in a flood, %s', (...[, ms, pauseMs, least, most]) => {
  const world = besideQuiet();
  world.bring('loud', 1e6, { ms });
  world.passBesideQuiet('loud', 2000);
  const part = (world.passBesideQuiet('loud', 10_000, pauseMs) * ms) / 10_000;
  expect(part).toBeGreaterThan(least);
  expect(part).toBeLessThan(most);
});

test('long steps cost only their time within the share, in a burst, and after a flood', () => {
  const world = besideQuiet();
  world.bring('large', 35, { ms: 10 });
  world.passBesideQuiet('large', 20_000);
  for (const count of [1, 1, 20, 1, 20]) {
    const atOnce = world.bring('large', count, { ms: 10 });
    expect(atOnce + world.passBesideQuiet('large', 25 * count)).toBe(count);
  }
});

test('beside a flood, a tenant gets longer slices and does not pay for long turns', () => {
  const world = besideQuiet();
  world.bring('loud', 1e6);
  world.pass(1000);
  expect(world.bring('other', 10)).toBe(10);
  world.pass(1, 20);
  expect(world.shares.tenants.get('other')?.usedMs).toBeCloseTo(2 * world.msOf('other'));
});

test('two floods do not pay for delaying each other', () => {
  const world = besideQuiet();
  for (const name of ['one', 'other']) world.bring(name, 1e6, { ms: 5 });
  world.pass(4000);
  expect(Math.min(world.served['one'] ?? 0, world.served['other'] ?? 0)).toBeGreaterThan(190);
});
