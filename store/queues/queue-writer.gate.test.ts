/** Queues are written in the background while the store changes them in other ways. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { logOffset } from '../log/offsets.ts';

const QUEUES = 3;
const TOPICS = ['a', 'b'];
const slowDisk = { readUsMin: 100, readUsMax: 60_000 };
const options = { checkpointIntervalMs: 100, commitLogFileBytes: 16_384, indexEntries: 100 };

const anyStep = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ send: fc.nat({ max: 120 }), topic: fc.constantFrom(...TOPICS) }),
  },
  { weight: 4, arbitrary: fc.record({ passMs: fc.constantFrom(21, 40, 80, 230, 600) }) },
  fc.record({ cut: fc.nat({ max: 60 }) }),
  fc.record({ end: fc.constantFrom('stop', 'kill', 'crash') }),
);

interface Sent {
  readonly topic: string;
  readonly start: number;
  readonly key: string;
}

function send(driven: DrivenStore, sent: Sent[], topic: string, count: number): void {
  for (let index = 0; index < count; index++) {
    const key = `k${sent.length}`;
    const message = { topic, queueId: index % QUEUES, properties: { KEYS: key } };
    sent.push({ topic, key, start: driven.append(message).logOffset });
  }
  driven.store.commit();
}

async function restart(driven: DrivenStore, end: 'stop' | 'kill' | 'crash'): Promise<void> {
  if (end === 'stop') await driven.close();
  else driven[end]();
  await driven.open();
}

test('queues and index have exactly the messages of the log, after cuts and crashes', async () => {
  const property = fc.property(
    fc.array(anyStep, { maxLength: 25, size: 'max' }),
    fc.nat(),
    async (steps, seed) => {
      const driven = new DrivenStore(options, slowDisk, seed);
      await driven.open();
      let sent: Sent[] = [];
      for (const step of [...steps, { passMs: 300 }, { end: 'crash' as const }]) {
        if ('send' in step) send(driven, sent, step.topic, step.send);
        else if ('passMs' in step) await driven.pass(step.passMs);
        else if ('end' in step) await restart(driven, step.end);
        else {
          driven.store.truncate(
            logOffset(sent.at(-1 - step.cut)?.start ?? driven.store.writtenEnd),
          );
        }
        sent = sent.filter(({ start }) => start < driven.store.writtenEnd);
      }
      const served = TOPICS.flatMap((topic) =>
        Array.from({ length: QUEUES }, (_, queueId) => driven.servedOf(topic, queueId)).flat(),
      );
      expect(served.map((record) => record.logOffset).sort((a, b) => a - b)).toEqual(
        sent.map(({ start }) => start),
      );
      expect(
        sent.filter(({ topic, key, start }) => !driven.byKey(topic, key).includes(start)),
      ).toEqual([]);
    },
  );
  // The cut interrupts the background write that has just created the folders of the queues.
  const interrupted = [
    { end: 'stop' },
    { send: 93, topic: 'a' },
    { passMs: 80 },
    { cut: 0 },
  ] as const;
  const numRuns = byLevel({ quick: 8, gate: 60, search: 1500 });
  await fc.assert(property, { numRuns, examples: [[[...interrupted], 1_879_048_062]] });
});

test('a topic that is removed during its writes leaves no folder', async () => {
  for (let passMs = 20; passMs < 140; passMs += 10) {
    const driven = new DrivenStore(options, slowDisk, passMs);
    const store = await driven.open();
    send(driven, [], 'a', 120);
    await driven.pass(passMs);
    store.removeTopic('a');
    await driven.pass(1000);
    expect([...driven.files('consumequeue').keys()]).toEqual([]);
  }
});

test('a stop is clean if a queue whose folder was removed has just got a message', async () => {
  const driven = new DrivenStore(options);
  await driven.open();
  // The files of the first topic are checked at the start.
  for (const topic of TOPICS) send(driven, [], topic, 6);
  await driven.close();
  await driven.remove('consumequeue/b/1');
  await driven.open();
  send(driven, [], 'b', 3);
  await driven.close();
  expect(driven.runtime.disk.exists(`${FOLDER}/abort`)).toBe(false);
  await driven.open();
  await driven.pass(1000);
  driven.servedOf('b', 1);
  await driven.pass(1000);
  expect(driven.servedOf('b', 1)).toHaveLength(3);
});

test('messages are refused as busy while too many entries wait for the disk', async () => {
  const large = { commitLogFileBytes: 1 << 20, consumeQueueFileBytes: 20_000_000 };
  const driven = new DrivenStore({ ...large, isIndexed: false });
  const store = await driven.open();
  driven.put();
  // Entries without messages fill the ring fastest.
  store.topic('orders').queue(0).skipTo(1_000_000);
  expect(driven.append().status).toBe('stored');
  store.topic('orders').queue(1).add(0, 1, 0, 0);
  store.topic('orders').queue(1).skipTo(1_000_000);
  expect(driven.append().status).toBe('busy');
  await driven.pass(1000);
  expect(driven.append().status).toBe('stored');
});
