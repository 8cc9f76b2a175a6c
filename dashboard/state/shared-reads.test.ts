import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { SharedReads } from './shared-reads.ts';

test('viewers of one thing share a read until it is old or the cluster was changed', () =>
  simulated(1, async ({ clock }) => {
    const reads = new SharedReads(clock);
    let count = 0;
    const read = () => reads.read(['group'], 1000, () => sleep(clock, 10).then(() => ++count));
    expect(await Promise.all([read(), read()])).toEqual([1, 1]);
    expect(await read()).toBe(1);
    await sleep(clock, 1001);
    expect(await read()).toBe(2);
    reads.forget();
    expect(await read()).toBe(3);
  }));

test('few reads run at a time, and too many are refused at once', () =>
  simulated(1, async ({ clock }) => {
    const reads = new SharedReads(clock);
    let [running, most] = [0, 0];
    const slow = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await sleep(clock, 10);
      running--;
    };
    const all = await Promise.allSettled(
      Array.from({ length: 300 }, (_, key) => reads.read([key], 0, slow)),
    );
    expect(most).toBe(16);
    expect(all.filter(({ status }) => status === 'rejected')).toHaveLength(84);
  }));

test('the reads of one tenant leave room for others', () =>
  simulated(1, async ({ clock }) => {
    const reads = new SharedReads(clock);
    const read = (tenant: string, key: number) =>
      reads.read([tenant, key], 0, () => sleep(clock, 10).then(() => key), tenant);
    const flood = Promise.allSettled(Array.from({ length: 300 }, (_, key) => read('shop', key)));
    expect(await read('bank', 1)).toBe(1);
    await flood;
    expect(await read('shop', 2)).toBe(2);
  }));
