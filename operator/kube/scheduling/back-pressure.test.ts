import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { BackPressure } from './back-pressure.ts';

test('work begins as calls end, in order of arrival', () =>
  simulated(1, async ({ clock }) => {
    const pressure = new BackPressure(clock);
    const calls = Array.from({ length: 10 }, () => pressure.callBegins());
    const begun: number[] = [];
    for (const work of [0, 1, 2]) void pressure.waitForCapacity().then(() => begun.push(work));
    await sleep(clock, 1_000);
    expect(begun).toEqual([]);
    for (const call of calls.slice(0, 3)) pressure.callEnds(call);
    await sleep(clock, 1);
    expect(begun).toEqual([0]);
    for (const call of calls.slice(3, 4)) pressure.callEnds(call);
    await sleep(clock, 1);
    expect(begun).toEqual([0, 1]);
  }));

test('work that has just begun counts as a call, because it is about to make one', () =>
  simulated(1, async ({ clock }) => {
    const pressure = new BackPressure(clock);
    let begun = 0;
    for (let work = 0; work < 20; work++) void pressure.waitForCapacity().then(() => begun++);
    await sleep(clock, 1);
    expect(begun).toBe(8);
    await sleep(clock, 30);
    expect(begun).toBe(16);
  }));

test('hanging calls delay new work only briefly, and later calls still limit it', () =>
  simulated(1, async ({ clock }) => {
    const pressure = new BackPressure(clock);
    for (let call = 0; call < 100; call++) pressure.callBegins();
    await pressure.waitForCapacity();
    expect(clock.monotonicMs()).toBeGreaterThanOrEqual(2_000);
    expect(clock.monotonicMs()).toBeLessThan(2_100);
    const calls = Array.from({ length: 8 }, () => pressure.callBegins());
    let hasBegun = false;
    void pressure.waitForCapacity().then(() => {
      hasBegun = true;
    });
    await sleep(clock, 1_000);
    expect(hasBegun).toBe(false);
    for (const call of calls) pressure.callEnds(call);
    await sleep(clock, 1);
    expect(hasBegun).toBe(true);
  }));
