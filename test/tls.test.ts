/** A broker, its name server and a client that, by their options, only use TLS with each other. */
import { expect, test } from 'vitest';
import { brokerSchema, startBroker } from '../broker/mod.ts';
import { Admin, Producer } from '../client/mod.ts';
import { nameServerSchema, startNameServer } from '../nameserver/mod.ts';
import { RemotingClient, secured, withinGroup } from '../network/remoting/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import {
  makeDurableFolder,
  openSslNameOf,
  type Runtime,
  replaceFile,
  sleep,
  TLS_CIPHERS,
  tlsModule,
} from '../runtime/mod.ts';
import { authority, writeServerFiles } from './fakes/certificates.ts';
import { type Host, Simulation } from './simulation/mod.ts';

const SERVES = [
  'tls.server.mode=enforcing',
  'tls.server.certPath=/tls/server.pem',
  'tls.server.keyPath=/tls/server.key',
];
const CALLS = ['useTLS=true', 'tls.client.authServer=true', 'tls.client.trustCertPath=/tls/ca.pem'];

function identityOf({ name, address }: Host) {
  return { name, address, homeFolder: '/data', environment: {} };
}

function layOut(runtime: Runtime): void {
  writeServerFiles(runtime, '/tls');
  replaceFile(runtime.disk, '/tls/ca.pem', authority);
  for (const folder of ['/data/store', '/data/namesrv']) makeDurableFolder(runtime.disk, folder);
}

/** The certificate is for the host `server` and for 10.0.0.1, the address of the first host. */
function startCluster(simulation: Simulation): void {
  const host = simulation.host('server');
  const nameServer = loadConfig(nameServerSchema, {
    assignments: SERVES,
    host: identityOf(host),
  }).config;
  const broker = loadConfig(brokerSchema, {
    assignments: [
      ...SERVES,
      ...CALLS,
      'namesrvAddr=server:9876',
      'managementPort=8091',
      'mappedFileSizeCommitLog=1048576',
      'mappedFileSizeConsumeQueue=20000',
      'maxHashSlotNum=100',
      'maxIndexNum=1000',
    ],
    host: identityOf(host),
  }).config;
  host.start(async (runtime) => {
    layOut(runtime);
    await startNameServer(runtime, nameServer);
    await startBroker(runtime, broker);
  });
}

test('a cluster in which everybody speaks TLS takes messages', async () => {
  const simulation = new Simulation(1);
  startCluster(simulation);
  await simulation.run(3_000);
  const runtime = simulation.host('client').boot();
  const tls = { trusted: authority };
  const send = async () => {
    await using producer = Producer.start(runtime, { nameServers: 'server:9876', tls });
    return await producer.send({ topic: 'orders', body: 'a' });
  };
  expect(await simulation.settle(send())).toMatchObject({ queueOffset: 0 });
});

test('a client without TLS is told that it needs it', async () => {
  const simulation = new Simulation(2);
  startCluster(simulation);
  await simulation.run(3_000);
  const runtime = simulation.host('client').boot();
  const ask = async () => {
    await using admin = Admin.start(runtime, { nameServers: 'server:9876' });
    return await admin.clusterInfo();
  };
  await expect(simulation.settle(ask())).rejects.toThrow('takes connections with TLS only');
});

const OF_1_2 = 'tls.ciphers=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
const OF_1_3 = 'tls.ciphers=TLS_AES_256_GCM_SHA384';

test.each([
  ['', '', true],
  ['', 'tls.client.authServer=true', false],
  ['', 'tls.client.authServer=true tls.client.fallback=true', true],
  ['tls.server.mode=disabled', '', false],
  ['tls.protocols=TLSv1.3', '', true],
  ['tls.protocols=TLSv1.3', 'tls.protocols=TLSv1.2', false],
  ['tls.protocols=TLSv1.2', 'tls.protocols=TLSv1.3', false],
  [OF_1_2, '', true],
  [OF_1_2, 'tls.protocols=TLSv1.3', false],
  [OF_1_2, 'tls.ciphers=ECDHE-ECDSA-AES256-GCM-SHA384', false],
  [OF_1_3, '', true],
  [OF_1_3, 'tls.protocols=TLSv1.2', false],
  [OF_1_3, 'tls.ciphers=TLS_AES_128_GCM_SHA256', false],
])('a server with only %j answers a TLS client with %j: %s', async (server, client, isAnswered) => {
  const simulation = new Simulation(3);
  const host = simulation.host('server');
  const load = (line: string) =>
    loadConfig(nameServerSchema, {
      assignments: line.split(' ').filter(Boolean),
      host: identityOf(host),
    }).config;
  const runtime = host.boot();
  layOut(runtime);
  await simulation.settle(startNameServer(runtime, load(server)));
  const caller = new RemotingClient(secured(runtime, load(`useTLS=true ${client}`), undefined));
  const answered = caller.call('server:9876', { code: 106 }).then(
    () => true,
    () => false,
  );
  expect(await simulation.settle(answered)).toBe(isAnswered);
});

test.each([
  [
    'its servers',
    (...[runtime, tls]: Parameters<typeof withinGroup>) => secured(runtime, tls, undefined),
  ],
  ['its group', withinGroup],
])('a server gets a connection to %s although each handshake is slow', async (_, secure) => {
  const simulation = new Simulation(4);
  const host = simulation.host('server');
  const load = (assignments: string[]) =>
    loadConfig(nameServerSchema, { assignments, host: identityOf(host) }).config;
  const [busy, own] = [host.boot(), simulation.host('caller').boot()];
  for (const runtime of [busy, own]) layOut(runtime);
  await simulation.settle(startNameServer(busy, load(SERVES)));
  const caller = new RemotingClient(secure(own, load(CALLS)), { connectTimeoutMs: 500 });
  for (let count = 0; count < 3; count++) {
    host.pause(3000);
    await simulation.settle(caller.connect('server:9876').catch(() => undefined));
    await simulation.settle(sleep(own.clock, 3000));
  }
  expect(caller.connected).toEqual(['server:9876']);
});

test('Node has every cipher suite that can be chosen', () => {
  const names = TLS_CIPHERS.map((name) => openSslNameOf(name).toLowerCase());
  expect(tlsModule().getCiphers()).toEqual(expect.arrayContaining(names));
});
