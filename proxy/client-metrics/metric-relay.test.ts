import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { GRPC_STATUS, GrpcClient } from '../../network/grpc/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { ADMIN } from '../../test/cluster/spec.ts';
import { withClosedCluster } from '../../test/fakes/closed-cluster.ts';
import { METRICS_PATH } from '../../test/opentelemetry/otlp.ts';
import { SimulatedCollector } from '../../test/simulation/clusters/collector.ts';
import { withProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';

const RELAY = [
  'metricCollectorMode=proxy',
  'metricsGrpcExporterTarget=http://collector:4317',
  'metricsGrpcExporterHeader=authorization:of the proxy',
];

/** The request has one unknown field of that size. */
async function exportTo(host: string, runtime: Runtime, bytes = 0, metadata: string[][] = []) {
  const client = new GrpcClient(runtime, { address: { host, port: 8081 }, scheme: 'http' });
  const message = Buffer.alloc(bytes, Buffer.of(0x78, 0));
  const request = { path: METRICS_PATH, metadata: metadata as never, message, timeoutMs: 20_000 };
  const { status } = await client.call(request);
  client.close();
  return status;
}

test('clients are told to send their metrics to the address by which they reach the proxy', () =>
  withProxiedCluster({ proxySettings: RELAY }, async (cluster, client) => {
    const accessPoint = { scheme: 3, addresses: [{ host: 'mq.example', port: 443 }] };
    const settings = { clientType: 1, accessPoint, publishing: { topics: [] } };
    const { responses } = client.open('Telemetry', { settings });
    await cluster.sleep(100);
    expect(responses[0]?.settings?.metric).toEqual({ on: true, endpoints: accessPoint });
  }));

test('only metrics of users reach the collector, with the headers of the proxy', () =>
  withClosedCluster({ proxy: RELAY }, async (cluster) => {
    const collector = new SimulatedCollector(cluster.simulation.host('collector'));
    await cluster.sleep(1000);
    const signedWith = (password: string) => {
      const time = new Date(cluster.plain.clock.wallMs()).toISOString().replace(/[-:]|\.\d+/g, '');
      const signature = createHmac('sha1', password).update(time).digest('hex');
      const authorization = `MQv2-HMAC-SHA1 Credential=${ADMIN.accessKey}, Signature=${signature}`;
      return Object.entries({ authorization, 'x-mq-date-time': time });
    };
    for (const metadata of [[], signedWith('wrong')]) {
      expect(await exportTo('proxy0', cluster.plain, 2, metadata)).toBe(
        GRPC_STATUS.UNAUTHENTICATED,
      );
    }
    expect(collector.metrics).toHaveLength(0);
    expect(await exportTo('proxy0', cluster.plain, 2, signedWith(ADMIN.secretKey))).toBe(0);
    expect([collector.metrics.length, collector.authorization]).toEqual([1, 'of the proxy']);
  }));

test('a silent collector holds up only a few requests, and none is too large', () =>
  withProxiedCluster({ proxySettings: RELAY }, async ({ runtime, simulation }) => {
    const collector = new SimulatedCollector(simulation.host('collector'));
    const { answer } = collector;
    collector.answer = () => false;
    const send = (bytes: number) => exportTo('proxy0', runtime, bytes);
    expect(await send(2 ** 20 + 2)).toBe(GRPC_STATUS.INVALID_ARGUMENT);
    const statuses = await Promise.all(Array.from({ length: 5 }, () => send(2 ** 20)));
    const { RESOURCE_EXHAUSTED: full, UNAVAILABLE: failed } = GRPC_STATUS;
    expect(statuses.toSorted((a, b) => a - b)).toEqual([full, failed, failed, failed, failed]);
    collector.answer = answer;
    expect(await send(2)).toBe(GRPC_STATUS.OK);
  }));
