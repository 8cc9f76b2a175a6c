/**
 * The Java remoting client with the remoting port of a proxy as its name server. The clients of a
 * feature use two proxies in turn, so the members of a consumer group are spread over both.
 */
import { expect, test } from 'vitest';
import { startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { peer } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';

const NAME_SERVER = '127.0.44.31:9876';
const BROKER = '127.0.44.32:10911';
const PROXY_HOSTS = ['127.0.44.33', '127.0.44.34'];

/** Features of SendReceive, the slowest first. */
const features = [
  'transaction',
  'pop-retry',
  'retry',
  'dlq',
  'rebalance',
  'orderly',
  'pop',
  'recall',
  'push',
  'broadcast',
  'lite-pull',
  'pull',
  'tags',
  'sql92',
  'send-sync',
  'send-async',
  'send-oneway',
  'send-batch',
  'compression',
];

test('the Java remoting client works through two proxies', async () => {
  await using open = new AsyncDisposableStack();
  const folder = open.use(new Scratch()).path;
  open.use(await startNameServer(NAME_SERVER, `${folder}/names`));
  open.use(
    await startBroker({
      address: BROKER,
      folder: `${folder}/broker`,
      nameServer: NAME_SERVER,
      options: {
        enablePropertyFilter: true,
        recallMessageEnable: true,
        transactionCheckInterval: 3000,
      },
    }),
  );
  // SendReceive creates its topics without a message type.
  const options = { enableTopicMessageTypeCheck: false };
  for (const host of PROXY_HOSTS) {
    open.use(
      await startProxy({
        address: `${host}:8081`,
        folder: `${folder}/${host}`,
        nameServers: NAME_SERVER,
        options,
      }),
    );
  }
  const proxies = PROXY_HOSTS.map((host) => `${host}:8080`).join(',');
  const command = [
    'client',
    'SendReceive',
    NAME_SERVER,
    ...features,
    '-j',
    '8',
    '--proxies',
    proxies,
  ];
  const client = open.use(peer(command, { folder }));
  await client.seen(/\d+ passed, \d+ failed/, 240_000);
  const lines = client.output.split('\n').filter((line) => /^(?:PASS|FAIL) /.test(line));
  console.log(lines.join('\n'));
  expect(lines.filter((line) => line.startsWith('FAIL'))).toEqual([]);
  expect(lines.length).toBe(features.length);
});
