/**
 * Java applications with OpenTelemetry's agent, our servers, and a real collector. The servers reach
 * it by TLS. Run `test/opentelemetry/install` first.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test, vi } from 'vitest';
import { makeCertificate } from '../../runtime/mod.ts';
import { CACHE } from '../grpc-clients/driver.ts';
import { pointsOf, spansOf } from '../opentelemetry/otlp.ts';
import { gantry, startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { createTopic } from './pending.ts';

const [PEER, TOOLS] = [dirname(CACHE), `${dirname(CACHE)}/opentelemetry`];
const COLLECTOR = '127.0.234.1';
const NAME_SERVER = '127.0.234.2:9876';
const BROKER = '127.0.234.3:10911';
const PROXY = '127.0.234.4:8081';
const CONTROLLER = '127.0.234.5';
const POLLING = { timeout: 200_000, interval: 500 };
const [GET_ROUTE, UPDATE_GROUP] = [105, 200];

/** Port 4317 has TLS, and 4318 has none. */
async function startCollector(folder: string): Promise<Running> {
  const times = { nowMs: Date.now(), validDays: 1 };
  const issuer = makeCertificate({ commonName: 'Authority', ...times });
  const own = makeCertificate({ commonName: 'Collector', names: [COLLECTOR], issuer, ...times });
  writeFileSync(`${folder}/ca.crt`, issuer.cert);
  const tls = { cert_pem: own.cert, key_pem: own.key };
  const pipeline = { receivers: ['otlp', 'otlp/plain'], exporters: ['file'] };
  const settings = {
    receivers: {
      otlp: { protocols: { grpc: { endpoint: `${COLLECTOR}:4317`, tls } } },
      'otlp/plain': { protocols: { grpc: { endpoint: `${COLLECTOR}:4318` } } },
    },
    exporters: { file: { path: `${folder}/received.json` } },
    service: { pipelines: { traces: pipeline, metrics: pipeline } },
  };
  writeFileSync(`${folder}/collector.json`, JSON.stringify(settings));
  const collector = new Running([`${TOOLS}/collector`, `--config=file:${folder}/collector.json`]);
  (await Wire.connect(`${COLLECTOR}:4318`, 60_000))[Symbol.dispose]();
  return collector;
}

function startApplication(folder: string, library: string, command: string[]): Running {
  const options = [
    `-javaagent:${TOOLS}/opentelemetry-javaagent.jar`,
    '-XX:TieredStopAtLevel=1',
    '-Xmx256m',
    `-Duser.home=${folder}`,
    '-Drocketmq.namesrv.domain=127.0.0.1:1',
    '-Djava.net.preferIPv4Stack=true',
  ];
  const env = {
    NAMESRV_ADDR: NAME_SERVER,
    OTEL_SERVICE_NAME: 'application',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://${COLLECTOR}:4318`,
    OTEL_METRICS_EXPORTER: 'none',
    OTEL_LOGS_EXPORTER: 'none',
    OTEL_BSP_SCHEDULE_DELAY: '500',
  };
  return new Running(['java', ...options, '-cp', `${TOOLS}:${PEER}/${library}/*`, ...command], {
    env,
  });
}

/** The group has the name of its topic, and tries each message twice. */
async function createTopicAndGroup(name: string, type: string): Promise<void> {
  using broker = await Wire.connect(BROKER);
  using names = await Wire.connect(NAME_SERVER);
  await createTopic(broker, name, `+message.type=${type}`);
  const groupRetryPolicy = { type: 'CUSTOMIZED', customizedRetryPolicy: { next: [1000] } };
  const group = { groupName: name, retryMaxTimes: 1, groupRetryPolicy };
  await broker.success({ code: UPDATE_GROUP, body: Buffer.from(JSON.stringify(group)) });
  await vi.waitFor(() => names.success({ code: GET_ROUTE, fields: { topic: name } }), POLLING);
}

function receivedIn(folder: string): unknown[] {
  const lines = readFileSync(`${folder}/received.json`, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line) as unknown);
}

/** The trace with the dead letter of a topic: `service operation` of each span, and its roots. */
function traceOf(folder: string, topic: string) {
  const all = receivedIn(folder).flatMap(spansOf);
  const { traceId } = all.find(({ name }) => name === `dead letter %DLQ%${topic}`) ?? {};
  const spans = all.filter((span) => span.traceId === traceId);
  const ids = new Set(spans.map(({ spanId }) => spanId));
  const steps = spans
    .filter(({ attributes }) => attributes['messaging.system'] === 'rocketmq')
    .map(({ attributes, service }) => {
      const operation = attributes['messaging.operation.name'] ?? attributes['messaging.operation'];
      return `${String(service).replace('gantry-', '')} ${String(operation).replace('publish', 'send')}`;
    });
  return {
    roots: spans.filter(({ parentId }) => !ids.has(parentId)).length,
    steps: steps.toSorted(),
  };
}

test('one connected trace through a delay, a retry and a dead letter, by both protocols', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const metrics = {
    metricsExporterType: 'OTLP_GRPC',
    metricsGrpcExporterTarget: `${COLLECTOR}:4317`,
    metricGrpcExporterIntervalInMills: 5000,
    otlpTrustCertPath: `${folder}/ca.crt`,
  };
  const options = { ...metrics, tracingTarget: `https://${COLLECTOR}:4317` };
  await using _collector = await startCollector(folder);
  await using _controller = gantry([
    'controller',
    `bindAddress=${CONTROLLER}`,
    `controllerDLegerPeers=n0-${CONTROLLER}:9878`,
    `controllerStorePath=${folder}/controller`,
    ...Object.entries(metrics).map((pair) => pair.join('=')),
  ]);
  await using _names = await startNameServer(NAME_SERVER, folder);
  await using _broker = await startBroker({
    address: BROKER,
    folder,
    nameServer: NAME_SERVER,
    options,
  });
  await using _proxy = await startProxy({
    address: PROXY,
    folder,
    nameServers: NAME_SERVER,
    options,
  });
  await createTopicAndGroup('Remoting', 'DELAY');
  await createTopicAndGroup('Grpc', 'DELAY');
  await using _remoting = startApplication(folder, 'clients', ['TracedRemoting', 'Remoting']);
  await using _grpc = startApplication(folder, 'grpc/java', ['TracedGrpc', 'Grpc', PROXY]);

  const attempt = ['broker deliver', 'application process'];
  const ofBoth = [
    'application send',
    'broker store',
    'broker release',
    ...attempt,
    'broker retry',
    ...attempt,
    'broker dead letter',
  ];
  const ofProxy = ['proxy proxy send', 'proxy proxy receive', 'proxy proxy receive'];
  // A proxy pops a message once more to make it a dead letter.
  const lastPop = ['broker retry', 'broker deliver'];
  await expect
    .poll(() => [traceOf(folder, 'Remoting'), traceOf(folder, 'Grpc')], POLLING)
    .toEqual([
      { roots: 1, steps: [...ofBoth, 'broker release'].toSorted() },
      { roots: 1, steps: [...ofBoth, ...ofProxy, ...lastPop].toSorted() },
    ]);
  const points = receivedIn(folder).flatMap(pointsOf);
  expect(points.map(({ name, service }) => `${String(service)} ${name}`)).toEqual(
    expect.arrayContaining([
      'gantry-broker rocketmq_rpc_latency',
      'gantry-proxy rocketmq_proxy_up',
      'gantry-controller gantry_controller_leader',
    ]),
  );
});
