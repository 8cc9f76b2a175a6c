/** Checkpoints under a load that never pauses: recovery and the removal of old files need them. */
import { expect, test, vi } from 'vitest';
import { DrivenStore, FOLDER, type Message } from '../../test/stores/driven-store.ts';
import { OpenFiles } from '../files/open-files.ts';
import { Extents } from '../queues/extents.ts';
import { Checkpoint } from './checkpoint.ts';

const options = {
  checkpointIntervalMs: 100,
  commitLogFileBytes: 1 << 20,
  consumeQueueFileBytes: 20_000,
  indexSlots: 500_000,
  indexEntries: 100_000,
};
const MESSAGES_PER_MS = 20;
const LOAD_MS_MAX = 3000;

/** Keys whose slots lie all over the index. */
const keyOf = (number: number): string => Math.imul(number, 0x9e37_79b1).toString(36);

const loads: Readonly<Record<string, (number: number) => Message>> = {
  queues: (number) => ({ queueId: number % 100, properties: { KEYS: `${number}` } }),
  keys: (number) => ({ properties: { KEYS: keyOf(number) } }),
};

function checkpointOf({ runtime }: DrivenStore): number {
  const checkpoint = new Checkpoint(runtime.disk, `${FOLDER}/checkpoint`, Number.POSITIVE_INFINITY);
  const logOffset = checkpoint.point?.logOffset ?? 0;
  checkpoint.close();
  return logOffset;
}

test.each(Object.entries(loads))(
  'the checkpoint moves while %s change faster than they are written, and holds after a power cut',
  async (_name, messageOf) => {
    const driven = new DrivenStore(options);
    const store = await driven.open();
    const sent: { readonly key: string; readonly logOffset: number }[] = [];
    let turnsLeft = LOAD_MS_MAX;
    while (turnsLeft-- > 0) {
      for (let count = 0; count < MESSAGES_PER_MS; count++) {
        const message = messageOf(sent.length);
        const { logOffset } = driven.append(message);
        sent.push({ key: message.properties?.['KEYS'] ?? '', logOffset });
      }
      store.commit();
      await driven.pass(1);
      // A little longer, until the checkpoint is synced.
      if (checkpointOf(driven) > 0) turnsLeft = Math.min(turnsLeft, 50);
    }
    driven.crash();
    expect(checkpointOf(driven)).toBeGreaterThan(0);

    const { writtenEnd } = await driven.open();
    const kept = sent.filter(({ logOffset }) => logOffset < writtenEnd);
    expect(driven.served()).toHaveLength(kept.length);
    const missing = kept.filter(
      ({ key, logOffset }) => !driven.byKey('orders', key).includes(logOffset),
    );
    expect(missing).toEqual([]);
  },
);

test('a checkpoint counts the topics without listing their folders', async () => {
  const driven = new DrivenStore(options);
  const store = await driven.open();
  driven.put({ topic: 'a' }, { topic: 'a', queueId: 1 }, { topic: 'b' }, { topic: 'c' });
  await driven.pass(1000);
  store.removeTopic('b');
  const list = vi.spyOn(driven.runtime.disk, 'list');
  driven.put({ topic: 'a' });
  await driven.pass(1000);
  expect(list).not.toHaveBeenCalledWith(`${FOLDER}/consumequeue`);
  const { point } = new Checkpoint(
    driven.runtime.disk,
    `${FOLDER}/checkpoint`,
    Number.POSITIVE_INFINITY,
  );
  expect(point).toMatchObject({ logOffset: store.writtenEnd, topics: 2 });
});

test('the extents have the ends of the queues at the mark, although these grow meanwhile', async () => {
  const driven = new DrivenStore(options);
  const store = await driven.open();
  const queues = 600;
  const sent: number[] = [];
  while (checkpointOf(driven) === 0) {
    for (let count = 0; count < 100; count++) {
      sent.push(driven.append({ queueId: sent.length % queues }).logOffset);
    }
    store.commit();
    await driven.pass(10);
  }
  const files = new OpenFiles(driven.runtime.disk, 16);
  const extents = new Extents(files, `${FOLDER}/gantry-extents`, options.consumeQueueFileBytes);
  extents.load();
  const marked = sent.filter((logOffset) => logOffset < (extents.log?.end ?? 0)).length;
  expect(marked).toBeGreaterThan(queues);
  expect(marked).toBeLessThan(sent.length - queues);
  for (let queueId = 0; queueId < queues; queueId++) {
    expect(extents.find('orders', queueId)?.end).toBe(Math.ceil((marked - queueId) / queues));
  }
});
