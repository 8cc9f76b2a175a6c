import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import {
  type Clock,
  type Connection,
  ConnectionDuplex,
  type ConnectionEvents,
  tlsModule,
} from '../../runtime/mod.ts';
import { serverCertificate, serverKey } from '../../test/fakes/certificates.ts';
import { connectionOverTls, readBorrowed } from './tls-connection.ts';

/** A stream whose writes are sent at once, and arrive in the next turn. */
function streamTo(peer: () => ConnectionEvents): ConnectionDuplex {
  const write = (bytes: Buffer): boolean => {
    void nextTurn(Buffer.from(bytes)).then((copy) => peer().onData(copy));
    return true;
  };
  const writeAll = (buffers: readonly Buffer[]) => write(Buffer.concat(buffers));
  const nothing = (): void => undefined;
  const connection = { write, writeAll, pause: nothing, resume: nothing, destroy: nothing };
  return new ConnectionDuplex(connection as Connection);
}

async function connected() {
  const below: ConnectionDuplex = streamTo(() => belowClient.events);
  const belowClient: ConnectionDuplex = streamTo(() => below.events);
  const { connect, createSecureContext, TLSSocket } = tlsModule();
  const secureContext = createSecureContext({ cert: serverCertificate, key: serverKey });
  const server = new TLSSocket(below, { isServer: true, secureContext });
  const client = connect({ socket: belowClient, rejectUnauthorized: false }).resume();
  await new Promise((resolve) => server.once('secure', resolve));
  return { below, server, client };
}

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
