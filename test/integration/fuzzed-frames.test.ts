/** Frames that no client would send: a real broker closes the connection and keeps running. */
import { readFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { expect, test } from 'vitest';
import { byLevel } from '../levels/level.ts';
import { startBroker } from '../processes/gantry.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { frameOf, Wire } from '../processes/wire.ts';
import { topicOf } from '../simulation/life/group-client.ts';

const FRAMES = byLevel({ quick: 8_000, gate: 30_000, search: 1_000_000 });
/** Only a few, because the first malformed frame closes the connection and the rest is not read. */
const FRAMES_PER_CONNECTION_MAX = 6;
const ONEWAY = 2;
const CONNECTIONS_AT_ONCE = 8;
/** Exceeded if the broker keeps 200 bytes of each of 100,000 frames. */
const GROWTH_MIB_MAX = 16;

/** Marsaglia's xorshift; gives the same frames in every run. */
function randomFrom(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

const sendWith = (properties: string): Buffer =>
  frameOf(
    {
      code: 310,
      fields: { ...sendFields('Fuzzed', 0, 4), g: 1, i: `TAGS\u0001a\u0002${properties}` },
      body: Buffer.from('body'),
    },
    1,
  );

const valid = [
  sendWith(''),
  sendWith('DELAY\u00011\u0002'),
  sendWith('TIMER_DELAY_MS\u0001500\u0002'),
  sendWith('TRAN_MSG\u0001true\u0002PGROUP\u0001fuzz\u0002'),
  frameOf(
    {
      code: 37,
      fields: {
        producerGroup: 'fuzz',
        tranStateTableOffset: 0,
        commitLogOffset: 0,
        commitOrRollback: 8,
      },
    },
    5,
    ONEWAY,
  ),
  frameOf({ code: 370, fields: { topic: 'Fuzzed', recallHandle: 'djEgRnV6emVkIGIgMSBL' } }, 6),
  frameOf({ code: 11, fields: pullFields('Fuzzed', 0, 0) }, 2),
  frameOf(
    {
      code: 34,
      body: Buffer.from('{"clientID":"fuzz","consumerDataSet":[],"producerDataSet":[]}'),
    },
    3,
  ),
  frameOf({ code: 14, fields: { consumerGroup: 'fuzz', topic: 'Fuzzed', queueId: 0 } }, 4),
];

/** One frame with an error in its lengths, its header or some bytes, or one that is only noise. */
function fuzzed(random: (below: number) => number): Buffer {
  const frame = Buffer.from(valid[random(valid.length)] ?? []);
  const flip = (count: number, from: number): void => {
    for (let i = 0; i < count; i++) frame[from + random(frame.length - from)] = random(256);
  };
  switch (random(6)) {
    case 0:
      frame.writeInt32BE(random(2 ** 32) | 0, 0);
      return frame;
    case 1:
      frame.writeInt32BE(random(2 ** 32) | 0, 4);
      return frame;
    case 2:
      flip(1 + random(3), 8);
      return frame;
    case 3:
      flip(20, 8);
      return frame;
    case 4:
      return frame.subarray(0, 1 + random(frame.length - 1));
    default:
      return Buffer.from(Array.from({ length: 8 + random(200) }, () => random(256)));
  }
}

/** Resolves when the broker closes the connection, as it must once the client ends its side. */
function throwAt(address: string, bytes: Buffer): Promise<void> {
  const [host = '', port = ''] = address.split(':');
  return new Promise((resolve, reject) => {
    const socket = createConnection({ host, port: Number(port) }, () => socket.end(bytes));
    socket.setTimeout(30_000, () =>
      reject(new Error('The broker left a malformed connection open')),
    );
    socket
      .on('error', () => undefined)
      .on('close', () => resolve())
      .resume();
  });
}

const residentMiB = (pid: number): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

test(
  'malformed frames close their connections; the broker lives on and does not grow',
  async () => {
    using scratch = new Scratch();
    await using broker = await startBroker({
      address: '127.0.31.1:10911',
      folder: scratch.path,
      // The broker must not create topics and groups from noise, because they would need memory. So
      // would the pages of a large index, for frames that are valid by chance.
      options: {
        autoCreateTopicEnable: false,
        autoCreateSubscriptionGroup: false,
        recallMessageEnable: true,
        maxHashSlotNum: 1000,
      },
      // Otherwise V8 keeps tens of MiB of garbage before it collects.
      env: { NODE_OPTIONS: '--max-semi-space-size=1 --max-old-space-size=64' },
    });
    using maker = await Wire.connect(broker.address);
    await maker.success({ code: 17, fields: topicOf('Fuzzed', '', 4) });
    const random = randomFrom(20_251_125);
    let sent = 0;
    const throwFrames = async (until: number): Promise<void> => {
      while (sent < until) {
        const frames = Array.from({ length: 1 + random(FRAMES_PER_CONNECTION_MAX) }, () =>
          fuzzed(random),
        );
        sent += frames.length;
        await throwAt(broker.address, Buffer.concat(frames));
      }
    };
    const throwAll = (until: number): Promise<void[]> =>
      Promise.all(Array.from({ length: CONNECTIONS_AT_ONCE }, () => throwFrames(until)));

    await throwAll(FRAMES / 2);
    const halfwayMiB = residentMiB(broker.process.pid);
    await throwAll(FRAMES * 1.5);
    expect(residentMiB(broker.process.pid)).toBeLessThan(halfwayMiB + GROWTH_MIB_MAX);
    expect(broker.process.exit).toBeUndefined();
    using wire = await Wire.connect(broker.address);
    expect((await wire.call({ code: 9999 })).code).toBe(3);
  },
  3 * FRAMES,
); // 100,000 take half a minute, but several minutes on a busy machine.
