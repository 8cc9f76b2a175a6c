import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { expect, test } from 'vitest';
import type { Connection, ConnectionEvents, ListenAddress } from '../network.ts';
import { startReading } from '../stream-connection.ts';
import { readBorrowed } from './borrowed-input.ts';
import { networkError, nodeNetwork } from './network.ts';
import { nodeLog } from './node-runtime.ts';

const network = nodeNetwork(nodeLog('json'));
const LOOPBACK = { host: '127.0.0.1', port: 0 };

function quiet(events: Partial<ConnectionEvents> = {}): ConnectionEvents {
  return { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined, ...events };
}

test.each([
  ['ECONNREFUSED', 'Refused'],
  ['EADDRINUSE', 'AddressInUse'],
  ['ENOTFOUND', 'UnknownHost'],
  ['ECONNRESET', 'Reset'],
  ['EWEIRD', 'Other'],
])('%s is told as %s', (code, expected) => {
  const cause = Object.assign(new Error('said no'), { code });
  expect(networkError('connect to a:1', cause)).toMatchObject({ code: expected, cause });
  expect(networkError('connect to a:1', new AggregateError([cause])).code).toBe(expected);
});

test('an accepted socket whose handle cannot be taken over is read by events', async () => {
  const received: string[] = [];
  const done = Promise.withResolvers<Socket>();
  const server = createServer({ pauseOnConnect: true }, (accepted) => {
    const withoutHandle = new Proxy(accepted, {
      get(target, name) {
        if (name === '_handle') return undefined;
        const member: unknown = Reflect.get(target, name);
        return typeof member === 'function' ? (member.bind(target) as unknown) : member;
      },
    });
    const socket = readBorrowed(withoutHandle, (bytes) => {
      received.push(bytes.toString());
      done.resolve(socket);
    });
    startReading(socket);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const bound = server.address();
  const port = typeof bound === 'object' ? (bound?.port ?? 0) : 0;
  const connection = await network.dial({ ...LOOPBACK, port }, quiet(), 1_000);
  connection.write(Buffer.from('hello'));
  (await done.promise).destroy();
  expect(received).toEqual(['hello']);
  server.close();
});

test('a server forgets a connection whose handle was taken over once it has ended', async () => {
  const server = createServer({ pauseOnConnect: true }, (accepted) => {
    const socket = readBorrowed(accepted, (bytes) => socket.end(bytes));
    expect(socket).not.toBe(accepted);
    startReading(socket);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const bound = server.address();
  const port = typeof bound === 'object' ? (bound?.port ?? 0) : 0;
  const connection = await network.dial({ ...LOOPBACK, port }, quiet(), 1_000);
  connection.write(Buffer.from('bye'));
  // It calls back when it knows of no connection any more.
  const error = await new Promise((resolve) => {
    server.close(resolve);
  });
  expect(error).toBeUndefined();
});

/** A thread that listens and then sleeps. Once its backlog is full, the kernel answers no more dials. */
const SLEEPING_SERVER = `
  const server = require('node:net').createServer();
  server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
    require('node:worker_threads').parentPort.postMessage(server.address().port);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  });`;

test('a dial that is not answered in time says so, and leaves nothing behind', async () => {
  await using server = new Worker(SLEEPING_SERVER, { eval: true, execArgv: [] });
  const [port] = (await once(server, 'message')) as [number];
  const address = { host: '127.0.0.1', port };
  const backlog = await Promise.all([1, 2].map(() => network.dial(address, quiet(), 10_000)));
  const told: string[] = [];
  const events = quiet({ onClose: () => told.push('onClose') });
  await expect(network.dial(address, events, 100)).rejects.toMatchObject({
    code: 'TimedOut',
    message: expect.stringContaining('no answer within 100 ms') as string,
  });
  for (const connection of backlog) connection.close();
  expect(told).toEqual([]);
});

test('a listener of both families shows who comes by IPv4 with an address of IPv4', async () => {
  const accepted = Promise.withResolvers<string>();
  const listener = await network.listen({ host: '::', port: 0 }, (connection) => {
    accepted.resolve(connection.remote.host);
    return quiet();
  });
  const connection = await network.dial(
    { host: '127.0.0.1', port: listener.address.port },
    quiet(),
    1_000,
  );
  expect(await accepted.promise).toBe('127.0.0.1');
  connection.close();
  await listener.close();
});

test('on Linux two can share an address if both say so', async () => {
  const refuse = (): never => expect.unreachable('nobody connects');
  const first = await network.listen({ ...LOOPBACK, isShared: true }, refuse);
  const codeOf = (address: ListenAddress): Promise<string> =>
    network.listen(address, refuse).then(
      async (listener) => {
        await listener.close();
        return 'shared';
      },
      ({ code }: { readonly code: string }) => code,
    );
  const isLinux = process.platform === 'linux';
  const shared = await codeOf({ ...first.address, isShared: true });
  expect(shared).toBe(isLinux ? 'shared' : 'AddressInUse');
  expect(await codeOf(first.address)).toBe('AddressInUse');
  await first.close();
});

test('a connection that is paused when it is accepted is read only after it is resumed', async () => {
  const accepted = Promise.withResolvers<Connection>();
  const received: string[] = [];
  const listener = await network.listen(LOOPBACK, (connection) => {
    connection.pause();
    accepted.resolve(connection);
    return quiet({ onData: (bytes) => received.push(bytes.toString()) });
  });
  const client = await network.dial(listener.address, quiet(), 1_000);
  client.write(Buffer.from('early'));
  const served = await accepted.promise;
  await sleep(50);
  expect(received).toEqual([]);
  served.resume();
  await expect.poll(() => received).toEqual(['early']);
  client.destroy();
  await listener.close();
});

test('a host name is looked up as the machine does it', async () => {
  expect(await network.lookUp?.('localhost')).toContain('127.0.0.1');
});
