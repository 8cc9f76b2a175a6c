import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { type Clock, type Connection, type ConnectionEvents, tlsModule } from '../runtime/mod.ts';
import { serverCertificate, serverKey } from '../test/fakes/certificates.ts';
import { SliceAllowance } from './limits/tls-writes.ts';
import { connectionOverTls } from './tls-connection.ts';
import { readBorrowed, TlsDuplex, WRITES_IN_A_ROW } from './tls-duplex.ts';

/** A stream whose writes are sent at once, and arrive in the next turn. */
function streamTo(peer: () => ConnectionEvents, ends: (() => void)[]): TlsDuplex {
  const write = (bytes: Buffer): boolean => {
    void nextTurn(Buffer.from(bytes)).then((copy) => peer().onData(copy));
    return true;
  };
  const writeAll = (buffers: readonly Buffer[]) => write(Buffer.concat(buffers));
  const nothing = (): void => undefined;
  const connection = { write, writeAll, pause: nothing, resume: nothing, destroy: nothing };
  const clock: Pick<Clock, 'endOfTurn'> = { endOfTurn: (run) => void ends.push(run) };
  return new TlsDuplex(connection as Connection, clock);
}

async function connected(ends: (() => void)[] = []) {
  const below: TlsDuplex = streamTo(() => belowClient.events, ends);
  const belowClient: TlsDuplex = streamTo(() => below.events, []);
  const { connect, createSecureContext, TLSSocket } = tlsModule();
  const secureContext = createSecureContext({ cert: serverCertificate, key: serverKey });
  const server = new TLSSocket(below, { isServer: true, secureContext });
  const client = connect({ socket: belowClient, rejectUnauthorized: false }).resume();
  await new Promise((resolve) => server.once('secure', resolve));
  return { below, server, client };
}

test('many writes of TLS finish in one turn, but not all', async () => {
  const ends: (() => void)[] = [];
  const { below, server, client } = await connected(ends);
  await new Promise((resolve) => server.write('first', resolve));
  below.reportTo(server);
  let finished = 0;
  const writeOn = (): void => {
    server.write('more', () => {
      if (++finished < 2 * WRITES_IN_A_ROW) writeOn();
    });
  };

  writeOn();
  await nextTurn();

  expect([finished, ends.length]).toEqual([WRITES_IN_A_ROW - 1, 1]);
  server.destroy();
  client.destroy();
});

test.each([undefined, new SliceAllowance()])(
  'a write that the connection takes is done at once, and needs no second one',
  async (slices) => {
    const { below, server, client } = await connected();
    await new Promise((resolve) => server.write('first', resolve));
    const secure = connectionOverTls(server, below, {} as Clock, slices);
    const onDrain = vi.fn<() => void>();
    secure.start({ onData: () => undefined, onDrain, onClose: () => undefined });
    const received: Buffer[] = [];
    client.on('data', (bytes: Buffer) => received.push(bytes));
    const written = vi.spyOn(below, 'uncork');

    expect(secure.write(Buffer.from(' one'))).toBe(true);
    expect(secure.writeAll([Buffer.from(' t'), Buffer.from('wo')])).toBe(true);

    await expect.poll(() => String(Buffer.concat(received))).toMatch(/ one two$/);
    expect([written.mock.calls.length, onDrain.mock.calls.length]).toEqual([2, 0]);
    server.destroy();
    client.destroy();
  },
);

test('encrypted output is freed once it is sent, and not while it is lent', async () => {
  const { below, server, client } = await connected();
  await new Promise((resolve) => server.write('first', resolve));
  below.reportTo(server);
  const [sent, lent, abandoned] = [1, 2, 3].map(() => Buffer.alloc(8192)) as [
    Buffer,
    Buffer,
    Buffer,
  ];
  const nothing = (): void => undefined;
  const written = vi.spyOn(below, 'write');

  server.write(sent);
  await expect.poll(() => written.mock.calls.map(([bytes]) => bytes.length)).toContain(0);
  expect(sent).toHaveLength(8192);

  const connection = { writeAll: () => false, close: nothing, destroy: nothing };
  const stalled = new TlsDuplex(connection as unknown as Connection, { endOfTurn: nothing });
  stalled.reportTo({ _handle: { _parentWrap: { finishWrite: nothing, _handle: {} } } } as never);
  const writeLikeTls = (bytes: Buffer): void => {
    stalled.cork();
    stalled.write(bytes, nothing);
    stalled.uncork();
  };
  writeLikeTls(lent);
  await nextTurn();
  expect(lent).toHaveLength(8192);
  stalled.events.onDrain();
  writeLikeTls(abandoned);
  stalled.destroy();
  await nextTurn();
  expect([lent.length, abandoned.length]).toEqual([0, 8192]);
  server.destroy();
  client.destroy();
});

test('input comes in one borrowed buffer, in order, and not during a pause', async () => {
  const { server, client } = await connected();
  const sent = randomBytes(1_000_000);
  const parts: Buffer[] = [];
  const memories: ArrayBufferLike[] = [];
  const all = Promise.withResolvers<void>();
  readBorrowed(server, (bytes) => {
    expect(server.isPaused()).toBe(false);
    memories.push(bytes.buffer);
    if (parts.push(Buffer.from(bytes)) % 20 === 0) {
      server.pause();
      void nextTurn().then(() => server.resume());
    }
    if (Buffer.concat(parts).length === sent.length) all.resolve();
  });

  for (let at = 0; at < sent.length; at += 100_000) client.write(sent.subarray(at, at + 100_000));
  await all.promise;

  expect(Buffer.concat(parts).equals(sent)).toBe(true);
  expect(new Set(memories.slice(0, 20)).size).toBe(1);
  server.destroy();
  client.destroy();
});

test('TLS takes no more input while a slow reader has much unread', async () => {
  const { below, server, client } = await connected();
  const secure = connectionOverTls(server, below, {} as Clock, undefined);
  secure.start({ onData: () => secure.pause(), onDrain() {}, onClose() {} });
  for (let round = 0; round < 40; round++) {
    await new Promise((resolve) => client.write(Buffer.alloc(65_536), resolve));
    secure.resume();
    await nextTurn();
  }
  expect(server.readableLength).toBeLessThan(4 * 65_536);
  server.destroy();
  client.destroy();
});
