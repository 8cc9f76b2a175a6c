/**
 * The same generated users, rules and requests on RocketMQ's broker and on ours. Afterwards ours
 * takes the users over from RocketMQ's, and must decide as before.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DirectAdmin } from '../../../client/mod.ts';
import { byLevel, firstSeed } from '../../levels/level.ts';
import type { BrokerProcess } from '../../processes/broker-process.ts';
import { gantry, startBroker, startNameServer } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { casesOf, JAVA, NAME_SERVER, OURS, usersOf } from './cases.ts';
import { type Decision, decide } from './decide.ts';
import { type Compared, findReason, UNCHECKED } from './differences.ts';

const JAVA_ADMIN = { accessKey: 'rocketmq', secretKey: 'of-rocketmq' };
const OUR_ADMIN = { accessKey: 'admin', secretKey: 'of-gantry' };
const AT_ONCE = 50;
const size = byLevel({
  quick: { users: 150, requests: 5000 },
  gate: { users: 150, requests: 5000 },
  search: { users: 1000, requests: 30_000 },
});
const users = await usersOf(size.users, firstSeed);
const cases = await casesOf([...users.keys()], size.requests, firstSeed);

const open = new AsyncDisposableStack();
const folder = open.use(new Scratch()).path;
let java: BrokerProcess;
let ours: Decision[];

function closedFor({ accessKey: username, secretKey: password }: typeof OUR_ADMIN) {
  return {
    authenticationEnabled: true,
    authorizationEnabled: true,
    initAuthenticationUser: JSON.stringify({ username, password }),
    innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"of-servers"}',
  };
}

function adminOf(credentials: typeof OUR_ADMIN): DirectAdmin {
  const limits = { connectTimeoutMs: 30_000, callTimeoutMs: 60_000, connectionsMax: 1 };
  return DirectAdmin.start({ ...limits, credentials });
}

async function createUsers(address: string, credentials: typeof OUR_ADMIN): Promise<void> {
  await using admin = adminOf(credentials);
  const left = users.entries();
  const create = async (): Promise<void> => {
    for (const [name, { policies, ...settings }] of left) {
      await admin.createUser(address, name, settings);
      if (policies.length > 0) await admin.putRules(address, name, policies);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, create));
}

async function runAs({ accessKey, secretKey }: typeof OUR_ADMIN, ...words: string[]) {
  const env = { GANTRY_ACCESS_KEY: accessKey, GANTRY_SECRET_KEY: secretKey };
  await using tool = gantry(['admin', 'user', ...words, '-n', NAME_SERVER], { env });
  return await tool.done(0, 280_000);
}

beforeAll(async () => {
  const providers = 'org.apache.rocketmq.auth';
  const options = {
    ...closedFor(JAVA_ADMIN),
    authenticationMetadataProvider: `${providers}.authentication.provider.LocalAuthenticationMetadataProvider`,
    authorizationMetadataProvider: `${providers}.authorization.provider.LocalAuthorizationMetadataProvider`,
    // Otherwise it needs seconds for its statistics.
    timerWheelEnable: false,
    // It stores nothing, because it can crash when it reads the queues of a deleted topic.
    startAcceptSendRequestTimeStamp: 4_000_000_000_000,
    storeReplyMessageEnable: false,
  };
  const prepareJava = async (): Promise<void> => {
    java = open.use(await startJavaBroker({ address: JAVA, folder: `${folder}/java`, options }));
    await createUsers(JAVA, JAVA_ADMIN);
  };
  const askOurs = async (): Promise<void> => {
    const place = { address: OURS, folder: `${folder}/ours`, options: closedFor(OUR_ADMIN) };
    await using _broker = await startBroker(place);
    await createUsers(OURS, OUR_ADMIN);
    ours = await decide(OURS, users, cases, true);
  };
  await Promise.all([prepareJava(), askOurs()]);
});

afterAll(() => open.disposeAsync());

test('each decision is that of RocketMQ, or the table of differences explains it', async () => {
  const theirs = await decide(JAVA, users, cases, false);
  const all = cases.map(
    (one, at): Compared => ({
      ...one,
      account: users.get(one.user),
      java: theirs[at] as Decision,
      gantry: ours[at] as Decision,
    }),
  );
  const outcomes = Map.groupBy(all, (it) =>
    it.java.verdict === it.gantry.verdict ? `both: ${it.java.verdict}` : findReason(it),
  );
  const rules = [...users.values()].flatMap(({ policies }) => policies.flatMap((p) => p.entries));
  const kinds = new Set(cases.map(({ request }) => request));
  console.log(
    [
      `${users.size} users, ${rules.length} rules, ${cases.length} requests of ${kinds.size} kinds`,
      ...Array.from(outcomes, ([outcome, { length }]) => `${length} ${outcome ?? 'unexplained'}`),
    ].join('\n'),
  );
  expect(outcomes.get(undefined)?.slice(0, 3)).toBeUndefined();
  const shareOf = (verdict: string) => (outcomes.get(`both: ${verdict}`)?.length ?? 0) / all.length;
  expect(Math.min(shareOf('allowed'), shareOf('denied'))).toBeGreaterThan(0.25);
  expect(shareOf('not signed in')).toBeGreaterThan(0.05);
  const denied = all.filter((it) => it.java.verdict === 'denied').map(({ request }) => request);
  expect(UNCHECKED.filter((request) => denied.includes(request))).toEqual([]);
});

test("after an export and an import, our broker on RocketMQ's store decides the same", async () => {
  const file = `${folder}/users.json`;
  expect(await runAs(JAVA_ADMIN, 'export', JAVA, file)).toContain(`${users.size + 2} users`);
  await java.process.stop();
  const options = closedFor(OUR_ADMIN);
  await using _names = await startNameServer(NAME_SERVER, `${folder}/names`, options);
  const place = { address: JAVA, folder: `${folder}/java`, nameServer: NAME_SERVER, options };
  await using broker = await startBroker(place);
  await broker.process.seen(/gantry admin user export.*users in RocksDB/);
  await broker.process.seen(/Ready/);
  // The user of the servers exists already.
  const output = await runAs(OUR_ADMIN, 'import', file, '--yes');
  expect(output).toContain(`Created ${users.size + 1} users`);
  const verdictsOf = (decisions: Decision[]) => decisions.map(({ verdict }) => verdict);
  const again = await decide(JAVA, users, cases.slice(0, 2000), true);
  expect(verdictsOf(again)).toEqual(verdictsOf(ours.slice(0, 2000)));
});
