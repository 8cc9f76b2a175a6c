/** Against the Java servers, our client says what is wrong, begins where it is told, and names itself. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import {
  Admin,
  type ClientOptions,
  Consumer,
  DirectAdmin,
  type Log,
  PopConsumer,
  Producer,
  type ReceivedMessage,
  type StartFrom,
} from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { clientKinds, KIND_NAMES, type KindName } from '../fakes/client/kinds.ts';
import { runMqadmin, startJavaNameServer, startNewerBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';

const nameServers = '127.0.145.2:9876';
const address = '127.0.145.1:10911';
const ROOT = { accessKey: 'root', secretKey: 'root-password' };
const LIMITS = { connectTimeoutMs: 20_000, callTimeoutMs: 20_000, connectionsMax: 1 };
const POLLING = { timeout: 50_000, interval: 200 };
const common = { nameServers, credentials: ROOT, requestTimeoutMs: 20_000, routePollMs: 1000 };
const MEMBERS = KIND_NAMES.filter((name) => clientKinds[name].role === 'member');
const AUTH = 'org.apache.rocketmq.auth';
/** mqadmin asks for the members and their state without a user. */
const OPEN_CODES = '203,307';
const BROKER_OPTIONS = {
  autoCreateTopicEnable: false,
  autoCreateSubscriptionGroup: false,
  enableLmq: true,
  enableMultiDispatch: true,
  authenticationEnabled: true,
  authorizationEnabled: true,
  authenticationWhitelist: OPEN_CODES,
  authorizationWhitelist: OPEN_CODES,
  authenticationMetadataProvider: `${AUTH}.authentication.provider.LocalAuthenticationMetadataProvider`,
  authorizationMetadataProvider: `${AUTH}.authorization.provider.LocalAuthorizationMetadataProvider`,
  initAuthenticationUser: JSON.stringify({ username: ROOT.accessKey, password: ROOT.secretKey }),
};

test('the rules of our client hold with the Java broker', async () => {
  using scratch = new Scratch();
  await using _names = await startJavaNameServer(nameServers, `${scratch.path}/names`);
  await using _broker = await startNewerBroker({
    address,
    folder: `${scratch.path}/broker`,
    nameServer: nameServers,
    options: BROKER_OPTIONS,
  });
  await using admin = Admin.start(common);
  for (const { topic, attributes } of Object.values(clientKinds)) {
    await putTopic(admin, topic, 1, attributes);
  }
  await putGroups(admin, '', true);
  await putGroups(admin, 'closed-', false);
  await using direct = DirectAdmin.start({ ...LIMITS, credentials: ROOT });
  await direct.createUser(address, 'guest', { password: 'guest-password', userType: 'Normal' });
  const results = await Promise.allSettled([
    expectSaid(/is no name server/, { nameServers: address }),
    expectSaid(/does not accept the user|signature/, { credentials: { ...ROOT, secretKey: 'no' } }),
    expectSaid(/lacks a right|has no permission/, {
      credentials: { accessKey: 'guest', secretKey: 'guest-password' },
    }),
    expectSaid(/group does not exist|ILLEGAL_OPERATION/, {}, MEMBERS, 'missing-'),
    expectSaid(/is closed for this client|ILLEGAL_OPERATION/, {}, MEMBERS, 'closed-'),
    expectMissingTopic(admin),
    ...(['last', 'time'] as const).flatMap((from) => [
      expectStart(admin, Consumer, from),
      expectStart(admin, PopConsumer as unknown as typeof Consumer, from),
    ]),
  ]);
  expect.soft(results.filter(({ status }) => status === 'rejected')).toEqual([]);
  await expectStatus(admin, scratch.path);
}, 600_000);

/** Each kind logs the words once, or its start rejects with them. */
async function expectSaid(
  words: RegExp,
  more: Partial<ClientOptions>,
  kinds: readonly KindName[] = KIND_NAMES,
  prefix = '',
): Promise<void> {
  const checks = kinds.map(async (name) => {
    const lines: string[] = [];
    const runtime = { ...nodeRuntime(), log: logInto(lines) };
    const use = { group: prefix + name, onWork: () => undefined };
    await using _client = await clientKinds[name]
      .start(runtime, { ...common, ...more }, use)
      .catch((error: Error) => void (lines.length === 0 && lines.push(error.message)));
    await expect
      .poll(() => lines.length, { ...POLLING, message: `${name} ${words}` })
      .toBeGreaterThan(0);
    await sleep(5000);
    expect.soft(lines, name).toEqual([expect.stringMatching(words)]);
  });
  await Promise.all(checks);
}

async function expectMissingTopic(admin: Admin): Promise<void> {
  const lines: string[] = [];
  await admin.putGroup({ group: 'early' });
  const options = { ...common, log: logInto(lines), group: 'early', subscriptions: { later: '*' } };
  await using _consumer = await PopConsumer.start(options);
  expect(lines).toEqual([expect.stringContaining('No broker has the topic')]);
  await putTopic(admin, 'later', 1);
  await expect.poll(() => lines.slice(1), POLLING).toEqual([expect.stringContaining('has ended')]);
}

async function expectStart(admin: Admin, kind: typeof Consumer, from: 'last' | 'time') {
  const topic = `${kind.name}-${from}`;
  await admin.putGroup({ group: topic });
  await putTopic(admin, topic, 2);
  await sendToAll(topic, 'old');
  const startFrom: StartFrom = from === 'last' ? from : new Date();
  await sendToAll(topic, 'since');
  const seen: string[] = [];
  const onMessage = ({ body }: ReceivedMessage) => void seen.push(body.toString());
  const options = {
    ...common,
    group: topic,
    subscriptions: { [topic]: '*' },
    startFrom,
    onMessage,
  };
  const wanted = from === 'last' ? ['new', 'new'] : ['new', 'new', 'since', 'since'];
  {
    await using _first = await kind.start(options);
    await sendToAll(topic, 'new');
    await expect.poll(() => seen.toSorted(), { ...POLLING, message: topic }).toEqual(wanted);
  }
  await putTopic(admin, topic, 3);
  await sendToAll(topic, 'away');
  await using _again = await kind.start(options);
  await expect
    .poll(() => seen.toSorted(), { ...POLLING, message: topic })
    .toEqual(['away', 'away', 'away', ...wanted]);
}

async function expectStatus(admin: Admin, folder: string): Promise<void> {
  const topic = 'counted';
  await admin.putGroup({ group: topic });
  await putTopic(admin, topic, 1);
  await sendToAll(topic, 'bad');
  const lines: string[] = [];
  await using consumer = await Consumer.start({
    ...common,
    log: logInto(lines),
    group: topic,
    subscriptions: { [topic]: '*' },
    retriesMax: 0,
    onMessage: () => Promise.reject(new Error('The handler fails')),
  });
  await expect.poll(() => lines.length, POLLING).toBe(1);
  const surroundings = { folder: `${folder}/tools`, nameServer: nameServers };
  const run = (...words: string[]) => runMqadmin([...words, '-g', topic], surroundings);
  expect.soft(await run('consumerConnection')).toContain('NODE_JS');
  const status = await run('consumerStatus', '-i', consumer.clientId);
  expect.soft(status).toContain('gantry-client');
  expect.soft(status).toMatch(/#Consumer RT&TPS#.*\ncounted +(?:[\d.]+ +){5}1\s/s);
}

async function putTopic(admin: Admin, topic: string, queues: number, attributes = {}) {
  const counts = { readQueues: queues, writeQueues: queues };
  await admin.putTopic({ topic, broker: address, attributes, ...counts });
  const countQueues = async () => (await admin.findRoute(topic))?.queues[0]?.readQueues;
  await expect.poll(countQueues, POLLING).toBe(queues);
}

async function putGroups(admin: Admin, prefix: string, consumeEnable: boolean): Promise<void> {
  for (const name of MEMBERS) {
    const attributes = clientKinds[name].groupAttributes;
    await admin.putGroup({ group: prefix + name, consumeEnable, attributes });
  }
}

/** Afterwards the messages are in their queues, and older than the clock. */
async function sendToAll(topic: string, body: string): Promise<void> {
  await using producer = Producer.start({ ...common, sendTimeoutMs: 20_000 });
  for (const queue of await producer.queues(topic)) await producer.send({ topic, body }, { queue });
  await sleep(1000);
}

function logInto(lines: string[]): Log {
  const note: Log['warn'] = (sentence, facts = {}) =>
    void lines.push([sentence, ...Object.values(facts)].join(' | '));
  const log: Log = { info: () => undefined, warn: note, error: note, with: () => log };
  return log;
}
