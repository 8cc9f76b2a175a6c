/**
 * Stores work both ways: Gantry opens those of the Java broker, and the Java broker those of
 * Gantry.
 */
import { cpSync, mkdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import { isAtLeast } from '../levels/level.ts';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { peer, startJavaBroker } from '../processes/java.ts';
import { deleteNamed, makeNamed, partsNamed } from '../processes/named-settings.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { batchOf, createTopic } from './pending.ts';
import { JARS } from './releases.ts';
import { linesOf, type Manifest, manifestOf, servedOf, settingsOf, unpack } from './stores.ts';

const names = [
  'clean',
  'killed',
  'killed-recovered',
  'controller-mode-1',
  'controller-mode-2',
  'controller-mode-3',
];

describe('a store that the Java broker wrote', () => {
  test.each(names)('%s: every message of its manifest is served, byte by byte', async (name) => {
    using scratch = new Scratch();
    unpack(name, scratch.path);
    const place: BrokerPlace = {
      address: '127.0.21.1:10911',
      folder: scratch.path,
      // `clean` contains messages that only the Java broker can deliver.
      options: settingsOf(name),
    };
    const manifest = manifestOf(name);
    await using broker = await startBroker(place);
    const expected = linesOf(manifest);
    // Delayed messages that are due by now come after the expected ones.
    const served = (await servedOf(broker.address, manifest)).filter((line) =>
      expected.includes(line),
    );
    expect(served).toEqual(expected);
  });
});

const settings = { ...settingsOf('clean'), brokerName: 'broker-a' };
/** The queues of the last one hold batches. */
const topics = ['Orders', 'Payments', 'Bundles'];
/** Saved at once, unlike offsets. */
const SETTINGS = ['topic', 'group'];
const bodySizes = [1, 10, 100, 3000, 60_000];

describe('a store that Gantry wrote, with a metadata journal', () => {
  const ends = [
    ['SIGKILL', '5.3.3'],
    ['SIGKILL', '5.5.1'],
    ['SIGTERM', '5.3.3'],
    ['SIGTERM', '5.5.1'],
  ] as const;

  // Other tests hand over stores after a clean stop.
  test.each(isAtLeast('release') ? ends : ends.slice(0, 2))(
    'after %s: fits together and is served by RocketMQ %s',
    async (signal, release) => {
      using scratch = new Scratch();
      const place: BrokerPlace = {
        address: '127.0.21.2:10911',
        folder: scratch.path,
        options: settings,
      };
      const written = await write(place, signal);

      const manifest = await manifestOfStore(scratch.path);
      const countIn = (names: readonly string[]) =>
        manifest.messages.filter(({ topic }) => names.includes(topic)).length;
      expect(countIn(topics)).toBe(written.length);
      expect(countIn([METADATA_JOURNAL_TOPIC])).toBeGreaterThan(0);
      // A crash leaves these folders if it happens while files on separate disks are being removed.
      for (const name of ['commitlog', 'consumequeue']) {
        mkdirSync(`${scratch.path}/store/${name}/.gantry-removed/${name}-1/0`, { recursive: true });
      }
      await using java = await startJavaBroker(place, undefined, JARS[release]);
      expect(await served(java)).toEqual(written);
      expect(await partsNamed(java.address, 'Old')).toEqual(expect.arrayContaining(SETTINGS));
      await deleteNamed(java.address, 'Old');
      await makeNamed(java.address, 'New');
      await java.process.stop(signal);

      // Gantry can also open the store again after the Java broker has used it.
      await using again = await startBroker(place);
      expect(await served(again)).toEqual(written);
      // The journal is older than what the Java broker has done, and undoes none of it.
      const settingsNamed = async (name: string) =>
        (await partsNamed(again.address, name)).filter((part) => SETTINGS.includes(part));
      expect([await settingsNamed('Old'), await settingsNamed('New')]).toEqual([[], SETTINGS]);
    },
  );
});

/** Fills a new store with several log files, reads it, and ends the broker with `signal`. */
async function write(place: BrokerPlace, signal: 'SIGTERM' | 'SIGKILL'): Promise<string[]> {
  await using broker = await startBroker(place);
  using wire = await Wire.connect(broker.address);
  await wire.success({ code: PREPARE_REPLICA, fields: { needsSnapshot: 'true' } });
  await makeNamed(broker.address, 'Old');
  await createTopic(wire, 'Bundles', '+queue.type=BatchCQ', 4);
  for (let n = 0; n < 200; n++) {
    const fields = sendFields(n);
    if (fields['b'] === 'Bundles' && n % 2 === 0) {
      const body = batchOf(1 + (n % 7));
      await wire.success({ code: SEND_BATCH_MESSAGE, fields: { ...fields, m: 'true' }, body });
      continue;
    }
    const body = Buffer.alloc(bodySizes[n % bodySizes.length] ?? 0, `message ${n} `);
    await wire.success({ code: SEND_MESSAGE_V2, fields, body });
  }
  const lines = await served(broker);
  expect(lines.length).toBe(200);
  await broker.process.stop(signal);
  return lines;
}

const SEND_MESSAGE_V2 = 310;
const SEND_BATCH_MESSAGE = 320;
const PREPARE_REPLICA = 52_004;

function sendFields(n: number): Record<string, string | number> {
  return {
    a: 'writer',
    b: topics[n % topics.length] ?? '',
    c: 'TBW102',
    d: 4,
    e: n % 4,
    f: 0,
    g: 1_700_000_000_000 + n,
    h: n,
    i: `KEYS\u0001key${n} shared\u0002UNIQ_KEY\u00017F0000010BD418B4AAC2128F3C5A${String(n).padStart(4, '0')}\u0002WAIT\u0001true\u0002TAGS\u0001Tag${n % 3}\u0002colour\u0001grün 绿\u0002`,
    j: 0,
    k: 'false',
    m: 'false',
    n: 'broker-a',
  };
}

/** All queues of the written topics, in a fixed order. */
function served(broker: BrokerProcess): Promise<string[]> {
  const queues = topics.flatMap((topic) => [0, 1, 2, 3].map((queue) => `${topic}/${queue}`));
  const everything = Object.fromEntries(queues.map((queue) => [queue, { min: 0, max: 0 }]));
  return servedOf(broker.address, { messages: [], queues: everything });
}

/** Runs StoreManifest on a copy, so that repairs by the Java broker do not affect the result. */
async function manifestOfStore(folder: string): Promise<Manifest> {
  const copy = `${folder}/copy`;
  cpSync(`${folder}/store`, copy, { recursive: true });
  await using tool = peer(['client', 'StoreManifest', copy], { folder });
  const output = await tool.done();
  return JSON.parse(output.slice(output.indexOf('{\n'))) as Manifest;
}
