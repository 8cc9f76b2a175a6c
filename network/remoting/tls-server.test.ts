/** TLS on real sockets, which it takes over. `tls.test.ts` has the simulated connections. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { type Certificates, type Connection, contextOf } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import {
  authority,
  clientCertificate,
  clientKey,
  serverCertificate,
  serverKey,
} from '../../test/fakes/certificates.ts';
import { sendBrokenRecord } from '../../test/processes/broken-tls.ts';
import { Peer } from './fixtures/peer.ts';
import { HandshakeTurns, UNPACED_MAX } from './limits/handshake-turns.ts';
import { SliceAllowance } from './limits/tls-writes.ts';
import { overTls } from './secured-runtime.ts';
import { clientTls } from './tls-client.ts';
import { serveTls } from './tls-server.ts';

const runtime = nodeRuntime();
const shown = { certificate: clientCertificate, key: clientKey };
const PART_OF_HELLO = Buffer.from([0x16, 3, 1, 1, 0]);
const soon = <T>(read: () => T) => expect.poll(read, { interval: 2, timeout: 10_000 });

/** A server that requires a trusted certificate, and has room for one more unpaced handshake. */
async function setUp(trusted = authority) {
  const texts = { certificate: serverCertificate, key: serverKey, trusted };
  const certificates = { context: contextOf(texts, texts) } as Certificates;
  const tls = {
    certificates,
    isEnforced: true,
    clientCertificate: 'require',
    verifiesClients: true,
  } as const;
  const turns = new HandshakeTurns(runtime.clock);
  for (let count = 1; count < UNPACED_MAX; count++) turns.countUnpaced();
  const [accepted, failures]: [Connection[], string[]] = [[], []];
  const server = new Peer();
  const handshake = {
    clock: runtime.clock,
    limits: { handshakes: turns, slices: new SliceAllowance() },
    offersHttp2: false,
    onSecure: () => server,
    onFailed: (reason: string) => void failures.push(reason),
  };
  const listener = await runtime.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    accepted.push(connection);
    return {
      onData: (bytes) => serveTls(connection, bytes, tls, handshake),
      onDrain() {},
      onClose() {},
    };
  });
  onTestFinished(() => {
    for (const connection of accepted) connection.destroy();
    return listener.close();
  });
  const { port } = listener.address;
  const ask = async (pair: object = shown): Promise<void> => {
    const client = await Peer.connect(
      overTls(runtime, clientTls({ trusted: authority, ...pair })),
      port,
    );
    client.ask(1);
  };
  const stall = async (): Promise<Peer> => {
    const peer = await Peer.connect(runtime, port);
    peer.write(PART_OF_HELLO);
    await soon(() => turns.mayRunUnpaced).toBe(false);
    return peer;
  };
  return { accepted, ask, failures, port, server, stall, turns };
}

test('TLS takes the socket unless too many such handshakes are open, and serves either way', async () => {
  const { ask, server, stall, turns } = await setUp();
  const taken = vi.spyOn(turns, 'countUnpaced');
  await ask();
  await soon(() => server.received.length).toBe(1);
  await stall();
  expect(taken).toHaveBeenCalledTimes(2);
  await ask();
  await soon(() => server.received.length).toBe(2);
  expect(taken).toHaveBeenCalledTimes(2);
});

test.each([
  ['client', 'close'],
  ['server', 'close'],
  ['server', 'destroy'],
] as const)(
  'a handshake that the %s ends by %s fails once and frees its place',
  async (who, how) => {
    const { accepted, failures, stall, turns } = await setUp();
    const peer = await stall();
    (who === 'client' ? peer.connection : accepted[0])?.[how]();
    await soon(() => peer.isClosed && turns.mayRunUnpaced).toBe(true);
    expect(failures).toHaveLength(1);
  },
);

test.each([
  ['shown no certificate', authority, {}],
  ["client's certificate", serverCertificate, shown],
])('a client is refused: %s', async (reason, trusted, pair) => {
  const { ask, failures, server } = await setUp(trusted);
  await ask(pair);
  await soon(() => failures.join()).toContain(reason);
  expect(server.received).toEqual([]);
});

test('bytes that are no TLS end the connection, also after the handshake', async () => {
  const { port, server } = await setUp();
  await sendBrokenRecord(port);
  await soon(() => server.isClosed).toBe(true);
  expect(server.received).toEqual([]);
});
