/** Each cause that keeps a client from working, with each kind of client. */
import { describe, expect, test } from 'vitest';
import { PERMISSION } from '../protocol/mod.ts';
import { ADMIN } from '../test/cluster/spec.ts';
import { clientKinds, KIND_NAMES, type KindName } from '../test/fakes/client/kinds.ts';
import { withTopic } from '../test/fakes/client/topic-t.ts';
import {
  type ClosedCluster,
  type ClosedOptions,
  ENFORCED_TLS,
  withClosedCluster,
} from '../test/fakes/closed-cluster.ts';
import { NAME_SERVER } from '../test/simulation/clusters/specs.ts';
import {
  Admin,
  type ClientOptions,
  ClientProblem,
  type Log,
  type ProblemCode,
  Producer,
} from './mod.ts';

interface World {
  readonly cluster: ClosedCluster;
  readonly admin: Admin;
}

type Step = (world: World) => unknown;

interface Cause {
  readonly code: ProblemCode;
  /** What the warning must say, with its facts. */
  readonly words: RegExp;
  readonly servers?: ClosedOptions;
  readonly options?: (world: World) => Partial<ClientOptions>;
  /** With these, the cause is tried at the start and while the client runs, and then it ends. */
  readonly steps?: { readonly begin: Step; readonly end: Step };
  /** By default all. */
  readonly kinds?: readonly KindName[];
  /** The kinds whose `start` rejects. */
  readonly rejected?: readonly KindName[];
}

const USER = { accessKey: 'app', secretKey: 'app-password' };
const ENDED = 'A problem of the client has ended';
const RIGHTS = ['Topic:*', 'Group:*'].map((resource) => {
  return { decision: 'Allow', actions: ['Pub', 'Sub'], resource, sourceIps: [] };
});
const MEMBERS = KIND_NAMES.filter((name) => clientKinds[name].role === 'member');
const PRODUCERS = KIND_NAMES.filter((name) => clientKinds[name].role === 'producer');
const STRICT = ['autoCreateTopicEnable=false', 'autoCreateSubscriptionGroup=false'];

const wrongAddress = (
  code: ProblemCode,
  words: RegExp,
  address: (world: World) => string,
): Cause => ({
  code,
  words,
  options: (world) => ({ nameServers: address(world) }),
  rejected: ['Reader'],
});

const causes: Readonly<Record<string, Cause>> = {
  'nothing listens': wrongAddress(
    'NameServerUnreachable',
    /names0:9877.*9876/,
    () => 'names0:9877',
  ),
  'a name that does not resolve': wrongAddress(
    'NameServerUnknown',
    /nmaes.*DNS/,
    () => 'nmaes:9876',
  ),
  "a broker's port": wrongAddress('NotNameServer', /10911.*9876/, ({ cluster }) => cluster.master),
  "a proxy's port for gRPC": wrongAddress('NotNameServer', /8081.*8080/, () => 'proxy0:8081'),
  'TLS only at the client': {
    code: 'TlsFailed',
    words: /leave out the option tls/,
    servers: { all: ['tls.server.mode=disabled'] },
    options: () => ({ tls: {} }),
    rejected: ['Reader'],
  },
  'TLS only at the servers': {
    code: 'TlsRequired',
    words: /Set the option tls/,
    servers: { all: ENFORCED_TLS },
    rejected: ['Reader'],
  },
  'brokers that the client cannot reach': {
    code: 'BrokerUnreachable',
    words: /"group".*10911.*brokerIP1/,
    steps: {
      begin: ({ cluster }) => cluster.brokerHosts.map(({ name }) => cluster.cut('app', name)),
      end: ({ cluster }) => cluster.heal(),
    },
  },
  'a missing topic': {
    code: 'TopicMissing',
    words: /create it/,
    steps: {
      begin: ({ admin }) => admin.deleteTopics(KIND_NAMES.map((name) => clientKinds[name].topic)),
      end: (world) => putTopics(world),
    },
    rejected: ['Reader'],
  },
  'a wrong password': {
    code: 'SignInRefused',
    words: /User:app|signature/,
    steps: {
      begin: (world) => setPassword(world, 'another-password'),
      end: (world) => setPassword(world, USER.secretKey),
    },
    rejected: ['TransactionProducer', 'LiteConsumer'],
  },
  'a missing right': {
    code: 'RightMissing',
    words: /User:app has no permission/,
    steps: {
      begin: (world) => setRights(world, 'Deny'),
      end: (world) => setRights(world, 'Allow'),
    },
    rejected: ['LiteConsumer'],
  },
  'a missing group': {
    code: 'GroupMissing',
    words: /create the group|group LiteConsumer does not exist/,
    steps: { begin: ({ admin }) => admin.deleteGroups(MEMBERS), end: (world) => putGroups(world) },
    kinds: MEMBERS,
    rejected: ['LiteConsumer'],
  },
  'a group that may not consume': {
    code: 'Forbidden',
    words: /consumeEnable|may not consume/,
    steps: { begin: (world) => putGroups(world, false), end: (world) => putGroups(world) },
    kinds: MEMBERS,
    rejected: ['LiteConsumer'],
  },
  'a topic that may not be read': {
    code: 'Forbidden',
    words: /permissions of the topic/,
    steps: {
      begin: (world) => putTopics(world, PERMISSION.write),
      end: (world) => putTopics(world),
    },
    kinds: [...MEMBERS, 'Reader'],
  },
};

describe.each(Object.entries(causes))('%s', (_name, cause) => {
  const { steps, rejected = [] } = cause;

  test('is said at the start, once', () =>
    withWorld(cause, async (world) => {
      await steps?.begin(world);
      await world.cluster.sleep(1000);
      const all = await startAll(world, cause);
      await world.cluster.sleep(4000);
      expect(all.filter((one) => one.client === undefined).map(({ name }) => name)).toEqual(
        rejected,
      );
      expectSaid(all, cause);
      await expectOnceUntilEnd(
        world,
        all.filter(({ client }) => client !== undefined),
        cause,
      );
    }));
});

describe.each(Object.entries(causes).filter(([, { steps }]) => steps))(
  '%s, later',
  (_name, cause) => {
    test('is said while the client runs, once', () =>
      withWorld(cause, async (world) => {
        const all = await startAll(world, cause);
        await expectWork(world, all);
        expect(all.flatMap(({ lines }) => lines)).toEqual([]);
        await cause.steps?.begin(world);
        await world.cluster.sleep(35_000);
        expectSaid(all, cause);
        await expectOnceUntilEnd(world, all, cause);
      }));
  },
);

test('an election and a restart of the name server are no problems', () =>
  withWorld({ code: 'Refused', words: /./ }, async (world) => {
    const { cluster } = world;
    const all = await startAll(world, { code: 'Refused', words: /./ });
    await expectWork(world, all);
    await cluster.server(cluster.masterHost.name).stop();
    await cluster.sleep(10_000);
    cluster.server('names0').restart();
    await cluster.heal();
    await cluster.sleep(35_000);
    await expectWork(world, all);
    expect(all.flatMap(({ lines }) => lines)).toEqual([]);
  }));

test('a producer that sends nothing says that it finds no name server, and when it does', () =>
  withTopic({}, async ({ cluster, nameServers, pass, runtime }) => {
    const lines: string[] = [];
    await cluster.server('names0').stop();
    await using _producer = Producer.start({ ...runtime, log: logInto(lines) }, { nameServers });
    await pass(2000);
    expect(lines).toEqual([expect.stringContaining('No name server answers')]);
    await cluster.heal();
    await pass(40_000);
    expect(lines.slice(1)).toEqual([expect.stringContaining(ENDED)]);
  }));

test('a consumer whose heartbeat no broker accepts says so before its start resolves', () =>
  withTopic({}, async ({ brokers, consume, tap }) => {
    const errors: Error[] = [];
    tap.refuse(brokers[0], ['HEART_BEAT'], 'SystemBusy');
    await using _consumer = await consume({ onError: (error) => void errors.push(error) });
    expect(errors).toMatchObject([{ code: 'Refused' }]);
  }));

test('a broker among the name servers is passed over', () =>
  withTopic({}, async ({ brokers, nameServers, runtime }) => {
    for (let count = 0; count < 8; count++) {
      const both = [brokers[0].address, nameServers];
      await using producer = Producer.start(runtime, { nameServers: both });
      expect(await producer.queues('T')).toHaveLength(1);
    }
  }));

interface Started {
  readonly name: KindName;
  readonly lines: string[];
  readonly codes: ProblemCode[];
  client?: AsyncDisposable | undefined;
  rejection?: string;
  work: number;
}

function withWorld({ servers }: Cause, body: (world: World) => Promise<void>): Promise<void> {
  return withClosedCluster({ brokers: STRICT, ...servers }, async (cluster) => {
    await using admin = Admin.start(cluster.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
    const world = { cluster, admin };
    await cluster.addUser(USER.accessKey);
    await setRights(world, 'Allow');
    await putTopics(world);
    await putGroups(world);
    await cluster.sleep(1000);
    cluster.simulation.host('app');
    await body(world);
  });
}

function startAll(world: World, { kinds = KIND_NAMES, options }: Cause): Promise<Started[]> {
  const runtime = world.cluster.simulation.host('app').boot();
  const common = { nameServers: NAME_SERVER, credentials: USER, ...options?.(world) };
  const starts = kinds.map(async (name) => {
    const one: Started = { name, lines: [], codes: [], work: 0 };
    const use = {
      group: name,
      onWork: () => void one.work++,
      onError: (error: Error) =>
        void (error instanceof ClientProblem && one.codes.push(error.code)),
    };
    const starting = clientKinds[name].start({ ...runtime, log: logInto(one.lines) }, common, use);
    one.client = await starting.catch((error: Error) => void (one.rejection = error.message));
    return one;
  });
  return Promise.all(starts);
}

function expectSaid(all: readonly Started[], { code, words }: Cause): void {
  for (const { name, lines, codes, rejection } of all) {
    const isOnlyRejected = rejection !== undefined && lines.length === 0;
    const hasNoOnError = PRODUCERS.includes(name);
    expect.soft(isOnlyRejected ? [rejection] : lines, name).toEqual([expect.stringMatching(words)]);
    expect.soft(codes, name).toEqual(isOnlyRejected || hasNoOnError ? [] : [code]);
  }
}

async function expectOnceUntilEnd(world: World, all: readonly Started[], cause: Cause) {
  await world.cluster.sleep(65_000);
  expectSaid(all, cause);
  if (cause.steps === undefined) return;
  await cause.steps.end(world);
  await world.cluster.sleep(35_000);
  await expectWork(world, all);
  for (const { name, lines } of all) {
    expect.soft(lines.slice(1), name).toEqual([expect.stringContaining(ENDED)]);
  }
}

async function expectWork({ cluster }: World, all: readonly Started[]): Promise<void> {
  const runtime = cluster.runtimeOf(ADMIN);
  await using producer = Producer.start(runtime, {
    nameServers: NAME_SERVER,
    sendTimeoutMs: 20_000,
  });
  for (const one of all) one.work = 0;
  for (const { name } of all) await producer.send(clientKinds[name].messageOf('it'));
  await cluster.sleep(20_000);
  expect.soft(all.filter(({ work }) => work === 0).map(({ name }) => name)).toEqual([]);
}

async function putTopics({ admin }: World, perm = PERMISSION.read | PERMISSION.write) {
  for (const { topic, attributes } of Object.values(clientKinds)) {
    await admin.putTopic({ topic, attributes, perm, readQueues: 2, writeQueues: 2 });
  }
}

async function putGroups({ admin }: World, consumeEnable = true): Promise<void> {
  for (const group of MEMBERS) {
    await admin.putGroup({ group, consumeEnable, attributes: clientKinds[group].groupAttributes });
  }
}

async function setPassword({ cluster }: World, password: string): Promise<void> {
  await using users = cluster.users;
  await users.updateUser(cluster.master, USER.accessKey, { password });
}

async function setRights({ cluster }: World, decision: 'Allow' | 'Deny'): Promise<void> {
  await using users = cluster.users;
  const entries = RIGHTS.map((entry) => ({ ...entry, decision }));
  await users.putRules(cluster.master, USER.accessKey, [{ entries }]);
}

function logInto(lines: string[]): Log {
  const note: Log['warn'] = (sentence, facts = {}) =>
    void lines.push([sentence, ...Object.values(facts)].join(' | '));
  const log: Log = { info: () => undefined, warn: note, error: note, with: () => log };
  return log;
}
