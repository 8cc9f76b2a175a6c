/** Signed sends over TLS at a fixed rate. Unlike the C load, it writes a history. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { brokerRequests } from '../../../protocol/mod.ts';
import type { Write } from '../../history/events.ts';
import { frameOf } from '../../processes/wire.ts';
import { APPLICATION, BENCH_QUEUES, BENCH_TOPIC, signedFields } from '../frames.ts';

const WRITE_MS = 5;
const IN_FLIGHT_MAX = 2000;
/** So many different frames are signed in advance, and sent in turn. */
export const FRAMES = 512 * BENCH_QUEUES;
const FIRST_OPAQUE = 1_000_000_000;
export const SEND = {
  a: 'bench',
  b: BENCH_TOPIC,
  c: 'TBW102',
  d: 1,
  e: 0,
  f: 0,
  g: 0,
  h: 0,
  i: '',
};

interface AnswerHeader {
  readonly code: number;
  readonly opaque: number;
  readonly extFields: { readonly queueOffset: string };
}

export const bodyOf = (number: number): Buffer => Buffer.allocUnsafe(1024).fill(`${number} `);

export const placeAt = (queueId: number, offset: number) => ({
  brokerGroup: 'bench',
  queueId,
  offset,
});

/** Ends with its connection, or after `countMax` messages. The id of a message is its number. */
export async function sendNumbered(
  host: string,
  perSecond: number,
  countMax: number,
  write: Write,
): Promise<void> {
  const frames = Array.from({ length: FRAMES }, (_, number) => frameFor(number));
  const opaqueAt = frameFor(0).indexOf(String(FIRST_OPAQUE));
  const takeFrame = (number: number): Buffer => {
    const frame = frames[number % FRAMES] as Buffer;
    frame.write(String(FIRST_OPAQUE + number), opaqueAt, 'latin1');
    write({ type: 'send', id: String(number), client: 'load', topic: BENCH_TOPIC });
    return frame;
  };
  const socket = connect({ host, port: 10_911, rejectUnauthorized: false }).setNoDelay();
  let [sent, answered, rest] = [0, 0, Buffer.alloc(0)];
  socket.on('error', () => socket.destroy());
  socket.on('data', (bytes: Buffer) => {
    rest = Buffer.concat([rest, bytes]);
    for (; rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(); answered++) {
      const json = rest.toString('latin1', 8, 8 + rest.readUIntBE(5, 3));
      const { code, extFields, opaque } = JSON.parse(json) as AnswerHeader;
      const number = opaque - FIRST_OPAQUE;
      if (code === 0) {
        const place = placeAt(number % BENCH_QUEUES, Number(extFields.queueOffset));
        write({ type: 'acknowledged', id: String(number), place });
      }
      rest = rest.subarray(4 + rest.readInt32BE());
    }
  });
  const startMs = performance.now();
  for (; !socket.destroyed && sent < countMax; await sleep(WRITE_MS)) {
    const due = ((performance.now() - startMs) * perSecond) / 1000;
    const length = Math.min(due, answered + IN_FLIGHT_MAX) - sent;
    socket.write(Buffer.concat(Array.from({ length }, () => takeFrame(sent++))));
  }
  socket.destroy();
}

function frameFor(number: number): Buffer {
  const body = bodyOf(number);
  const fields = signedFields(APPLICATION, { ...SEND, e: number % BENCH_QUEUES }, body);
  return frameOf({ code: brokerRequests.SEND_MESSAGE_V2.code, fields, body }, FIRST_OPAQUE);
}
