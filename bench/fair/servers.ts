/** A name server, a broker and perhaps a proxy, with the tenants `quiet` and `loud`. */
import { fileURLToPath } from 'node:url';
import { brokerRequests } from '../../protocol/mod.ts';
import { Running } from '../../test/processes/running.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { Wire } from '../../test/processes/wire.ts';
import { ADMIN, signedFields } from '../frames.ts';
import { HOST, send, signedFrame, userOf } from './caller.ts';

const GANTRY = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const CLOSED = [
  'authenticationEnabled=true',
  'authorizationEnabled=true',
  `initAuthenticationUser=${JSON.stringify(ADMIN)}`,
  'innerClientAuthenticationCredentials={"accessKey":"servers","secretKey":"servers-password"}',
];

export interface Servers {
  /** Where clients connect. */
  readonly port: number;
  readonly store: string;
  /** The log offset of a message of `loud`. */
  readonly loudOffset: number;
}

export interface Setup {
  readonly port: number;
  readonly folder: string | undefined;
  readonly hasProxy: boolean;
  readonly ofBroker: readonly string[];
  readonly ofBoth: readonly string[];
  readonly onStarted: (pid: number, hasClients: boolean) => void;
}

export async function startServers(stack: AsyncDisposableStack, setup: Setup): Promise<Servers> {
  const { port, hasProxy, ofBoth, ofBroker } = setup;
  const store = stack.use(new Scratch(setup.folder)).path;
  const start = async (role: string, ...settings: string[]) => {
    const command = [process.execPath, GANTRY, role, `bindAddress=${HOST}`, 'managementPort=0'];
    const server = new Running([...command, ...settings]);
    stack.defer(async () => void (await server.stop('SIGKILL')));
    await server.seen(/"Ready"/);
    setup.onStarted(server.pid, role === (hasProxy ? 'proxy' : 'broker'));
  };
  const common = [...CLOSED, `namesrvAddr=${HOST}:${port + 2}`, ...ofBoth];
  await start('nameserver', `listenPort=${port + 2}`, `kvConfigPath=${store}/kv.json`);
  const place = [`brokerIP1=${HOST}`, `listenPort=${port}`, `storePathRootDir=${store}`];
  await start('broker', ...common, 'brokerName=broker-a', ...place, ...ofBroker);
  using wire = await Wire.connect(`${HOST}:${port}`);
  await addTenant(wire, 'quiet');
  await addTenant(wire, 'loud');
  const loudOffset = await sendFirst(wire, 'loud');
  if (!hasProxy) return { port, store, loudOffset };
  await start('proxy', ...common, `remotingListenPort=${port + 3}`, `grpcServerPort=${port + 4}`);
  return { port: port + 3, store, loudOffset };
}

async function addTenant(wire: Wire, tenant: string): Promise<void> {
  const ask = ({ code }: { code: number }, fields: object, value: object) => {
    const body = Buffer.from(JSON.stringify(value));
    return wire.success({ code, fields: signedFields(ADMIN, fields, body), body });
  };
  const user = userOf(tenant);
  const subject = `User:${user.username}`;
  const entries = ['Topic', 'Group'].map((type) => ({
    resource: `${type}:${tenant}-*`,
    actions: ['All'],
    decision: 'Allow',
    sourceIps: [],
  }));
  const { AUTH_PUT_TENANT, AUTH_CREATE_USER, AUTH_CREATE_ACL, UPDATE_AND_CREATE_TOPIC } =
    brokerRequests;
  await ask(AUTH_PUT_TENANT, { subject: tenant }, { prefixes: [`${tenant}-`] });
  await ask(AUTH_CREATE_USER, { username: user.username }, { ...user, tenant });
  await ask(AUTH_CREATE_ACL, { subject }, { subject, policies: [{ entries }] });
  const topic = `${tenant}-orders`;
  const queues = { readQueueNums: 64, writeQueueNums: 64, perm: 6, order: false };
  await ask(
    UPDATE_AND_CREATE_TOPIC,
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
