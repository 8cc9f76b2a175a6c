import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { topicConfigTable } from '../../../protocol/bodies/mod.ts';
import { type Runtime, readText, replaceFile, sleep } from '../../../runtime/mod.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { Simulation, simulated } from '../../../test/simulation/mod.ts';
import type { StoredTopics } from '../topics/topic.ts';
import { newTopic } from '../topics/topic-config.ts';
import { Topics } from '../topics/topics.ts';
import { topicLines } from './line-formats.ts';
import { LinedFile } from './lined-file.ts';
import { MetadataFile } from './metadata-file.ts';
import { TableFile } from './table-file.ts';

/** How long a table of this test may wait until it catches up. */
const BEHIND_MS = 12_000;
const folder = '/data/store/config';
const path = `${folder}/topics.json`;
const noQueues: StoredTopics = {
  topic: () => expect.unreachable('no queue is needed'),
  useBatches: () => undefined,
  setCleanup: () => undefined,
};

interface World {
  readonly topics: Topics;
  readonly file: TableFile<ReturnType<Topics['toBody']>>;
}

/** Opens the table from disk. */
function open(runtime: Runtime): World {
  const topics = new Topics(() => runtime.clock.wallMs(), noQueues);
  const whole = new MetadataFile(runtime, path, topicConfigTable);
  const file = new TableFile(
    topics,
    new LinedFile(runtime, whole, topicLines(topics)),
    runtime.log,
  );
  file.load();
  return { topics, file };
}

/** Opens a table with too many topics to be written as a whole each time. */
async function openLarge(runtime: Runtime): Promise<World> {
  const world = open(runtime);
  world.topics.putAll(Array.from({ length: 300 }, (_, index) => newTopic(`t${index}`, 1)));
  expect(await world.file.save()).toBeUndefined();
  return world;
}

const counterOf = (runtime: Runtime): number =>
  Number(topicConfigTable.decode(Buffer.from(readText(runtime.disk, path))).dataVersion.counter);

test('a new topic in a large table is saved as a line, and soon in topics.json', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    const before = counterOf(runtime);
    const topic = topics.create(newTopic('new', 3));
    expect(await file.save()).toBeUndefined();
    expect([topic.isSaved, counterOf(runtime)]).toEqual([true, before]);
    expect(open(runtime).topics.find('new')?.config.readQueueNums).toBe(3);

    await sleep(runtime.clock, BEHIND_MS);
    expect(counterOf(runtime)).toBe(before + 1);
  });
});

test('the lines do not outgrow the table, and lead on from its copy if the table is damaged', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    for (let queues = 1; queues <= 200; queues++) {
      topics.put(newTopic('t7', queues));
      if (queues % 40 === 0) topics.remove(`t${queues - 1}`);
      await file.save();
    }
    await sleep(runtime.clock, 1000);
    const sizeOf = (name: string) => readText(runtime.disk, `${folder}/${name}`).length;
    const longest = Math.max(sizeOf('gantry-topics-0'), sizeOf('gantry-topics-1'));
    expect(longest).toBeLessThan(1.1 * sizeOf('topics.json'));
    replaceFile(runtime.disk, path, 'damaged');
    expect(open(runtime).topics.toBody()).toEqual(topics.toBody());
  });
});

test('a stop leaves all topics in topics.json', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    topics.remove('t7');
    expect(await file.save()).toBeUndefined();
    expect(file.saveNow()).toBeUndefined();
    expect(counterOf(runtime)).toBe(Number(topics.version.counter));
  });
});

test('nothing is written after a stop, even if a line was being saved', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    topics.remove('t7');
    const saving = file.save();
    expect(file.saveNow()).toBeUndefined();
    await saving;
    replaceFile(runtime.disk, path, 'of the next process');
    await sleep(runtime.clock, BEHIND_MS);
    expect(readText(runtime.disk, path)).toBe('of the next process');
  });
});

test('lines that do not continue the existing topics.json are ignored', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    topics.remove('t7');
    expect(await file.save()).toBeUndefined();
    const others = {
      ...topics.toBody(),
      dataVersion: { counter: 7, stateVersion: 0, timestamp: 7 },
    };
    const restored = new Map(others.topicConfigTable).set('t7', newTopic('t7', 5));
    const whole = new MetadataFile(runtime, path, topicConfigTable);
    whole.load();
    whole.saveNow({ ...others, topicConfigTable: restored });
    expect(open(runtime).topics.find('t7')?.config.readQueueNums).toBe(5);
  });
});

test('no changed byte in the lines changes the table, and lines without a checksum count', async () => {
  await simulated(1, async (runtime) => {
    const { topics, file } = await openLarge(runtime);
    for (const name of ['t7', 't8']) {
      topics.remove(name);
      await file.save();
    }
    const lines = `${folder}/gantry-topics-0`;
    const text = readText(runtime.disk, lines);
    const openWith = (changed: string | Buffer): World => {
      replaceFile(runtime.disk, lines, changed);
      return open(runtime);
    };
    const namesOf = (table: Topics) => [...table.toBody().topicConfigTable.keys()].join();
    for (let at = 0; at < text.length; at += byLevel({ quick: 23, gate: 5, release: 1 })) {
      const changed = Buffer.from(text).fill(text.charCodeAt(at) ^ 2, at, at + 1);
      expect(namesOf(openWith(changed).topics), `byte ${at}`).toBe(namesOf(topics));
    }
    const earlier = text.replaceAll(/,"gantryChecksum":"[^"]+"/g, '');
    expect(namesOf(openWith(earlier).topics)).toBe(namesOf(topics));
    // If both copies are damaged, the journal must repair the table.
    const both = openWith(text.replaceAll('t7', 't5'));
    expect([both.file.isLost, both.topics.find('t5') !== undefined]).toEqual([true, true]);
  });
});

const names = ['t1', 't2', 'a', 'b'];
const step = fc.record({
  name: fc.constantFrom(...names),
  /** 0 removes the topic. */
  queues: fc.nat(3),
  fails: fc.boolean(),
  waits: fc.boolean(),
  pauseMs: fc.constantFrom(0, 0, 1, BEHIND_MS),
  /** Makes the line as large as the table, so that the table catches up during the next steps. */
  isLarge: fc.boolean(),
});

test('a power failure at any moment loses no saved change', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.array(step, { minLength: 1, maxLength: 8 }), async (seed, steps) => {
      const simulation = new Simulation(seed);
      const host = simulation.host('broker');
      /**
       * The number of queues of each topic after each step, and the last step that was completely
       * saved.
       */
      const history: number[][] = [];
      let durable = 0;
      const stateOf = (topics: Topics): number[] =>
        names.map((name) => topics.find(name)?.config.readQueueNums ?? 0);
      const run = async (runtime: Runtime): Promise<void> => {
        const { topics, file } = await openLarge(runtime);
        history.push(stateOf(topics));
        for (const [index, { name, queues, fails, waits, pauseMs, isLarge }] of steps.entries()) {
          for (let at = 50; isLarge && at < 300; at++) topics.put(newTopic(`t${at}`, index + 2));
          host.diskFaults.syncFails = fails;
          if (queues === 0) topics.remove(name);
          else topics.put(newTopic(name, queues));
          history.push(stateOf(topics));
          if (waits && (await file.save()) === undefined) durable = index + 1;
          await sleep(runtime.clock, pauseMs);
        }
      };
      await simulation.settle(run(host.boot()), 3_600_000);
      host.crash();
      host.diskFaults.syncFails = false;
      const found = stateOf(open(host.boot()).topics);
      for (const [at, queues] of found.entries()) {
        expect(history.slice(durable).map((state) => state[at])).toContain(queues);
      }
    }),
    { numRuns: 50 },
  );
});
