/** Files of generated records are uploaded in small packs, and searched. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { decodeRecords, encodeRecord } from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { MemoryBucket } from '../../../test/s3/memory-bucket.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { layOutTable, pageOf, queueKey, topicKey } from './directory.ts';
import { uploadFile } from './file-upload.ts';
import { History } from './history.ts';
import { BlockFile, RecordSorter, viewed } from './record-sorter.ts';

const numRuns = byLevel({ quick: 6, gate: 20, search: 2000 });
const HOST = { address: Buffer.alloc(4), port: 0 };

function recordOf(place: Record<'logOffset' | 'queueId' | 'queueOffset', number>, bytes: number) {
  const times = { bornTimestamp: 0, storeTimestamp: place.logOffset };
  const hosts = { bornHost: HOST, storeHost: HOST };
  const zeros = { flag: 0, sysFlag: 0, reconsumeTimes: 0, preparedTransactionOffset: 0 };
  const content = {
    topic: 'orders',
    properties: Buffer.alloc(0),
    body: Buffer.alloc(bytes, place.logOffset),
  };
  return encodeRecord({ ...place, ...times, ...hosts, ...zeros, ...content });
}

function simulate(run: (runtime: Runtime) => Promise<void>): Promise<void> {
  const simulation = new Simulation(1, { eventsATurn: 64 });
  const runtime = simulation.host('broker').boot();
  runtime.disk.makeFolder('/data');
  return simulation.settle(run(runtime));
}

const anyMessage = fc.record({
  queueId: fc.constantFrom(0, 0, 0, 1, 1, 2, 40),
  bytes: fc.constantFrom(0, 1, 100, 100, 20_000, 150_000),
  /** The topic was deleted and created again. */
  beginsAnew: fc.nat(60).map((number) => number === 7),
});

test('a search finds the run with the first wanted message of the present topic', async () => {
  const anyLog = fc.array(fc.array(anyMessage, { maxLength: 5 }), { maxLength: 40, size: 'max' });
  const property = fc.property(anyLog, (log) =>
    simulate(async (runtime) => {
      const bucket = new MemoryBucket().openedBy('broker', runtime.clock);
      const history = new History({ runtime, bucket, keys: { require: () => undefined } });
      const [files, queues] = [[] as TieredFile[], new Map<number, number[]>()];
      let end = 1;
      for (const messages of log) {
        const start = end;
        const records = messages.map(({ beginsAnew, bytes, queueId }) => {
          const queue = (beginsAnew ? undefined : queues.get(queueId)) ?? [];
          const record = recordOf({ logOffset: end, queueId, queueOffset: queue.length }, bytes);
          queues.set(queueId, [...queue, end]);
          end += record.length;
          return record;
        });
        const last = files.at(-1);
        const before = last === undefined ? new Map() : await history.readTable(last);
        const part = { bytes: Buffer.concat(records), end: ++end };
        const temporary = runtime.disk.open(`/data/${start}`, 'create');
        const sources = { log: { readRecords: () => Promise.resolve(part) }, keptMsOf: () => 1 };
        const plan = { start, end, before, folder: `${start}/`, packPages: 3 };
        files.push(
          await uploadFile({ runtime, bucket, temporary, key: undefined, ...sources }, plan),
        );
      }
      for (const [queueId, logOffsets] of queues) {
        const key = queueKey(topicKey('orders'), queueId);
        const find = async (offset: number, fromMs: number) => {
          const found = await history.findRuns(files, { key, offset, fromMs });
          const bytes = found && (await history.read(found.file, found.runs[0]));
          return bytes && Array.from(decodeRecords(bytes), ({ logOffset }) => logOffset);
        };
        for (const [offset, logOffset] of logOffsets.entries()) {
          expect(await find(offset, 0)).toContain(logOffset);
          expect(await find(0, logOffset)).toContain(logOffset);
        }
        expect(await find(logOffsets.length, 0)).toBeUndefined();
      }
    }),
  );
  await fc.assert(property, { numRuns });
});

test('records of any size come out in the order of their positions', async () => {
  const anySize = fc.constantFrom(0, 1000, 30_000, 65_425, 65_430, 65_435, 200_000);
  const anyRecords = fc.array(fc.tuple(anySize, fc.nat()), { maxLength: 30, size: 'max' });
  const property = fc.property(anyRecords, (sizes) =>
    simulate(async ({ disk }) => {
      const records = sizes.map(([bytes, turn], index) => {
        const record = recordOf({ logOffset: index, queueId: 0, queueOffset: index }, bytes);
        return { record, turn, position: 0 };
      });
      let end = 0;
      for (const one of records) [one.position, end] = [end, end + one.record.length];
      const sorter = new RecordSorter(new BlockFile(disk.open('/data/sorting', 'create')), 150_000);
      const shuffled = records.toSorted((a, b) => a.turn - b.turn);
      for (const { position, record } of shuffled) {
        sorter.add(position, viewed(record), 0, record.length);
      }
      const parts = [];
      for await (const part of sorter.sorted()) parts.push(Buffer.from(part));
      const expected = Buffer.concat(records.map(({ record }) => record));
      expect(Buffer.concat(parts).equals(expected)).toBe(true);
    }),
  );
  await fc.assert(property, { numRuns });
});

test.each([
  [10_000, 8],
  [1, 20_000],
])('the table of %i topics with %i queues is at least a third full', (topics, queues) => {
  const keys = Array.from({ length: topics }, (_, topic) => topicKey(`topic${topic}`)).flatMap(
    (key) => Array.from({ length: queues }, (_, queueId) => queueKey(key, queueId)),
  );
  const pages = layOutTable(keys);
  const isPlaced = (page: string[], index: number) =>
    page.length <= 256 && page.every((key) => pageOf(key, pages.length) === index);
  expect([pages.flat().length, pages.every(isPlaced)]).toEqual([keys.length, true]);
  expect(pages.length * 256).toBeLessThan(3 * keys.length);
});
