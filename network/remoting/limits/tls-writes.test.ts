import { Duplex } from 'node:stream';
import { setImmediate as afterTurn } from 'node:timers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  ALLOWANCE_BYTES,
  SLICE_BYTES_MIN,
  SliceAllowance,
  SlicingConnection,
} from './tls-writes.ts';

const MiB = 1_048_576;
const address = { host: 'host', port: 1 };

/** Like TLS, its stream copies what waits into one write, and finishes that in a later turn. */
function connect(allowance: SliceAllowance) {
  const writes: Buffer[] = [];
  const stream = new Duplex({
    read: () => undefined,
    writev: (chunks, done) => {
      writes.push(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)));
      afterTurn(done);
    },
  });
  const after = () => ({ cancel: () => undefined });
  const parts = { local: address, remote: address, explain: (error: Error) => error, after };
  const connection = new SlicingConnection(stream, parts, allowance);
  const drained = Promise.withResolvers<number>();
  connection.start({
    onData: () => undefined,
    onDrain: () => drained.resolve(Buffer.concat(writes).length),
    onClose: () => undefined,
  });
  const largest = (): number => Math.max(...writes.map(({ length }) => length));
  return { connection, stream, writes, largest, drained: drained.promise };
}

test('all bytes arrive in their order, in bounded writes, before the drain', async () => {
  const sizes = fc.array(fc.array(fc.nat(900_000), { maxLength: 4 }), { maxLength: 4 });
  await fc.assert(
    fc.property(sizes, async (batches) => {
      const { connection, writes, largest, drained } = connect(new SliceAllowance());
      const all = [[1], ...batches].map((batch, at) =>
        batch.map((size, place) => Buffer.alloc(size, `${at} and ${place},`)),
      );
      const whole = Buffer.concat(all.flat());

      for (const buffers of all) expect(connection.writeAll(buffers)).toBe(false);

      expect(connection.unsentBytes).toBe(whole.length);
      expect(await drained).toBe(whole.length);
      expect(Buffer.concat(writes).equals(whole)).toBe(true);
      expect(largest()).toBeLessThanOrEqual(MiB);
    }),
    { numRuns: 30 },
  );
});

test('the largest writes of all connections stay within the allowance, which an end frees', async () => {
  const allowance = new SliceAllowance();
  const answer = Buffer.alloc(2 * MiB);
  const send = () => {
    const one = connect(allowance);
    one.connection.write(answer);
    return one;
  };
  const many = Array.from({ length: 200 }, send);
  const sizes = many.map(({ largest }) => largest());
  expect([sizes[0], sizes.at(-1)]).toEqual([MiB, SLICE_BYTES_MIN]);
  expect(sizes.reduce((sum, size) => sum + size - SLICE_BYTES_MIN, 0)).toBeLessThan(
    ALLOWANCE_BYTES,
  );

  for (const { connection } of many) connection.destroy();
  await nextTurn();

  expect(send().largest()).toBe(MiB);
});

test('a close sends the output that waits', async () => {
  const { connection, stream, writes } = connect(new SliceAllowance());
  connection.write(Buffer.alloc(3 * MiB));
  connection.close();
  expect(connection.write(Buffer.alloc(1))).toBe(true);
  await new Promise((resolve) => stream.once('finish', resolve));
  expect(Buffer.concat(writes).length).toBe(3 * MiB);
});

test('a write counts in full until its last slice has left', async () => {
  let room = 3_500_000;
  let stalled: (() => void) | undefined;
  const stream = new Duplex({
    read() {},
    write({ length }: Buffer, _encoding, done) {
      room -= length;
      if (room >= 0) done();
      else stalled = done;
    },
  });
  const connection = new SlicingConnection(stream, {} as never, new SliceAllowance());
  connection.start({ onData() {}, onDrain() {}, onClose() {} });
  connection.write(Buffer.alloc(4_000_000));
  connection.write(Buffer.alloc(3_000_000));
  expect(connection.unsentBytes).toBe(7_000_000);
  room = 2_000_000;
  stalled?.();
  await expect.poll(() => connection.unsentBytes).toBe(3_000_000);
});
