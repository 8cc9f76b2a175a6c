/** Many consumers behind one address, and broker groups that fail while they wait. */
import { expect, test } from 'vitest';
import type { ApiClient } from '../../test/simulation/clients/api-client.ts';
import { GROUP, withProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';

const ON = { proxySettings: ['httpEnabled=true'] };

/** The bodies; none if the client has hung up. */
async function receive(api: ApiClient, query: object = {}): Promise<string[]> {
  const response = await api.call('receive', { query: { invisibleMs: 600_000, ...query } });
  if (response.status === 0) return [];
  expect(response.outcome).toBe('200');
  return response.json<{ messages: { body: string }[] }>().messages.map(({ body }) => body);
}

test('consumers that hang up before the end of their wait do not use up the places at a broker', () =>
  withProxiedCluster({ ...ON, brokerSettings: ['popPollingSize=24'] }, async (cluster) => {
    const seen: string[] = [];
    let isRunning = true;
    const consume = async (startMs: number): Promise<void> => {
      await cluster.sleep(startMs);
      while (isRunning) {
        const api = await cluster.connectHttp();
        const timer = cluster.runtime.clock.after(3300, () => api.close());
        seen.push(...(await receive(api)));
        timer.cancel();
        api.close();
      }
    };
    const consumers = Array.from({ length: 8 }, (_, index) => consume(index * 400));
    for (const body of ['a', 'b']) {
      await cluster.sleep(10_000);
      await (await cluster.connectHttp(1)).call('send', { body });
      await cluster.sleep(2000);
      expect(seen.splice(0)).toEqual([body]);
    }
    isRunning = false;
    await Promise.all(consumers);
  }));

test('the names of consumers take no memory that other clients need', () =>
  withProxiedCluster({ ...ON, proxyMemoryBytes: 4 * 1024 * 1024 }, async (cluster) => {
    const api = await cluster.connectHttp();
    // The proxy has room for 63 clients.
    for (let count = 0; count < 80; count++) {
      expect(await receive(api, { consumer: `job-${count}`, waitMs: 0 })).toEqual([]);
    }
  }));

test('a waiting receive asks a broker group again after it has failed', () =>
  withProxiedCluster({ ...ON, brokers: 2 }, async (cluster) => {
    const [first, second] = cluster.brokers;
    const api = await cluster.connectHttp();
    await receive(api, { waitMs: 0 });
    first?.kill();
    const waiting = receive(api);
    await cluster.sleep(3000);
    first?.restart();
    await cluster.sleep(3000);
    second?.kill();
    await cluster.sleep(3000);
    expect((await (await cluster.connectHttp(1)).call('send', { body: 'a' })).outcome).toBe('200');
    expect(await waiting).toEqual(['a']);
  }));

test('a frozen broker group holds up one receive, and is asked again later', () =>
  withProxiedCluster({ ...ON, brokers: 2 }, async (cluster) => {
    const api = await cluster.connectHttp();
    await receive(api, { waitMs: 0 });
    const messages = Array.from({ length: 64 }, () => ({ body: 'a' }));
    await api.call('sendBatch', { body: { messages } });
    cluster.brokers[0]?.pause(20_000);
    const startMs = cluster.simulation.nowMs;
    const seen: string[] = [];
    for (let count = 0; count < 16; count++) seen.push(...(await receive(api, { waitMs: 0 })));
    expect([seen.length, cluster.simulation.nowMs - startMs < 10_000]).toEqual([16, true]);
    await cluster.sleep(40_000);
    for (let count = 0; count < 8; count++) {
      seen.push(...(await receive(api, { max: 32, waitMs: 0 })));
    }
    // The frozen broker may have served the pop that had timed out.
    expect(seen.length).toBeGreaterThanOrEqual(63);
  }));

test.each([1, 2])('a stopping proxy gives an empty list to all that wait at %i groups', (brokers) =>
  withProxiedCluster({ ...ON, brokers }, async (cluster) => {
    const waiting: Promise<string[]>[] = [];
    while (waiting.length < 120) {
      waiting.push(receive(await cluster.connectHttp()));
      await cluster.sleep(7);
    }
    await cluster.proxy.close();
    expect((await Promise.all(waiting)).flat()).toEqual([]);
  }),
);

test('the name of each receive decides whether it belongs to a canary', () =>
  withProxiedCluster({ ...ON, brokers: 2 }, async (cluster) => {
    const attributes = { 'canary.messages': "version = 'v2'", 'canary.consumers': 'canary' };
    await cluster.admin.putGroup({ group: GROUP.name, attributes });
    const connect = () => cluster.connectHttp();
    const [api, stable, canary] = await Promise.all([connect(), connect(), connect()]);
    const send = (body: string) =>
      api.call('send', { query: { properties: { version: body } }, body });
    for (const order of [
      ['v1', 'v2'],
      ['v2', 'v1'],
    ]) {
      const waiting = [receive(stable), receive(canary, { consumer: 'canary-1' })];
      for (const body of order) await cluster.sleep(1500).then(() => send(body));
      expect(await Promise.all(waiting)).toEqual([['v1'], ['v2']]);
    }
    await send('v2');
    expect([await receive(stable), await receive(stable)]).toEqual([[], ['v2']]);
  }));
