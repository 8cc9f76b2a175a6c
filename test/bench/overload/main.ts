/**
 * Servers under caps for memory and open files, each with one kind of misbehaving client and a
 * well-behaved one. Prints a table. An argument selects the rows that match it. Ends with 1 if a
 * server has died or the well-behaved client has lost a call.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type OperationName, operations } from '../../../proxy/mod.ts';
import { serverCertificate, serverKey } from '../../fakes/certificates.ts';
import { Capped } from '../../processes/capped.ts';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import * as clients from './offenders.ts';
import { addressOf, HOST, PORTS, type PortName, usualCall } from './ports.ts';

type Role = (typeof PORTS)[PortName]['role'];
type Row = readonly [PortName, string, clients.Offender, openFiles?: number];

const GOOD_CLIENT = fileURLToPath(new URL('good-client.ts', import.meta.url));
const OPEN_FILES = 20_000;
const remoting = ['nameserver', 'controller', 'broker', 'proxy, remoting'] as const;

const rows: readonly Row[] = [
  ...remoting.map(
    (port): Row => [port, '300 unfinished frames of 15 MiB', clients.unfinishedFrames(300)],
  ),
  ...[...remoting, 'proxy, gRPC' as const, 'proxy, HTTP' as const].map(
    (port): Row => [port, '11,000 idle connections, 1,024 files', clients.idle(11_000), 1024],
  ),
  ['broker', '11,000 silent connections, 1,024 files', clients.silent(11_000), 1024],
  ['management', '640 silent connections', clients.silent(640)],
  ['replication', '640 silent connections', clients.silent(640)],
  ['broker', '800 stalled consumers of 4 MiB messages', clients.stalledConsumers(800)],
  ['proxy, remoting', '800 stalled consumers of 4 MiB messages', clients.stalledConsumers(800)],
  ['broker', '800 such consumers with TLS', clients.stalledTlsConsumers(800)],
  ['proxy, remoting', '800 such consumers with TLS', clients.stalledTlsConsumers(800)],
  ['proxy, gRPC', '800 stalled consumers of 4 MiB messages', clients.stalledGrpcConsumers(800)],
  ['proxy, gRPC', '40 sends of 129 MiB', clients.largeSends(40, 129)],
  ['proxy, gRPC', '40 sends of 30 MiB', clients.largeSends(40, 30)],
  ['broker', 'up to 600,000 new topics', clients.newTopics(600_000)],
  ['broker', 'up to 470,000 new consumer groups', clients.newGroups(470_000)],
  ['broker', '470,000 new producer groups', clients.newProducerGroups(470_000)],
  ['proxy, gRPC', 'up to 500,000 new clients', clients.newClients(500_000)],
  ['proxy, gRPC', '50,000 waiting consumers', clients.waitingConsumers(50_000)],
  ...(Object.keys(operations) as OperationName[]).map(
    (name): Row => [
      'proxy, HTTP',
      `300 unfinished requests to ${name}`,
      clients.unfinishedRequests(300, name),
    ],
  ),
  ['proxy, HTTP', '500 connections with pipelined requests', clients.pipelinedRequests(500)],
  ['proxy, HTTP', '800 stalled consumers of 4 MiB messages', clients.stalledHttpConsumers(800)],
];

const needs: Readonly<Record<Role, readonly Role[]>> = {
  nameserver: ['nameserver'],
  controller: ['controller'],
  broker: ['nameserver', 'broker'],
  proxy: ['nameserver', 'broker', 'proxy'],
};

function settingsOf(role: Role, folder: string): string[] {
  const names = `namesrvAddr=${addressOf('nameserver')}`;
  const own = {
    nameserver: [`listenPort=${PORTS.nameserver.port}`, `kvConfigPath=${folder}/kv.json`],
    controller: [
      `controllerDLegerPeers=n0-${addressOf('controller')}`,
      `controllerStorePath=${folder}/controller`,
    ],
    broker: [
      names,
      'brokerName=broker-a',
      `listenPort=${PORTS.broker.port}`,
      `storePathRootDir=${folder}/store`,
      `tls.server.certPath=${folder}/server.pem`,
      `tls.server.keyPath=${folder}/server.key`,
    ],
    proxy: [
      names,
      `remotingListenPort=${PORTS['proxy, remoting'].port}`,
      `grpcServerPort=${PORTS['proxy, gRPC'].port}`,
      'enableTopicMessageTypeCheck=false',
      'httpEnabled=true',
    ],
  };
  const managementPort = role === 'broker' ? PORTS.management.port : 0;
  return [role, `bindAddress=${HOST}`, `managementPort=${managementPort}`, ...own[role]];
}

/** The most frequent outcomes, without their numbers and names. */
function summaryOf(told: ReadonlyMap<string, number>): string {
  const most = [...told].sort(([, one], [, other]) => other - one).slice(0, 3);
  return most.map(([text, count]) => `${count} × ${text}`).join('; ') || 'nothing';
}

async function run([port, title, offender, openFiles = OPEN_FILES]: Row): Promise<boolean> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.use(new Scratch()).path;
  writeFileSync(`${folder}/server.pem`, serverCertificate);
  writeFileSync(`${folder}/server.key`, serverKey);
  const servers: Capped[] = [];
  for (const role of needs[PORTS[port].role]) {
    const memoryMiB = role === 'broker' || role === 'proxy' ? 512 : 256;
    const caps = { memoryMiB, openFiles: role === PORTS[port].role ? openFiles : OPEN_FILES };
    const server = stack.use(new Capped(settingsOf(role, folder), caps));
    await server.process.seen(/"Ready"/);
    servers.push(server);
    if (role === 'broker') {
      await stack.use(await Wire.connect(addressOf(role))).call(usualCall(role));
    }
  }
  const good = stack.use(new Running([process.execPath, GOOD_CLIENT, port]));
  await good.seen(/ready/);
  const told = new Map<string, number>();
  const tell = (outcome: string): void => {
    const text = outcome.replace(/\d+/g, 'n').slice(0, 110);
    told.set(text, (told.get(text) ?? 0) + 1);
  };
  await offender({ port, tell, cleanUp: stack.use(new DisposableStack()) });
  await good.stop();
  const { calls, p99Ms, failures } = JSON.parse(good.output.replace('ready', '')) as Figures;
  const peaks = servers.map(({ peakMiB }) => peakMiB ?? 'died');
  const lost = `${failures.length} of ${calls} ${failures[0] ?? ''}`;
  const cells = [
    port,
    title,
    peaks.toReversed().join(', '),
    summaryOf(told),
    p99Ms.toFixed(0),
    lost,
  ];
  console.log(`| ${cells.join(' | ')} |`);
  for (const { process } of servers) if (process.exit) console.log(process.exit, process.tail());
  return failures.length === 0 && !peaks.includes('died');
}

interface Figures {
  readonly calls: number;
  readonly p99Ms: number;
  readonly failures: readonly string[];
}

const selected = new RegExp(process.argv[2] ?? '');
console.log(
  '| port | offender | peak MiB, and of the servers behind | it was told | p99 ms | lost calls |',
);
console.log('|---|---|---|---|---|---|');
for (const row of rows.filter(([port, title]) => selected.test(`${port}: ${title}`))) {
  if (!(await run(row))) process.exitCode = 1;
}
