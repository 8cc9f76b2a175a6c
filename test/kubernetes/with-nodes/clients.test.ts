/**
 * Unmodified clients against a cluster in a real Kubernetes. The Java quick start runs in the
 * cluster's network with the cluster's names, as in a pod, and connects to the host names that
 * brokers advertise. The gRPC client runs outside of that network and can reach only a node port.
 */
import { once } from 'node:events';
import { connect } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { authority, serverCertificate, serverKey } from '../../fakes/certificates.ts';
import { Scratch } from '../../processes/scratch.ts';
import { run } from '../api-server.ts';
import { clusterManifest } from '../manifests.ts';
import { plugin } from '../plugin.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { withGrpcTraffic } from './grpc-traffic.ts';
import { Namespace, SLOW_MS } from './namespace.ts';

const JAVA = (name: string): string =>
  fileURLToPath(new URL(`../../java/${name}`, import.meta.url));
const MESSAGES = 1_000;

let nodes: RealNodes;
let shop: Namespace;

beforeAll(async () => {
  await run(JAVA('install'), []);
  nodes = await startNodes(1);
  shop = await Namespace.create(nodes, 'shop');
  await shop.installOperator();
  await shop.apply(clusterManifest({ namespace: 'shop', groups: 2 }));
  await shop.converged('rmq', 'it');
});

afterAll(() => nodes.close());

const ids = (text: string, pattern: RegExp): Set<string> =>
  new Set([...text.matchAll(pattern)].map((match) => match[1] ?? ''));

test('the Java quick start sends 1,000 messages to two groups and consumes the same 1,000', async () => {
  using scratch = new Scratch();
  const settings = [`PEER_RUN=${scratch.path}`, `PEER_NAMESRV=${shop.nameServer('it')}`];
  const java = (what: string) => nodes.inside(['/usr/bin/env', ...settings, JAVA('peer'), what]);

  await using producer = java('quickstart-producer');
  const sent = await producer.done();
  expect(sent.match(/sendStatus=SEND_OK/g)).toHaveLength(MESSAGES);
  expect(ids(sent, /brokerName=([\w-]+)/g)).toEqual(new Set(['it-broker-0', 'it-broker-1']));

  const route = await shop.admin('it', 'topic', 'route', 'TopicTest');
  for (const group of ['it-broker-0', 'it-broker-1']) {
    expect(route, 'the names that brokers tell').toContain(`${group}-0.${group}.shop.svc:10911`);
  }

  await using consumer = java('quickstart-consumer');
  const received = await consumer.until((output) => {
    const keys = ids(output, /UNIQ_KEY=([0-9A-F]{32})/g);
    return keys.size === MESSAGES ? keys : undefined;
  }, SLOW_MS);
  expect(received).toEqual(ids(sent, / msgId=([0-9A-F]{32})/g));
});

async function proxyPods(): Promise<string[]> {
  const pods = await shop.list('pods', 'app.kubernetes.io/component=proxy');
  return pods.map(({ metadata }) => metadata.name);
}

test('a gRPC client outside uses the node port, and no call fails while the proxies restart for a new certificate', async () => {
  const listeners = { grpc: { service: { type: 'NodePort' }, allowUnauthenticated: true } };
  await shop.patch('rmq', 'it', { spec: { proxy: { replicas: 2, listeners } } });
  await shop.approve('rmq', 'it');
  await shop.admin('it', 'topic', 'create', 'Outside');
  const files = [
    `--from-literal=tls.crt=${serverCertificate}`,
    `--from-literal=tls.key=${serverKey}`,
  ];
  await shop.kubectl('create', 'secret', 'generic', 'ours', ...files);
  await shop.converged('rmq', 'it');
  const external = String((await shop.require('rmqpx', 'it'))['status'].endpoints[0].external);
  expect(external).toMatch(/^10\.200\.0\.11:3\d{4}$/);
  const endpoint = await nodes.forward(external);

  const before = await proxyPods();
  expect(before).toHaveLength(2);
  const outcome = await withGrpcTraffic(endpoint, 'Outside', async () => {
    const tls = { issuer: { type: 'Secret', secretName: 'ours' } };
    await shop.patch('rmq', 'it', { spec: { proxy: { tls } } });
    await until(
      async () => (await proxyPods()).every((name) => !before.includes(name)),
      async () => `An old proxy still runs: ${await shop.kubectl('describe', 'rmqpx')}`,
      SLOW_MS,
    );
    await shop.converged('rmq', 'it');
  });
  expect(outcome).toEqual({ violations: [], failures: [] });
  expect(await shop.kubectl('get', 'events')).not.toContain('FailedPreStopHook');

  const socket = connect({
    host: '127.0.0.1',
    port: Number(endpoint.split(':')[1]),
    ca: authority,
  });
  await once(socket, 'secureConnect');
  socket.destroy();
  const { output } = await plugin(nodes, ['logs', 'it', 'proxy', '-n', 'shop']);
  expect(output).toMatch(/^it-proxy-.*"msg":"Ready"/m);
});
