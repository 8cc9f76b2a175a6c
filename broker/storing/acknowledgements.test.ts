import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Command, decodeCommand, encodeCommand } from '../../protocol/mod.ts';
import {
  Acknowledgements,
  type Answered,
  SendTimes,
  type Stored,
  type StoreResult,
} from './acknowledgements.ts';
import { KEY_BYTES_MAX, SendAnswer } from './send-answer.ts';

const parts = {
  clock: { monotonicMs: () => 0 },
  times: new SendTimes(),
  onAnswered: () => undefined,
  answer: new SendAnswer({
    storeHost: Buffer.from('7F00000100002A9F', 'hex'),
    region: 'DefaultRegion',
    traceOn: true,
  }),
};

/** A connection that records its answers in order. */
class Client implements Answered {
  output: Buffer = Buffer.alloc(0);
  outputEnd = 0;
  closed = false;

  reserve(bytes: number): number {
    const grown = Buffer.alloc(this.outputEnd + bytes);
    this.output.copy(grown, 0, 0, this.outputEnd);
    this.output = grown;
    return this.outputEnd;
  }

  send(command: Command): void {
    const frame = encodeCommand(command);
    const at = this.reserve(frame.length);
    this.outputEnd = at + frame.copy(this.output, at);
  }

  get answers(): Command[] {
    const all: Command[] = [];
    for (let at = 0; at < this.outputEnd;) {
      const end = at + 4 + this.output.readInt32BE(at);
      all.push(decodeCommand(this.output.subarray(at, end)));
      at = end;
    }
    return all;
  }
}

const RECORD_BYTES = 100;

/** The send with number `opaque`, at its log offset. */
function stored(client: Answered, opaque: number, fields: Partial<Stored> = {}): Stored {
  const keys = Buffer.from(`key ${opaque}`);
  return {
    connection: client,
    isBinary: opaque % 2 === 1,
    opaque,
    queueId: opaque % 4,
    queueOffset: opaque,
    logOffset: opaque * RECORD_BYTES,
    logEnd: (opaque + 1) * RECORD_BYTES,
    keys,
    keyStart: 0,
    keyBytes: keys.length,
    recallHandle: '',
    special: undefined,
    ...fields,
  };
}

type Step =
  | { readonly kind: 'push'; readonly client: number }
  | { readonly kind: 'release' | 'refuse'; readonly share: number };

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('push' as const), client: fc.nat(2) }) },
    fc.record({
      kind: fc.constantFrom('release' as const, 'refuse' as const),
      share: fc.double({ min: 0, max: 1, noNaN: true }),
    }),
  ),
  { maxLength: 80 },
);

test('every send is answered once, accepted or refused, and in log order', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const ring = new Acknowledgements(parts, 64);
      const clients = [new Client(), new Client(), new Client()];
      const expected = clients.map((): [number, number][] => []);
      let waiting: [number, number][] = [];
      let next = 0;
      for (const step of all) {
        if (step.kind === 'push') {
          if (ring.isFull) continue;
          const client = clients[step.client];
          if (client === undefined) continue;
          ring.push(stored(client, next), 0);
          waiting.push([next++, step.client]);
          continue;
        }
        const cut = Math.min(waiting.length, Math.floor(step.share * (waiting.length + 1)));
        const at = (next - waiting.length + cut) * RECORD_BYTES;
        if (step.kind === 'release') {
          ring.release(at, 0);
          for (const [opaque, client] of waiting.slice(0, cut)) expected[client]?.push([opaque, 0]);
          waiting = waiting.slice(cut);
        } else {
          ring.refuse(at, 'lost');
          for (const [opaque, client] of waiting.slice(cut)) expected[client]?.push([opaque, 14]);
          next -= waiting.length - cut;
          waiting = waiting.slice(0, cut);
        }
        expect(ring.waiting).toBe(waiting.length);
      }
      const got = clients.map(({ answers }) => answers.map(({ opaque, code }) => [opaque, code]));
      expect(got).toEqual(expected);
    }),
  );
});

test('a closed connection gets no answer, and later ones get theirs', () => {
  const ring = new Acknowledgements(parts, 8);
  const [gone, there] = [new Client(), new Client()];
  ring.push(stored(gone, 0), 0);
  ring.push(stored(there, 1), 0);
  gone.closed = true;
  ring.release(1000, 0);
  expect(gone.outputEnd).toBe(0);
  expect(there.answers.map(({ opaque }) => opaque)).toEqual([1]);
});

test('a message that is not on disk in time is answered as stored, with its own code', () => {
  const ring = new Acknowledgements(parts, 8);
  const client = new Client();
  ring.push(stored(client, 0), 1000);
  ring.push(stored(client, 1), 2000);
  ring.expire(2000, 10);
  const [late] = client.answers;
  expect(client.answers).toHaveLength(1);
  expect(late).toMatchObject({ opaque: 0, code: 10 });
  expect(late?.fields['msgId']).toBe('7F00000100002A9F0000000000000000');
  ring.release(1000, 0);
  expect(client.answers.map(({ opaque, code }) => [opaque, code])).toEqual([
    [0, 10],
    [1, 0],
  ]);
});

test('a batch is counted as one, and names all its messages, in time or not', () => {
  const counted: unknown[] = [];
  const onAnswered = (code: number, isBatch: boolean) => void counted.push([code, isBatch]);
  const ring = new Acknowledgements({ ...parts, onAnswered }, 8);
  const client = new Client();
  for (const n of [0, 1]) ring.push(stored(client, n, { batch: [1, 2], keyBytes: 0 }), n);
  ring.push(stored(client, 2), 1);
  ring.expire(1, 10);
  ring.release(1000, 0);
  const ids = (...offsets: number[]) => offsets.map((at) => parts.answer.messageId(at)).join(',');
  expect(client.answers.map(({ fields }) => [fields['msgId'], fields['transactionId']])).toEqual([
    [ids(1, 2), undefined],
    [ids(1, 2), undefined],
    [ids(2 * RECORD_BYTES), 'key 2'],
  ]);
  expect(counted).toEqual([
    [10, true],
    [0, true],
    [0, false],
  ]);
});

test('callbacks get the result of each message in log order', () => {
  const ring = new Acknowledgements(parts, 8);
  const heard: string[] = [];
  for (let n = 0; n < 4; n++) {
    const special = (result: StoreResult): void => void heard.push(`${n} ${result}`);
    ring.push({ ...stored(new Client(), n), connection: undefined, special }, n);
  }
  ring.release(RECORD_BYTES, 0);
  ring.expire(2, 10);
  ring.refuse(3 * RECORD_BYTES, 'lost');
  expect(heard).toEqual(['0 stored', '1 late', '3 lost']);
  ring.release(3 * RECORD_BYTES, 0);
  expect([heard.at(-1), ring.waiting]).toEqual(['2 stored', 0]);
});

test('answers from prepared pieces have the same bytes as those of the general encoder', async () => {
  const numbers = fc.record({
    opaque: fc.integer(),
    queueId: fc.nat(),
    queueOffset: fc.maxSafeNat(),
    logOffset: fc.maxSafeNat(),
    batch: fc.option(fc.array(fc.maxSafeNat(), { minLength: 1, maxLength: 99, size: 'max' }), {
      nil: undefined,
      freq: 2,
    }),
    key: fc.stringMatching(/^[\w -]{0,64}$/),
    recallHandle: fc.oneof(
      fc.constant(''),
      fc.base64String({ minLength: 4, maxLength: 600, size: 'max' }),
    ),
    isBinary: fc.boolean(),
  });
  const hosts = fc.constantFrom(8, 20).map((bytes) => Buffer.alloc(bytes, 0xab));
  const regions = fc.stringMatching(/^[\w ]{0,127}$/);
  await fc.assert(
    fc.property(numbers, hosts, regions, ({ key, isBinary, ...sent }, storeHost, region) => {
      const answer = new SendAnswer({ storeHost, region, traceOn: false });
      const keys = Buffer.from(key);
      expect(keys.length).toBeLessThanOrEqual(KEY_BYTES_MAX);
      const full = { ...sent, keys, keyStart: 0, keyBytes: keys.length };
      const bytesMax = answer.bytesMax(full);
      const output = Buffer.alloc(bytesMax + 10);
      const end = answer.encode(output, 10, full, isBinary);
      const frame = output.subarray(10, end);
      expect(end - 10).toBeLessThanOrEqual(bytesMax);
      const command = decodeCommand(frame);
      expect(command).toMatchObject({ code: 0, flag: 1, opaque: sent.opaque });
      expect(command.fields).toEqual(answer.fields(full));
      const general = encodeCommand(command);
      // The general encoder writes the fields of binary headers in another order.
      expect(isBinary ? general.length : general.toString()).toBe(
        isBinary ? frame.length : frame.toString(),
      );
    }),
  );
});

const counted = (counts: Uint32Array): readonly (readonly [ms: number, messages: number])[] =>
  [...counts.entries()].filter(([, messages]) => messages > 0);

test('messages count with their time in the last full minute only', () => {
  const times = new SendTimes();
  times.add(3, 1000, 1000.4);
  times.add(2, 1000, 1012.9);
  times.add(1, 1000, 50_000);
  expect(counted(times.lastMinute(50_000))).toEqual([]);
  expect(counted(times.lastMinute(62_000))).toEqual([
    [0, 3],
    [12, 2],
    [10_000, 1],
  ]);
  times.add(4, 62_000, 62_005);
  expect(counted(times.lastMinute(130_000))).toEqual([[5, 4]]);
  expect(counted(times.lastMinute(300_000))).toEqual([]);
  expect(times.slowestMs).toBe(49_000);
});
