import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  consumerOffsetTable,
  kvTable,
  subscriptionGroupConfig,
  subscriptionGroupTable,
  topicConfigList,
  topicConfigTable,
} from '../../../protocol/bodies/mod.ts';
import { type Disk, DiskError, type Runtime, sleep } from '../../../runtime/mod.ts';
import { brokerConfig, STORE, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { Simulation, simulated } from '../../../test/simulation/mod.ts';
import { startBroker } from '../../mod.ts';
import { newTopic } from '../topics/topic-config.ts';
import { MetadataFile } from './metadata-file.ts';

/** Files written by a Java broker, with topics, groups and offsets of all kinds. */
const java = (name: string): Buffer =>
  readFileSync(fileURLToPath(new URL(`./testdata/${name}`, import.meta.url)));

const codecs = {
  'topics.json': topicConfigTable,
  'subscriptionGroup.json': subscriptionGroupTable,
  'consumerOffset.json': consumerOffsetTable,
};

function read(disk: Disk, path: string): Buffer {
  const file = disk.open(path, 'existing');
  const bytes = Buffer.alloc(file.size());
  file.read(bytes, 0);
  file.close();
  return bytes;
}

function write(disk: Disk, path: string, bytes: Buffer): void {
  disk.makeFolder(path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'create');
  file.write(bytes, 0);
  file.close();
}

test('files of a Java broker are loaded and saved again without loss', async () => {
  await simulated(1, async (runtime) => {
    const names = Object.keys(codecs) as (keyof typeof codecs)[];
    for (const name of names) write(runtime.disk, `${STORE}/config/${name}`, java(name));
    const broker = await startBroker(runtime, brokerConfig());
    await broker.close();

    const saved = (name: keyof typeof codecs): Buffer =>
      read(runtime.disk, `${STORE}/config/${name}`);
    const topics = topicConfigTable.decode(saved('topics.json'));
    for (const [topic, config] of topicConfigTable.decode(java('topics.json')).topicConfigTable) {
      expect(topics.topicConfigTable.get(topic), topic).toEqual(config);
    }
    const groups = subscriptionGroupTable.decode(saved('subscriptionGroup.json'));
    const javaGroups = subscriptionGroupTable.decode(java('subscriptionGroup.json'));
    for (const [group, config] of javaGroups.subscriptionGroupTable) {
      expect(groups.subscriptionGroupTable.get(group), group).toEqual(config);
    }
    expect(consumerOffsetTable.decode(saved('consumerOffset.json')).offsetTable).toEqual(
      consumerOffsetTable.decode(java('consumerOffset.json')).offsetTable,
    );
  });
});

test('saved files are standard JSON', async () => {
  await withBroker([], async ({ ask, runtime, restart }) => {
    const queue = { consumerGroup: 'TOOLS_CONSUMER', topic: 'BenchmarkTest', queueId: 3 };
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 5 });
    await restart();
    const saved = read(runtime.disk, `${STORE}/config/consumerOffset.json`).toString();
    expect(JSON.parse(saved)).toMatchObject({
      offsetTable: { 'BenchmarkTest@TOOLS_CONSUMER': { '3': 5 } },
    });
  });
});

const table = (value: string) => ({ table: new Map([['value', value]]) });
const path = '/data/store/config/table.json';

test('if a file is damaged or missing, the previous version is used', async () => {
  await simulated(1, async (runtime) => {
    const file = new MetadataFile(runtime, path, kvTable);
    expect(file.load()).toBeUndefined();
    await file.save(table('first'));
    file.saveNow(table('second'));
    const loaded = (): string | undefined =>
      new MetadataFile(runtime, path, kvTable).load()?.table.get('value');
    expect(loaded()).toBe('second');
    for (const damage of [Buffer.from('{"table":'), Buffer.alloc(0)]) {
      await runtime.disk.remove(path);
      expect(loaded()).toBe('first');
      write(runtime.disk, path, damage);
      expect(loaded()).toBe('first');
    }
    // The damaged file must not replace the good copy.
    const again = new MetadataFile(runtime, path, kvTable);
    again.load();
    await again.save(table('third'));
    await runtime.disk.remove(path);
    expect(loaded()).toBe('first');
  });
});

test('after a stop one of the two files is enough; without both the start is refused', async () => {
  await simulated(1, async (runtime) => {
    const file = new MetadataFile(runtime, path, kvTable);
    for (const value of ['first', 'second']) await file.save(table(value));
    void file.save(table('overtaken'));
    file.saveNow(table('third'));
    file.copyToFallback();
    const load = (): string | undefined =>
      new MetadataFile(runtime, path, kvTable).load()?.table.get('value');
    const damages = ['', ' ', '{}', '\0'.repeat(40), '{"table":{"value":"thi', '\u0007'.repeat(40)];
    for (const damage of damages) {
      await runtime.disk.remove(path);
      write(runtime.disk, path, Buffer.from(damage));
      expect(load(), damage).toBe('third');
    }
    await runtime.disk.remove(`${path}.bak`);
    expect(load).toThrow(
      expect.objectContaining({
        code: 'Unreadable',
        message: expect.stringMatching(
          /^Cannot read \/data.*table\.json: .*backup, or remove/,
        ) as string,
      }),
    );
    await runtime.disk.remove(path);
    expect(load()).toBeUndefined();
  });
});

test('an older topics.json does not hide a topic with messages', async () => {
  await withBroker([], async ({ ask, broker, runtime, restart }) => {
    const send = (topic: string, queueId: number) =>
      ask('SEND_MESSAGE', sendHeader({ topic, queueId }), Buffer.from('m'));
    await send('old', 0);
    const file = `${STORE}/config/topics.json`;
    const older = read(runtime.disk, file);
    await send('new', 2);
    await broker.close();
    for (const name of [file, `${file}.bak`]) await runtime.disk.remove(name);
    write(runtime.disk, `${file}.bak`, older);
    await restart();
    expect((await ask('GET_MAX_OFFSET', { topic: 'new', queueId: 2 })).fields['offset']).toBe('1');
    await restart();
    for (const name of [file, `${file}.bak`]) {
      const { topicConfigTable: topics } = topicConfigTable.decode(read(runtime.disk, name));
      expect(topics.get('new')).toMatchObject({ readQueueNums: 3, perm: 6 });
    }
  });
});

async function isSaved(saving: () => Promise<void> | void): Promise<boolean> {
  try {
    await saving();
    return true;
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}

test('a failed save is reported and does not become the fallback copy', async () => {
  const simulation = new Simulation(1);
  const host = simulation.host('broker', { disk: { survival: 'none' } });
  const run = async (runtime: Runtime): Promise<void> => {
    const file = new MetadataFile(runtime, path, kvTable);
    await file.save(table('good'));
    host.diskFaults.syncFails = true;
    expect(await isSaved(() => file.save(table('lost')))).toBe(false);
    expect(await isSaved(() => file.saveNow(table('lost too')))).toBe(false);
    expect(await isSaved(() => file.save(table('and this')))).toBe(false);
  };
  await simulation.settle(run(host.boot()));
  host.crash();
  const found = new MetadataFile(host.boot(), path, kvTable).load();
  expect(found?.table.get('value')).toBe('good');
});

test('a large table is written over many turns, but at once during a stop', async () => {
  await simulated(1, async (runtime) => {
    const large = { table: new Map([['value', 'large']]) };
    for (let at = 0; at < 5000; at++) large.table.set(`name-${at}`, 'x'.repeat(100));
    let turns = 0;
    const clock = {
      wallMs: () => runtime.clock.wallMs(),
      endOfTurn: (resume: () => void): void => {
        turns++;
        runtime.clock.endOfTurn(resume);
      },
    };
    const file = new MetadataFile({ ...runtime, clock }, path, kvTable);
    await file.save(large);
    expect(turns).toBeGreaterThan(5);
    expect(new MetadataFile(runtime, path, kvTable).load()).toEqual(large);
    const overtaken = file.save(large);
    file.saveNow(table('newest'));
    await overtaken;
    expect(new MetadataFile(runtime, path, kvTable).load()).toEqual(table('newest'));
  });
});

test('a change that cannot be saved is refused, and saved when there is space again', async () => {
  await withBroker([], async ({ ask, disk, runtime }) => {
    const group = subscriptionGroupConfig.encode({
      ...subscriptionGroupConfig.fallback(),
      groupName: 'group',
    });
    const settings = { defaultTopic: 'TBW102', readQueueNums: 1, writeQueueNums: 1, perm: 6 };
    const topic = { ...settings, topic: 'wanted', topicFilterType: 'SINGLE_TAG', order: false };
    const list = topicConfigList.encode({
      topicConfigList: [{ ...newTopic('listed', 1), attributes: new Map() }],
    });
    disk.full = true;
    const change = async () => [
      (await ask('UPDATE_AND_CREATE_TOPIC', topic)).code,
      (await ask('UPDATE_AND_CREATE_TOPIC_LIST', {}, list)).code,
      (await ask('DELETE_TOPIC_IN_BROKER', { topic: 'unknown' })).code,
      (await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, group)).code,
      (await ask('UPDATE_AND_GET_GROUP_FORBIDDEN', { group: 'g', topic: 't', readable: false }))
        .code,
      (await ask('DELETE_SUBSCRIPTIONGROUP', { groupName: 'g' })).code,
    ];
    expect(await change()).toEqual([1, 1, 1, 1, 1, 1]);
    // Repeat the requests: they change nothing now, but the change is still not saved.
    expect(await change()).toEqual([1, 1, 1, 1, 1, 1]);
    disk.full = false;
    await sleep(runtime.clock, 1500);
    const topics = topicConfigTable.decode(read(runtime.disk, `${STORE}/config/topics.json`));
    expect([...topics.topicConfigTable.keys()]).toEqual(
      expect.arrayContaining(['wanted', 'listed']),
    );
    const groups = read(runtime.disk, `${STORE}/config/subscriptionGroup.json`);
    expect(subscriptionGroupTable.decode(groups).subscriptionGroupTable.has('group')).toBe(true);
    expect(await change()).toEqual([0, 0, 0, 0, 0, 0]);
  });
});

test('without replicas, a change of offsets that is no step forward is on disk when it is answered', async () => {
  await withBroker([], async ({ ask, runtime }) => {
    const saved = () => {
      const file = read(runtime.disk, `${STORE}/config/consumerOffset.json`);
      const { offsetTable } = consumerOffsetTable.decode(file);
      return Object.fromEntries([...offsetTable].map(([key, queues]) => [key, queues.get(0)]));
    };
    const [topic, queueId] = ['orders', 0];
    for (let count = 0; count < 3; count++) {
      await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    }
    for (const groupName of ['one', 'two']) {
      const group = { ...subscriptionGroupConfig.fallback(), groupName };
      await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, subscriptionGroupConfig.encode(group));
    }
    await ask('UPDATE_CONSUMER_OFFSET', { consumerGroup: 'one', topic, queueId, commitOffset: 3 });
    expect(saved()).toEqual({ 'orders@one': 3 });
    await ask('CLONE_GROUP_OFFSET', { srcGroup: 'one', destGroup: 'two', topic, offline: true });
    expect(saved()).toEqual({ 'orders@one': 3, 'orders@two': 3 });
    const reset = { topic, group: 'one', timestamp: 0, isForce: true, queueId, offset: 1 };
    await ask('INVOKE_BROKER_TO_RESET_OFFSET', reset);
    expect(saved()).toEqual({ 'orders@one': 1, 'orders@two': 3 });
    await ask('DELETE_SUBSCRIPTIONGROUP', { groupName: 'two', cleanOffset: true });
    expect(saved()).toEqual({ 'orders@one': 1 });
    await ask('DELETE_TOPIC_IN_BROKER', { topic });
    expect(saved()).toEqual({});
  });
});

test('a message is accepted only after its topic is on disk', async () => {
  await withBroker([], async ({ ask, disk, restart }) => {
    const send = async (name: 'SEND_MESSAGE' | 'SEND_MESSAGE_V2') =>
      (await ask(name, { ...sendHeader(), bname: 'broker-a' }, Buffer.from('m'))).code;
    disk.full = true;
    expect([await send('SEND_MESSAGE'), await send('SEND_MESSAGE_V2')]).toEqual([14, 14]);
    disk.full = false;
    const codes = ['SEND_MESSAGE', 'SEND_MESSAGE_V2', 'SEND_MESSAGE_V2'] as const;
    expect(await Promise.all(codes.map(send))).toEqual([0, 0, 0]);
    await restart();
    const { fields } = await ask('GET_MAX_OFFSET', { topic: 'orders', queueId: 0 });
    expect(fields['offset']).toBe('3');
  });
});

test('after a power failure at any moment the last saved version or a newer one exists', async () => {
  await fc.assert(
    fc.property(
      fc.nat(),
      fc.array(fc.record({ isUrgent: fc.boolean(), fails: fc.boolean(), waits: fc.boolean() }), {
        minLength: 1,
        maxLength: 8,
      }),
      async (seed, saves) => {
        const simulation = new Simulation(seed);
        const host = simulation.host('broker');
        const run = async (runtime: Runtime): Promise<number> => {
          const file = new MetadataFile(runtime, path, kvTable);
          let durable = -1;
          for (const [version, { isUrgent, fails, waits }] of saves.entries()) {
            host.diskFaults.syncFails = fails;
            const content = table(String(version));
            const note = (done: boolean): void => {
              if (done) durable = version;
            };
            if (isUrgent) note(await isSaved(() => file.saveNow(content)));
            else if (waits) note(await isSaved(() => file.save(content)));
            else void isSaved(() => file.save(content));
          }
          return durable;
        };
        const durable = await simulation.settle(run(host.boot()));
        host.crash();
        const found = new MetadataFile(host.boot(), path, kvTable).load()?.table.get('value');
        expect(Number(found ?? -1)).toBeGreaterThanOrEqual(durable);
      },
    ),
    { numRuns: 200 },
  );
});
