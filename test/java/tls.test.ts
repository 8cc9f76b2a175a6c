/** RocketMQ's own tool and clients with TLS, on the ports that also accept plain connections. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { runMqadmin } from '../processes/java.ts';

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.make({ groups: [{ name: 'a' }] });
  // The name server has no settings for TLS.
  cluster.server('a0').configure([...cluster.tlsSettings, 'useTLS=true']);
  await cluster.heal();
});

afterAll(() => cluster[Symbol.asyncDispose]());

test.each([
  ['by TLS', '-Dtls.enable=true'],
  ['without it', '-Dtls.enable=false'],
])('a topic is made, and a message sent to it, %s', async (_how, setting) => {
  const env = { PEER_JAVA: `-Xmx128m -XX:TieredStopAtLevel=1 ${setting}` };
  const mqadmin = (...words: string[]): Promise<string> =>
    runMqadmin([...words, '-n', cluster.nameServers], { folder: cluster.folder, env });
  const { address } = cluster.server('a0');
  const made = await mqadmin('updateTopic', '-b', address, '-t', 'Secret');
  expect(made).toContain(`create topic to ${address} success`);
  expect(await mqadmin('sendMessage', '-t', 'Secret', '-p', 'hello')).toContain('SEND_OK');
});
