/** The threads are simulated: they get copies of their jobs, and answer with copies. */
import { expect, test, vi } from 'vitest';
import { type Disk, DiskError } from '../../../runtime/mod.ts';
import { TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { ENCRYPTING, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';
import { runRead } from './read-job.ts';
import { runUpload } from './upload-job.ts';

const MIB = 2 ** 20;

async function withThreads(settings: readonly string[], diskBytes = 1024 * MIB) {
  const world = new TierWorld();
  const disks: Disk[] = [];
  const seen = { reads: 0, readsAtOnce: 0, isUrgent: (): boolean | undefined => undefined };
  for (const controller of world.controllers) controller.kill();
  world.simulation.mounted.set(KEY_PATH, () => keyLine(1));
  world.threadsOf = (runtime, open) => ({
    upload: async (job, signal, isUrgent) => {
      seen.isUrgent = isUrgent;
      disks.push(runtime.disk);
      return structuredClone(await runUpload(runtime, open, structuredClone(job), signal));
    },
    read: async (job) => {
      seen.readsAtOnce = Math.max(seen.readsAtOnce, ++seen.reads);
      const outcome = await runRead(runtime, open, structuredClone(job));
      seen.reads--;
      return structuredClone(outcome);
    },
  });
  const host = world.simulation.host('alone', { diskBytes });
  await world.startAlone([...TIERED, ...settings], host);
  return { disks, host, seen, world };
}

function slowDownPacks({ bucket }: TierWorld, requestMs: number): void {
  bucket.faultOf = (key) => void (bucket.requestMs = /\/\d+$/.test(key) ? requestMs : 1);
}

test.each([[[]], [[ENCRYPTING]]])(
  'a reader gets two parts in advance from the thread, also after failures: %j',
  async (settings) => {
    const sizes = [`mappedFileSizeCommitLog=${4 * MIB}`, `tierCacheBytes=${4 * MIB}`];
    const { host, seen, world } = await withThreads([...sizes, ...settings]);
    await world.fill(host, 150, 'orders', 30_000);
    expect(await world.shorten(host)).toBe(1);
    let failuresLeft = 2;
    world.bucket.requestMs = 50;
    world.bucket.refuses = () => seen.reads > 0 && failuresLeft-- > 0;
    const bodies: string[] = [];
    for (let round = 0; round < 100 && bodies.length < 150; round++) {
      bodies.push(...(await world.pull(host, bodies.length)).bodies);
      await world.simulation.run(20);
    }
    expect(bodies).toEqual(world.sent.get('orders'));
    expect(failuresLeft).toBeLessThan(0);
    expect(seen.readsAtOnce).toBe(2);
  },
);

test('the loads of many readers take no more memory than the cache', async () => {
  const sizes = [`mappedFileSizeCommitLog=${4 * MIB}`, `tierCacheBytes=${MIB}`];
  const { host, seen, world } = await withThreads([...sizes, 'maxMessageSize=400000']);
  await world.fill(host, 12, 'orders', 350_000);
  await world.shorten(host);
  world.bucket.requestMs = 2000;
  for (let offset = 0; offset < 10; offset++) void world.pull(host, offset).catch(() => undefined);
  await world.simulation.run(20_000);
  expect(seen.readsAtOnce).toBe(2);
});

test('an upload is urgent if the free room cannot be read', async () => {
  const { disks, host, seen, world } = await withThreads([]);
  slowDownPacks(world, 100_000);
  await world.fill(host, 10);
  await world.simulation.run(2000);
  using space = vi.spyOn(disks[0] as Disk, 'space');
  space.mockImplementation(() => {
    throw new DiskError('Other', 'input/output error');
  });
  expect(seen.isUrgent()).toBe(true);
});

test('an upload becomes urgent after two minutes', async () => {
  const { host, seen, world } = await withThreads([]);
  slowDownPacks(world, 100_000);
  await world.fill(host, 10);
  await world.simulation.run(110_000);
  expect(seen.isUrgent()).toBe(false);
  await world.simulation.run(20_000);
  expect(seen.isUrgent()).toBe(true);
});

test('an upload becomes urgent when the waiting files take much of the free room', async () => {
  const { host, seen, world } = await withThreads([], 4 * MIB);
  slowDownPacks(world, 100_000);
  await world.fill(host, 10);
  await world.simulation.run(2000);
  expect(seen.isUrgent()).toBe(false);
  await world.fill(host, 100);
  expect(seen.isUrgent()).toBe(true);
});
