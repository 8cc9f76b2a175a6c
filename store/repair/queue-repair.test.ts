import { expect, test, vi } from 'vitest';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { Segments } from '../files/segments.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';

const MESSAGES = 40;
const bodyOf = (index: number): string => `${index} `.padEnd(900, 'b');

async function filled(): Promise<DrivenStore> {
  const driven = new DrivenStore();
  await driven.open();
  for (let index = 0; index < MESSAGES; index++) driven.put({ body: bodyOf(index) });
  await driven.close();
  return driven;
}

const bodies = (driven: DrivenStore): number[] =>
  driven.servedOf('orders', 0).map(({ body }) => Number.parseInt(body.toString(), 10));
const from = (first: number, end = MESSAGES): number[] =>
  Array.from({ length: end - first }, (_, index) => first + index);
const log = (start: number): string => `commitlog/${String(start).padStart(20, '0')}`;

test('an entry that is damaged while the store runs is detected and soon repaired', async () => {
  const driven = await filled();
  await driven.open();
  const [queue] = driven.store.queuesOf('orders') as [ConsumeQueue];
  driven.write('consumequeue/orders/0/00000000000000000000', Buffer.alloc(60), 40);
  const sound = (): boolean[] =>
    [0, 2, 4, 30].map((offset) => driven.store.isIntact(queue, offset));
  expect(sound()).toEqual([true, false, false, true]);
  await driven.pass(100);
  expect(sound()).toEqual([true, true, true, true]);
  expect(bodies(driven)).toEqual(from(0));
});

test.each([0, 200, 600])('the unreadable queue file %i is rebuilt', async (start) => {
  const driven = await filled();
  driven.host.failReads(
    `${FOLDER}/consumequeue/orders/0/${String(start).padStart(20, '0')}`,
    0,
    200,
  );
  await driven.open();
  bodies(driven);
  await driven.pass(100);
  expect(bodies(driven)).toEqual(from(0));
});

test('a log with a damaged end opens after the checkpoint is removed, as the error message says', async () => {
  const driven = await filled();
  const last = 4 * 8192;
  driven.write(log(last), Buffer.alloc(8192));
  const remedy = `remove ${FOLDER}/checkpoint to continue without the lost messages`;
  await expect(driven.open()).rejects.toThrow(remedy);
  await driven.remove('checkpoint');
  await driven.open();
  const kept = bodies(driven);
  expect(kept).toEqual(from(0, kept.length));
  expect(driven.store.writtenEnd).toBeLessThanOrEqual(last);
  driven.put({ body: '99' });
  await driven.reopen();
  expect(bodies(driven)).toEqual([...kept, 99]);
});

test('a log with a missing file opens after the files before it are moved away, as the error message says', async () => {
  const driven = await filled();
  await driven.remove(log(8192));
  await expect(driven.open()).rejects.toThrow('move the files before it elsewhere');
  await driven.remove(log(0));
  await driven.open();
  const kept = bodies(driven);
  expect(kept.length).toBeGreaterThan(20);
  expect(kept).toEqual(from(MESSAGES - kept.length));
});

test('checking an entry reads its record from the log, and not the records after it', async () => {
  const driven = await filled();
  await driven.open();
  const [queue] = driven.store.queuesOf('orders') as [ConsumeQueue];
  const size = driven.store.findRecord(0)?.length;
  using read = vi.spyOn(Segments.prototype, 'read');

  expect(driven.store.isIntact(queue, 0)).toBe(true);

  expect(read.mock.lastCall?.[0].length).toBe(size);
});
