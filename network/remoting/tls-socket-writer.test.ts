import { Writable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { BYTES_IN_A_ROW, TlsSocketWriter } from './tls-connection.ts';

function setUp() {
  const [reports, ends]: [(() => void)[], (() => void)[]] = [[], []];
  const socket = new Writable({ writev: (_chunks, done) => void reports.push(done) });
  const onDrain = vi.fn<() => void>();
  const writer = new TlsSocketWriter(socket, onDrain, { endOfTurn: (run) => void ends.push(run) });
  return { ends, onDrain, reports, writer };
}

test('buffers are lent until the last write is reported', () => {
  const { onDrain, reports, writer } = setUp();
  const bytes = Buffer.from('ab');
  const results = [[], [bytes, bytes], [], [bytes]].map((buffers) => writer.writeAll(buffers));
  expect(results).toEqual([true, false, false, false]);
  reports.shift()?.();
  expect([writer.unsentBytes, onDrain.mock.calls.length]).toEqual([2, 0]);
  reports.shift()?.();
  expect([writer.unsentBytes, onDrain.mock.calls.length]).toEqual([0, 1]);
});

test('an owner that writes at each drain lets other work run', () => {
  const { ends, onDrain, reports, writer } = setUp();
  const write = (): void => void writer.write(Buffer.alloc(BYTES_IN_A_ROW / 4));
  onDrain.mockImplementation(write);
  write();
  for (let count = 0; count < 10; count++) reports.shift()?.();
  expect(onDrain).toHaveBeenCalledTimes(3);
  ends.shift()?.();
  expect(onDrain).toHaveBeenCalledTimes(4);
});
