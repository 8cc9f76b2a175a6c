/** The acceptance programs of `clients/` against Gantry, through the unmodified Java client. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isAtLeast } from '../form.ts';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { startBroker, startNameServer, writeServerCertificate } from '../processes/gantry.ts';
import { peer } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { JARS, type Release } from './releases.ts';

const features = [
  'send-sync',
  'send-async',
  'send-oneway',
  'send-batch',
  'batch-queue',
  'send-vip',
  'auto-create',
  'properties',
  'selector',
  'large',
  'compression',
  'namespace',
  'tags',
  'pull',
  'lite-pull',
  'push',
  'rebalance',
  'broadcast',
  'consume-from',
  'orderly',
  'orderly-suspend',
  'query-key',
  'query-id',
  'search-offset',
  'permission',
  'errors',
  'retry',
  'retry-delays',
  'dlq',
  'delay-level',
  'timer',
  'recall',
  'sql92',
  'sql92-bad',
  'transaction',
  'send-tls',
  'request-reply',
  'reset-offset',
  'trace',
  'admin',
];

/** The codes of their requests do not fit into binary headers. */
const withJsonOnly = ['pop', 'pop-retry'];

const nameServerAddress = '127.0.22.2:9876';
const scratch = new Scratch();
let nameServer: Running;
let broker: BrokerProcess;

beforeAll(async () => {
  const tls = writeServerCertificate(scratch.path);
  nameServer = await startNameServer(nameServerAddress, `${scratch.path}/nameserver`, tls);
  broker = await startBroker({
    address: '127.0.22.1:10911',
    folder: `${scratch.path}/broker`,
    nameServer: nameServerAddress,
    options: {
      enablePropertyFilter: true,
      recallMessageEnable: true,
      transactionCheckInterval: 5000,
      traceTopicEnable: true,
      ...tls,
    },
  });
});

afterAll(async () => {
  await broker.process.stop();
  await nameServer.stop();
  scratch[Symbol.dispose]();
});

/** One line per feature, as SendReceive prints them. */
async function outcomes(
  names: readonly string[],
  flags: readonly string[],
  release: Release,
): Promise<string[]> {
  const command = ['client', 'SendReceive', nameServerAddress, ...names, '-j', '6', ...flags];
  await using client = peer(command, { folder: scratch.path, env: { PEER_JARS: JARS[release] } });
  await client.seen(/\d+ passed, \d+ failed/, 240_000);
  const lines = client.output.split('\n').filter((line) => /^(?:PASS|FAIL) /.test(line));
  console.log(lines.join('\n'));
  return lines;
}

const runs = [
  ['5.5.1', 'JSON'],
  ['5.3.3', 'ROCKETMQ'],
  ['5.3.3', 'JSON'],
  ['5.5.1', 'ROCKETMQ'],
] as const;

test.each(isAtLeast('release') ? runs : runs.slice(0, 2))(
  'the Java client %s finds all it needs, with %s headers',
  async (release, serialization) => {
    const isJson = serialization === 'JSON';
    const names = isJson ? [...withJsonOnly, ...features] : features;
    const lines = await outcomes(names, isJson ? [] : ['--binary'], release);
    expect(lines.filter((line) => line.startsWith('FAIL'))).toEqual([]);
    expect(lines.length).toBe(names.length);
  },
);

test('every feature of SendReceive is run', async () => {
  await using list = peer(['client', 'SendReceive', nameServerAddress, 'list'], {
    folder: scratch.path,
  });
  const all = (await list.done()).split('\n').filter((line) => /^[a-z0-9-]+$/.test(line));
  expect(all.toSorted()).toEqual([...features, ...withJsonOnly].toSorted());
});
