/** What holds for every row of the table of operations. */
import { describe, expect, test } from 'vitest';
import { type ApiRequest, encodeRequest } from '../../test/simulation/clients/api-client.ts';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import { withProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import { describeApi } from './openapi.ts';
import { type OperationName, operations } from './operations.ts';

const NAMES = Object.keys(operations) as OperationName[];
const ON = { proxySettings: ['httpEnabled=true'] };
const MIB = 1024 * 1024;

async function outcomesOf(
  cluster: ProxiedCluster,
  requestOf: (name: OperationName) => Buffer | string,
) {
  const outcomes = new Set<string>();
  for (const name of NAMES) {
    outcomes.add((await (await cluster.connectHttp()).exchange(requestOf(name))).outcome);
  }
  return [...outcomes];
}

const sendingWith =
  (headers: ApiRequest['headers'] = {}) =>
  (name: OperationName) =>
    encodeRequest(name, { headers, body: 'a' });

test('without httpEnabled, no operation is served', () =>
  withProxiedCluster({}, async (cluster) => {
    expect(await outcomesOf(cluster, sendingWith())).toEqual(['403 FORBIDDEN']);
    const response = await (await cluster.connectHttp()).call('send');
    expect(response.json().message).toContain('httpEnabled=true');
  }));

test('an open proxy serves no web page: not of another site, not under a rebound name, not by GET', () =>
  withProxiedCluster(ON, async (cluster) => {
    for (const headers of [
      { origin: 'https://other.example' },
      { origin: 'null' },
      { origin: 'http://rebound.example:8081', host: 'rebound.example:8081' },
      { 'sec-fetch-site': 'same-origin' },
    ]) {
      expect(await outcomesOf(cluster, sendingWith(headers))).toEqual(['403 FORBIDDEN']);
    }
    for (const method of ['GET', 'OPTIONS']) {
      const request = (name: OperationName) =>
        encodeRequest(name).toString().replace('POST', method);
      expect(await outcomesOf(cluster, request)).toEqual(['405 METHOD_NOT_ALLOWED']);
    }
    const left = await (await cluster.connectHttp()).call('receive', { query: { waitMs: 0 } });
    expect(left.json()).toEqual({ messages: [] });
  }));

test('both ports serve the description, and metrics count requests and connections', () =>
  withProxiedCluster(ON, async (cluster) => {
    for (const port of [8080, 8081]) {
      const api = await cluster.connectHttp(0, port);
      const ask = (path: string) => api.exchange(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
      expect((await ask('/v1/openapi.json')).json()).toEqual(describeApi());
      expect((await ask('/v1/topics')).outcome).toBe('404 NOT_FOUND');
      await api.call('send', { body: 'a' });
    }
    expect(cluster.metric('gantry_proxy_calls_total')).toEqual([
      { method: 'http.other', code: 'NOT_FOUND', value: 2 },
      { method: 'http.send', code: 'OK', value: 2 },
    ]);
    expect(cluster.metric('gantry_proxy_connections')).toContainEqual({
      protocol: 'http',
      value: 2,
    });
  }));

describe('under overload', () => {
  test('each operation refuses a huge body before it is sent', () =>
    withProxiedCluster(ON, async (cluster) => {
      const huge = sendingWith({ 'content-length': String(30 * MIB) });
      expect(await outcomesOf(cluster, huge)).toEqual(['413 PAYLOAD_TOO_LARGE']);
    }));

  test('unfinished requests of all operations share one budget, and a modest client is served', () =>
    withProxiedCluster({ ...ON, proxyMemoryBytes: 256 * MIB }, async (cluster) => {
      const refusals: string[] = [];
      const body = Buffer.alloc(MIB);
      // The budget has 64 MiB.
      for (let count = 0; count < 80; count++) {
        const request = encodeRequest(NAMES[count % NAMES.length] as OperationName, { body });
        void (await cluster.connectHttp())
          .exchange(request.subarray(0, -1))
          .then(({ outcome, headers }) => refusals.push(`${outcome} ${headers['retry-after']}`));
      }
      await cluster.sleep(5000);
      expect(new Set(refusals)).toEqual(new Set(['429 TOO_MANY_REQUESTS 1']));
      expect(refusals.length).toBeGreaterThanOrEqual(16);
      expect((await (await cluster.connectHttp()).call('send', { body: 'a' })).outcome).toBe('200');
    }));

  test('sends share the limit of gRPC for messages that wait for brokers', () =>
    withProxiedCluster(
      { proxySettings: ['httpEnabled=true', 'grpcProducerThreadQueueCapacity=8'] },
      async (cluster) => {
        const messages = Array.from({ length: 9 }, () => ({ body: 'a' }));
        const response = await (await cluster.connectHttp()).call('sendBatch', {
          body: { messages },
        });
        expect([response.outcome, response.headers['retry-after']]).toEqual([
          '429 TOO_MANY_REQUESTS',
          '1',
        ]);
      },
    ));
});
