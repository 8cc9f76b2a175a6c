import { expect, test } from 'vitest';
import { DrivenStore } from '../../test/stores/driven-store.ts';

const NO_QUEUES = new Map<number, number>();

/** A store that starts without the queue of its three messages. `at` is the record before or after. */
async function withLostQueue(deletion: 'before the messages' | 'after the messages') {
  const driven = new DrivenStore();
  await driven.open();
  const mark = (): number => {
    driven.put({ topic: 'other' });
    return driven.output.logOffset;
  };
  const before = mark();
  driven.put({}, {}, {});
  const after = mark();
  await driven.close();
  await driven.remove('consumequeue/orders');
  await driven.open();
  return { driven, mark, at: deletion === 'before the messages' ? before : after };
}

test('a new deletion removes a queue that is being repaired, at once and for good', async () => {
  const { driven, mark } = await withLostQueue('after the messages');
  expect(driven.store.alignQueues('orders', NO_QUEUES, mark())).toBe(true);
  await driven.pass(100);
  expect(driven.store.topicNames.has('orders')).toBe(false);
});

test.for([
  ['after the messages', 0],
  ['before the messages', 3],
] as const)('an old deletion %s waits for the repair, and leaves %i', async ([deletion, left]) => {
  const { at, driven } = await withLostQueue(deletion);
  expect(driven.store.alignQueues('orders', NO_QUEUES, at)).toBe(false);
  await driven.pass(100);
  expect(driven.store.alignQueues('orders', NO_QUEUES, at)).toBe(true);
  expect(driven.servedOf('orders', 0)).toHaveLength(left);
});

test('a queue that restarts during its repair serves its new messages at once', async () => {
  const { driven, mark } = await withLostQueue('after the messages');
  driven.store.alignQueues('orders', new Map([[1, 5]]), mark());
  driven.put({ body: 'new' });
  const bodies = (): string[] => driven.servedOf('orders', 0).map(({ body }) => body.toString());
  expect(bodies()).toEqual(['new']);
  await driven.pass(100);
  expect(bodies()).toEqual(['new']);
});

test.each([1, 2, 3, 4])(
  'a deletion spares the %i messages of the next topic, however much is confirmed',
  async (count) => {
    const [master, replica] = [new DrivenStore(), new DrivenStore()];
    await master.open();
    master.put({}, {}, {}, { topic: 'other' });
    const at = master.output.logOffset;
    master.store.removeTopic('orders');
    for (let sent = 0; sent < count; sent++) master.put();
    const log = Buffer.concat(master.store.rawLog.lend(0, master.store.writtenEnd).buffers);
    let confirmed = 0;
    const store = await replica.open({ confirmBy: () => confirmed });
    store.appendRecords(log, 0, log.length);
    for (; confirmed < log.length; confirmed += log.readInt32BE(confirmed)) {
      store.commit();
      store.confirm();
      expect(store.misalignedQueues('orders', NO_QUEUES, at)).toHaveLength(0);
    }
  },
);
