/** RocketMQ's own tool and clients, with access keys, on a cluster that refuses strangers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { gantry } from '../processes/gantry.ts';
import { peer, runMqadmin } from '../processes/java.ts';

let cluster: ProcessCluster;

beforeAll(async () => {
  const groups = [{ name: 'a', settings: ['transactionCheckInterval=2000'] }];
  // As in RocketMQ's files, all servers sign in as one user.
  cluster = await ProcessCluster.start({
    groups,
    security: 'users',
    settings: { all: ['signAsRole=false'] },
  });
});

afterAll(() => cluster[Symbol.asyncDispose]());

async function admin(words: string): Promise<string> {
  const env = { GANTRY_ACCESS_KEY: 'admin', GANTRY_SECRET_KEY: 'admin-password' };
  await using tool = gantry(['admin', ...words.split(' '), '-n', cluster.nameServers], { env });
  return await tool.done();
}

function mqadmin(user: string, password: string, words: string): Promise<string> {
  const folder = `${cluster.folder}/${user}`;
  mkdirSync(`${folder}/client/conf`, { recursive: true });
  writeFileSync(
    `${folder}/client/conf/tools.yml`,
    `accessKey: ${user}\nsecretKey: "${password}"\n`,
  );
  return runMqadmin([...words.split(' '), '-n', cluster.nameServers], { folder });
}

test('a user sends only to the topic of its rule', async () => {
  for (const topic of ['Orders', 'Bills']) await admin(`topic create ${topic}`);
  const [password = ''] = /^[\w-]{32}$/m.exec(await admin('user create shop')) ?? [];
  const rule = `createAcl -b ${cluster.server('a0').address} -s User:shop -r Topic:Orders -a Pub -d Allow`;
  expect(await mqadmin('admin', 'admin-password', rule)).toContain('success');
  expect(await mqadmin('shop', password, 'sendMessage -t Orders -p hi')).toContain('SEND_OK');
  expect(await mqadmin('shop', password, 'sendMessage -t Bills -p hi')).toContain('no permission');
});

test('the features of the Java client work for a user that is not Super', async () => {
  writeFileSync(`${cluster.folder}/password`, 'app-password');
  await admin(`user create app --password-file ${cluster.folder}/password`);
  await admin('acl allow app All *');
  const features =
    'send-batch tags lite-pull orderly query-id dlq transaction request-reply pop'.split(' ');
  const command = ['client', 'SendReceive', cluster.nameServers, ...features, '-j', '6'];
  await using client = peer([...command, '--acl', 'app:app-password'], { folder: cluster.folder });
  await client.seen(/\d+ passed, \d+ failed/, 240_000);
  expect(client.output).toContain(`${features.length} passed, 0 failed`);
});
