import { describe, expect, test } from 'vitest';
import { DrivenStore } from '../test/stores/driven-store.ts';

async function opened(...parts: ConstructorParameters<typeof DrivenStore>): Promise<DrivenStore> {
  const driven = new DrivenStore(...parts);
  await driven.open();
  return driven;
}

describe('on a disk that is full', () => {
  const facts = (driven: DrivenStore) => driven.store.facts();

  test('messages are refused and reported, reads work, and writes resume when there is space', async () => {
    const driven = await opened();
    const lost: number[] = [];
    driven.store.observe({ onLost: (from) => lost.push(from) });
    driven.put({ body: 'a' });
    await driven.pass(1000);
    driven.host.diskFaults.full = true;
    // Messages that fit into already allocated pages can still be written.
    while (lost.length === 0) driven.put({ body: 'b'.repeat(1000) });
    const end = driven.store.writtenEnd;
    expect(lost).toEqual([end]);
    expect(driven.store.appendedEnd).toBe(end);
    expect(driven.append().status).toBe('notWritable');
    expect(facts(driven).isWritable).toBe(false);
    const served = driven.served();
    expect(served[0]).toBe('orders/0/0 a');

    driven.host.diskFaults.full = false;
    await driven.pass(3000);
    driven.put({ body: 'c' });
    expect(driven.output).toMatchObject({ queueOffset: served.length, logOffset: end });
    expect(driven.served()).toEqual([...served, `orders/0/${served.length} c`]);
    driven.kill();
    await driven.open();
    expect(driven.served()).toEqual([...served, `orders/0/${served.length} c`]);
  });

  test.each(['a stop', 'a crash'])('what a failed write has left is gone after %s', async (end) => {
    const driven = await opened();
    driven.put({ body: 'a' });
    await driven.pass(1000);
    const { writtenEnd } = driven.store;
    driven.host.diskFaults.full = true;
    // The first fits into its page, and the second does not.
    driven.append({ body: 'b' });
    driven.put({ body: 'c'.repeat(5000) });
    driven.host.diskFaults.full = false;
    if (end === 'a crash') driven.kill();
    await (end === 'a crash' ? driven.open() : driven.reopen());
    expect([driven.store.writtenEnd, driven.served()]).toEqual([writtenEnd, ['orders/0/0 a']]);
  });

  test('a store opens, serves its messages, and accepts new ones when there is space', async () => {
    const driven = await opened({ cleanIntervalMs: 100 });
    for (let count = 0; count < 30; count++) driven.put({ body: `m${count}`.padEnd(500) });
    const served = driven.served();
    driven.kill();
    driven.host.diskFaults.full = true;
    await driven.open();
    expect(driven.served()).toEqual(served);
    expect(driven.append().status).toBe('notWritable');
    driven.host.diskFaults.full = false;
    await driven.pass(2000);
    driven.put({ body: 'more' });
    await driven.reopen();
    expect(driven.served()).toEqual([...served, 'orders/0/30 more']);
  });

  test('messages are refused above a configured level, before a write fails', async () => {
    const driven = await opened({
      diskLevels: { cleanRatio: 0.7, cleanForciblyRatio: 0.8, refuseRatio: 0.9 },
      cleanIntervalMs: 100,
    });
    driven.host.diskFaults.full = true;
    await driven.pass(200);
    expect(facts(driven)).toMatchObject({ isWritable: false, diskRatio: 1 });
    driven.host.diskFaults.full = false;
    await driven.pass(200);
    expect(facts(driven).isWritable).toBe(true);
  });
});
