/** The acceptance programs of `clients/` against Gantry, through the unmodified Java client. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { isAtLeast } from '../levels/level.ts';
import { peer } from '../processes/java.ts';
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

let cluster: ProcessCluster;

beforeAll(async () => {
  const settings = [
    'enablePropertyFilter=true',
    'recallMessageEnable=true',
    'transactionCheckInterval=5000',
    'traceTopicEnable=true',
  ];
  cluster = await ProcessCluster.make({ groups: [{ name: 'broker-a', settings }] });
  for (const server of cluster.servers) server.configure(cluster.tlsSettings);
  await cluster.heal();
});

afterAll(() => cluster[Symbol.asyncDispose]());

/** One line per feature, as SendReceive prints them. */
async function outcomes(
  names: readonly string[],
  flags: readonly string[],
  release: Release,
): Promise<string[]> {
  const command = ['client', 'SendReceive', cluster.nameServers, ...names, '-j', '6', ...flags];
  await using client = peer(command, { folder: cluster.folder, env: { PEER_JARS: JARS[release] } });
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
  await using list = peer(['client', 'SendReceive', cluster.nameServers, 'list'], {
    folder: cluster.folder,
  });
  const all = (await list.done()).split('\n').filter((line) => /^[a-z0-9-]+$/.test(line));
  expect(all.toSorted()).toEqual([...features, ...withJsonOnly].toSorted());
});
