/**
 * Each request of each port at its limits, with the most values that fit, against real servers with the
 * smallest memory that we ship. No server may end, and another client must still be served.
 *
 * The release level sends a sample of the shapes, which `SEED` chooses. The search sends all of them, several
 * at once, and also to servers with users.
 */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { createConnection } from 'node:net';
import { describe, expect, test } from 'vitest';
import { bodyLimits } from '../../protocol/mod.ts';
import {
  type CallName,
  calls,
  type OperationName,
  operations,
  SERVICE_PATH,
} from '../../proxy/mod.ts';
import { jsonShapes, type Shape } from '../largest/json-shapes.ts';
import { grpcShapes, httpShapes } from '../largest/proxy-shapes.ts';
import {
  bodyShapes,
  headerShapes,
  hugeHeaders,
  manyOf,
  usualOf,
} from '../largest/remoting-shapes.ts';
import { OTHER_PORTS, type PORTS, type SmallCluster } from '../largest/small-cluster.ts';
import { Trial } from '../largest/trial.ts';
import { byLevel, isAtLeast, isSearch } from '../levels/level.ts';
import { ROUTES } from '../processes/dashboard.ts';
import { type Call, frameOf } from '../processes/wire.ts';
import { SERVED, type Served } from '../servers/usual-requests.ts';

const NEW_ENTRIES = byLevel({ quick: 40, gate: 40, search: 10_000 });
/** A read adds no entry, and one of the full tables takes long. */
const READS = byLevel({ quick: 40, gate: 40, search: 200 });
const CHANGES: ReadonlySet<string> = new Set(['create', 'update', 'delete']);
/** Up to 200 MB. Encoding more would stop this process for longer than it waits for an answer. */
const ENTRIES_AT_ONCE = 1000;
const ANSWER_MS = 60_000;
const TEST_MS = byLevel({ quick: 300_000, gate: 300_000, search: 3_600_000 });
const ONEWAY = 2;
const UNKNOWN_CODE = 9999;
const TOO_LARGE = /^Cannot read the request: its (?:header|body) has/;

type Server = keyof typeof PORTS;

/** Returns the remarks of the answers. A server may also close the connection, but not stay silent. */
async function callAll(cluster: SmallCluster, { row, server }: Served, all: readonly Call[]) {
  using wire = await cluster.connect(server as Server);
  const signed = all.map((call) => cluster.sign(call));
  if (row.oneway === true) for (const call of signed) void wire.write(frameOf(call, 0, ONEWAY));
  const asked = row.oneway === true ? [{ code: UNKNOWN_CODE }] : signed;
  const answers = await Promise.allSettled(asked.map((call) => wire.call(call, ANSWER_MS)));
  return answers.map((answer) => {
    if (answer.status === 'fulfilled') return answer.value.remark;
    expect(String(answer.reason)).toContain('Connection closed');
    return '';
  });
}

async function sendRemoting(trial: Trial, served: Served): Promise<void> {
  const { cluster } = trial;
  const { name, row, server } = served;
  const within = async (call: Call): Promise<void> => {
    expect((await callAll(cluster, served, [call]))[0]).not.toMatch(TOO_LARGE);
  };
  await trial.send(name, trial.sample(headerShapes(served), 1), within);
  await trial.send(name, trial.sample(bodyShapes(served), row.bodyLimit ? 3 : 1), within);
  if (server === 'nameserver' || server === 'controller') {
    const count = row.actions?.some((it) => CHANGES.has(it)) === true ? NEW_ENTRIES : READS;
    const many: Shape<Call[]> = ['many with new names', () => manyOf(served, count)];
    const inParts = async (all: readonly Call[]): Promise<void> => {
      for (let at = 0; at < all.length; at += ENTRIES_AT_ONCE) {
        await callAll(cluster, served, all.slice(at, at + ENTRIES_AT_ONCE));
      }
    };
    await trial.send(name, [many], inParts, 1);
  }
  const { bytesMax } = row.bodyLimit ?? bodyLimits.small;
  if (bytesMax === bodyLimits.frame.bytesMax || row.oneway === true) return;
  const beyond = { ...usualOf(served), body: Buffer.alloc(bytesMax + 1) };
  expect((await callAll(cluster, served, [beyond]))[0], name).toMatch(TOO_LARGE);
}

/** Resolves when the server has closed the connection. */
async function throwAt(host: string, port: number, bytes: Buffer): Promise<void> {
  const socket = createConnection({ host, port }).on('error', () => undefined);
  await new Promise((resolve) => socket.end(bytes).resume().on('close', resolve));
}

const SECURED = isAtLeast('release') ? [false, true] : [false];

describe.each(SECURED)('remoting, with users: %s', (isSecured) => {
  test.for(['nameserver', 'controller', 'broker', 'proxy', 'dledger', 'container'] as const)(
    '%s',
    { timeout: TEST_MS },
    async (role, { annotate }) => {
      await using trial = await Trial.start(role, isSecured);
      const { cluster } = trial;
      await trial.send('any', hugeHeaders(), async (frame) => {
        using wire = await cluster.connect(role);
        await Promise.all([wire.write(frame), wire.closed]);
      });
      const rows = SERVED.filter(({ server }) => server === role);
      for (const served of rows) await sendRemoting(trial, served);
      expect(rows.length).toBeGreaterThan(2);
      await annotate(trial.figures);
    },
  );
});

test('registrations that arrive together, and keep their routes', {
  timeout: TEST_MS,
}, async () => {
  await using trial = await Trial.start('nameserver');
  const { cluster } = trial;
  const served = SERVED.find(({ name }) => name === 'REGISTER_BROKER') as Served;
  const shapes = [...bodyShapes(served)].filter(([name]) => /many topics|Table: copies/.test(name));
  using connections = new DisposableStack();
  let count = 0;
  const register = async (call: Call): Promise<void> => {
    const [brokerName, brokerAddr] = [`group-${++count}`, `host-${count}:1`];
    const own = { brokerName, brokerAddr, brokerId: 0, heartbeatTimeoutMillis: TEST_MS };
    const wire = connections.use(await cluster.connect('nameserver'));
    const answer = await wire.call({ ...call, fields: { ...call.fields, ...own } }, ANSWER_MS);
    expect(answer).toMatchObject({ code: 0 });
  };
  await trial.send(served.name, isSearch ? [...shapes, ...shapes] : shapes, register, 4);
  expect(count).toBeGreaterThanOrEqual(8);
});

test('gRPC of a proxy', { timeout: TEST_MS }, async ({ annotate }) => {
  await using trial = await Trial.start('proxy');
  const origin = `http://${trial.cluster.hostOf('proxy')}:${OTHER_PORTS.grpc}`;
  for (const name of Object.keys(calls) as CallName[]) {
    await trial.send(name, trial.sample(grpcShapes(name), 3), (bytes) =>
      callGrpc(origin, name, bytes),
    );
  }
  expect(trial.requests.size).toBeGreaterThan(14);
  await annotate(trial.figures);
});

test('HTTP of a proxy', { timeout: TEST_MS }, async ({ annotate }) => {
  await using trial = await Trial.start('proxy');
  const origin = `http://${trial.cluster.hostOf('proxy')}:${OTHER_PORTS.grpc}`;
  for (const name of Object.keys(operations) as OperationName[]) {
    await trial.send(name, trial.sample(httpShapes(name), 3), ({ body, path }) =>
      post(origin + path, body),
    );
  }
  expect(trial.requests.size).toBeGreaterThan(4);
  await annotate(trial.figures);
});

test('the dashboard, and the ports for management and replication', { timeout: TEST_MS }, async ({
  annotate,
}) => {
  await using trial = await Trial.start('dashboard');
  const { cluster } = trial;
  const origin = `http://${cluster.hostOf('dashboard')}:${OTHER_PORTS.dashboard}/api`;
  for (const { path } of ROUTES.filter(({ method }) => method === 'POST')) {
    const shapes = jsonShapes('{"topic":"T","ids":[]}', { bytesMax: 1024 * 1024 });
    await trial.send(path, trial.sample(shapes, 1), (body) => post(origin + path, body));
  }
  const floods = ['\0', '\x7f', 'GET /', 'POST / HTTP/1.1\r\na:'].map(
    (start): Shape<Buffer> => [
      JSON.stringify(start),
      () => Buffer.from(start.padEnd(16 * 1024 * 1024, start.at(-1)), 'latin1'),
    ],
  );
  for (const name of ['management', 'replication'] as const) {
    await trial.send(name, floods, (bytes) =>
      throwAt(cluster.hostOf('broker'), OTHER_PORTS[name], bytes),
    );
  }
  expect(trial.requests.size).toBeGreaterThan(2);
  await annotate(trial.figures);
});

async function callGrpc(origin: string, name: CallName, message: Buffer): Promise<void> {
  const session = connect(origin, { maxSessionMemory: 1000 }).on('error', () => undefined);
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(message.length, 1);
  const stream = session.request({
    ':method': 'POST',
    ':path': SERVICE_PATH + name,
    'content-type': 'application/grpc',
    'grpc-timeout': '20S',
    'x-mq-client-id': 'largest',
  });
  stream.end(Buffer.concat([prefix, message]));
  // A reset of the stream is a refusal too.
  await once(stream.resume(), 'close').catch(() => undefined);
  session.destroy();
}

async function post(url: string, body: string | Buffer): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method: 'POST', headers, body });
  const text = await response.text();
  expect([403, 404, 500], text.slice(0, 300)).not.toContain(response.status);
}
