/** A name server, a broker and perhaps a proxy, with the tenants `quiet` and `loud`. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { brokerRequests } from '../../../protocol/mod.ts';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { ADMIN, signedFields } from '../frames.ts';
import { writeCertificate } from '../sides/certificate.ts';
import { HOST, send, signedFrame, userOf } from './caller.ts';

const GANTRY = fileURLToPath(new URL('../../../dist/main.js', import.meta.url));
/** A new replica is in sync by then. */
const JOIN_MS = 2000;
const CLOSED = [
  'authenticationEnabled=true',
  'authorizationEnabled=true',
  `initAuthenticationUser=${JSON.stringify(ADMIN)}`,
  'innerClientAuthenticationCredentials={"accessKey":"servers","secretKey":"servers-password"}',
];

export interface Servers {
  /** Where clients connect. */
  readonly port: number;
  /** The certificate that they trust, if they use TLS. */
  readonly ca: string | undefined;
  readonly store: string;
  /** The last one serves the clients. */
  readonly pids: readonly number[];
  /** The log offset of a message of `loud`. */
  readonly loudOffset: number;
}

export interface Setup {
  readonly port: number;
  readonly folder: string | undefined;
  readonly hasProxy: boolean;
  readonly hasTls: boolean;
  readonly hasReplica: boolean;
  readonly ofBroker: readonly string[];
  readonly ofBoth: readonly string[];
  readonly ofProxy?: readonly string[];
  /** Without users and tenants, but with their topics. */
  readonly isOpen?: boolean;
  readonly limits: readonly string[];
}

export async function startServers(stack: AsyncDisposableStack, setup: Setup): Promise<Servers> {
  const { port, hasProxy, ofBoth, ofBroker } = setup;
  const store = stack.use(new Scratch(setup.folder)).path;
  const pids: number[] = [];
  const start = async (role: string, ...settings: string[]) => {
    const command = [process.execPath, GANTRY, role, `bindAddress=${HOST}`, 'managementPort=0'];
    const server = new Running([...command, ...settings]);
    stack.defer(async () => void (await server.stop('SIGKILL')));
    await server.seen(/"Ready"/);
    pids.push(server.pid);
  };
  const common = [...(setup.isOpen ? [] : CLOSED), `namesrvAddr=${HOST}:${port + 2}`, ...ofBoth];
  const tls = setup.hasTls ? writeCertificate(store, [HOST]) : undefined;
  const ca = tls && readFileSync(`${tls}/ca.crt`, 'utf8');
  if (tls) common.push(`tls.server.certPath=${tls}/tls.crt`, `tls.server.keyPath=${tls}/tls.key`);
  await start('nameserver', `listenPort=${port + 2}`, `kvConfigPath=${store}/kv.json`);
  const group = [
    ...common,
    'brokerName=broker-a',
    `brokerIP1=${HOST}`,
    `brokerIP2=${HOST}`,
    ...ofBroker,
  ];
  const role = setup.hasReplica ? ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2'] : [];
  await start('broker', ...group, ...role, `listenPort=${port}`, `storePathRootDir=${store}`);
  if (setup.hasReplica) {
    const place = [`listenPort=${port + 10}`, `storePathRootDir=${store}/replica`];
    await start('broker', ...group, 'brokerRole=SLAVE', 'brokerId=1', ...place);
    pids.unshift(...pids.splice(-1));
    await sleep(JOIN_MS);
  }
  using wire = await Wire.connect(`${HOST}:${port}`);
  const limits = Object.fromEntries(setup.limits.map((one) => one.split('=') as [string, string]));
  for (const tenant of ['quiet', 'loud']) {
    if (!setup.isOpen) await addTenant(wire, tenant, limits);
    await addTopic(wire, `${tenant}-orders`);
  }
  const loudOffset = await sendFirst(wire, 'loud');
  if (!hasProxy) return { port, ca, pids, store, loudOffset };
  const ports = [`remotingListenPort=${port + 3}`, `grpcServerPort=${port + 4}`];
  await start('proxy', ...common, ...ports, ...(setup.ofProxy ?? []));
  return { port: port + 3, ca, pids, store, loudOffset };
}

function askAsAdmin(wire: Wire, { code }: { code: number }, fields: object, value: object) {
  const body = Buffer.from(JSON.stringify(value));
  return wire.success({ code, fields: signedFields(ADMIN, fields, body), body });
}

async function addTenant(wire: Wire, tenant: string, limits: object): Promise<void> {
  const ask = askAsAdmin.bind(undefined, wire);
  const user = userOf(tenant);
  const subject = `User:${user.username}`;
  const entries = ['Topic', 'Group'].map((type) => ({
    resource: `${type}:${tenant}-*`,
    actions: ['All'],
    decision: 'Allow',
    sourceIps: [],
  }));
  const { AUTH_PUT_TENANT, AUTH_CREATE_USER, AUTH_CREATE_ACL } = brokerRequests;
  await ask(AUTH_PUT_TENANT, { subject: tenant }, { prefixes: [`${tenant}-`], limits });
  await ask(AUTH_CREATE_USER, { username: user.username }, { ...user, tenant });
  await ask(AUTH_CREATE_ACL, { subject }, { subject, policies: [{ entries }] });
}

async function addTopic(wire: Wire, topic: string): Promise<void> {
  const queues = { readQueueNums: 64, writeQueueNums: 64, perm: 6, order: false };
  await askAsAdmin(
    wire,
    brokerRequests.UPDATE_AND_CREATE_TOPIC,
    { topic, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', ...queues },
    {},
  );
}

/** Returns the log offset of the message. */
async function sendFirst(wire: Wire, tenant: string): Promise<number> {
  const topic = `${tenant}-orders`;
  const first = await wire.exchange(signedFrame(tenant, send(topic, 0, Buffer.alloc(1024))), 1);
  if (first.code !== 0) throw new Error(`Cannot send as ${tenant}: ${first.remark}`);
  return Number.parseInt(first.fields['msgId']?.slice(-16) ?? '', 16);
}
