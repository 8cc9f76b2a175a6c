/** RocketMQ's own tool and clients, with access keys, on a cluster that refuses strangers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { gantry, startBroker, startNameServer } from '../processes/gantry.ts';
import { peer, runMqadmin } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const nameServerAddress = '127.0.36.2:9876';
const brokerAddress = '127.0.36.1:10911';
const options = {
  authenticationEnabled: true,
  authorizationEnabled: true,
  initAuthenticationUser: '{"username":"admin","password":"admin-password"}',
  innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"servers-password"}',
};
const scratch = new Scratch();
let nameServer: Running;
let broker: BrokerProcess;

beforeAll(async () => {
  nameServer = await startNameServer(nameServerAddress, scratch.path, options);
  const place = { address: brokerAddress, folder: scratch.path, nameServer: nameServerAddress };
  broker = await startBroker({ ...place, options: { ...options, transactionCheckInterval: 2000 } });
});

afterAll(async () => {
  await broker.process.stop();
  await nameServer.stop();
  scratch[Symbol.dispose]();
});

async function admin(words: string): Promise<string> {
  const env = { GANTRY_ACCESS_KEY: 'admin', GANTRY_SECRET_KEY: 'admin-password' };
  await using tool = gantry(['admin', ...words.split(' '), '-n', nameServerAddress], { env });
  return await tool.done();
}

function mqadmin(user: string, password: string, words: string): Promise<string> {
  const folder = `${scratch.path}/${user}`;
  mkdirSync(`${folder}/client/conf`, { recursive: true });
  writeFileSync(
    `${folder}/client/conf/tools.yml`,
    `accessKey: ${user}\nsecretKey: "${password}"\n`,
  );
  return runMqadmin([...words.split(' '), '-n', nameServerAddress], { folder });
}

test('a user sends only to the topic of its rule', async () => {
  for (const topic of ['Orders', 'Bills']) await admin(`topic create ${topic}`);
  const [password = ''] = /^[\w-]{32}$/m.exec(await admin('user create shop')) ?? [];
  const rule = `createAcl -b ${brokerAddress} -s User:shop -r Topic:Orders -a Pub -d Allow`;
  expect(await mqadmin('admin', 'admin-password', rule)).toContain('success');
  expect(await mqadmin('shop', password, 'sendMessage -t Orders -p hi')).toContain('SEND_OK');
  expect(await mqadmin('shop', password, 'sendMessage -t Bills -p hi')).toContain('no permission');
});

test('the features of the Java client work for a user that is not Super', async () => {
  writeFileSync(`${scratch.path}/password`, 'app-password');
  await admin(`user create app --password-file ${scratch.path}/password`);
  await admin('acl allow app All *');
  const features =
    'send-batch tags lite-pull orderly query-id dlq transaction request-reply pop'.split(' ');
  const command = ['client', 'SendReceive', nameServerAddress, ...features, '-j', '6'];
  await using client = peer([...command, '--acl', 'app:app-password'], { folder: scratch.path });
  await client.seen(/\d+ passed, \d+ failed/, 240_000);
  expect(client.output).toContain(`${features.length} passed, 0 failed`);
});
