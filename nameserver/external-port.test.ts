import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { clusterInfo, registration, topicList, topicRouteData } from '../protocol/bodies/mod.ts';
import { nameServerRequests as N, responseCodes } from '../protocol/mod.ts';
import { loadConfig, parseProperties } from '../runtime/config/mod.ts';
import { simulated } from '../test/simulation/mod.ts';
import { nameServerSchema } from './config.ts';
import { startNameServer } from './main.ts';

const [INTERNAL, EXTERNAL] = ['127.0.0.1:9876', '127.0.0.1:9877'];

function configOf(...assignments: string[]) {
  const host = { name: 'n', address: '10.0.0.1', homeFolder: '/home', environment: {} };
  return loadConfig(nameServerSchema, { assignments, host }).config;
}

/** Group `a` has a master, a slave and an external address; group `b` has only a master. */
function withBrokers(body: (client: RemotingClient) => Promise<void>): Promise<void> {
  return simulated(1, async (runtime) => {
    const config = configOf('externalListenPort=9877', 'externalBrokerAddresses=a=mq.example:1');
    await using _server = await startNameServer(runtime, config);
    await using client = new RemotingClient(runtime);
    await register(client, 'b', 0, ['both', 'only-b']);
    await register(client, 'a', 0, ['both', 'only-a']);
    await register(client, 'a', 1, ['both', 'only-a']);
    await body(client);
  });
}

function identity(brokerName: string, brokerId: number) {
  return {
    brokerName,
    brokerId,
    brokerAddr: `${brokerName}${brokerId}.inner:10911`,
    clusterName: `of-${brokerName}`,
  };
}

function register(client: RemotingClient, name: string, id: number, topics: readonly string[]) {
  const queues = { perm: 6, readQueueNums: 4, writeQueueNums: 4, topicSysFlag: 0, order: false };
  const rest = { attributes: new Map<string, string>(), topicFilterType: 'SINGLE_TAG' } as const;
  const body = registration.encode({
    filterServerList: ['filter.inner:1'],
    topicConfigSerializeWrapper: {
      ...registration.fallback().topicConfigSerializeWrapper,
      topicConfigTable: new Map(
        topics.map((topicName) => [topicName, { topicName, ...queues, ...rest }]),
      ),
    },
  });
  const header = { ...identity(name, id), haServerAddr: 'ha.inner:1' };
  return client.request(INTERNAL, N.REGISTER_BROKER, { header, body });
}

async function routeOf(client: RemotingClient, at: string, topic = 'both') {
  const { body } = await client.request(at, N.GET_ROUTEINFO_BY_TOPIC, { header: { topic } });
  const { brokerDatas, queueDatas } = topicRouteData.decode(body);
  expect(queueDatas.map((one) => one.brokerName)).toEqual(brokerDatas.map((one) => one.brokerName));
  return brokerDatas.flatMap(({ brokerName, brokerAddrs }) =>
    [...brokerAddrs].map(([id, address]) => `${brokerName} ${id} ${address}`),
  );
}

test('outside clients see only groups with an external address, and inside clients all brokers', () =>
  withBrokers(async (client) => {
    expect(await routeOf(client, EXTERNAL)).toEqual(['a 0 mq.example:1']);
    expect(await routeOf(client, INTERNAL)).toEqual([
      'b 0 b0.inner:10911',
      'a 0 a0.inner:10911',
      'a 1 a1.inner:10911',
    ]);
    await expect(routeOf(client, EXTERNAL, 'only-b')).rejects.toThrow('has an external address');
    const cluster = await client.request(EXTERNAL, N.GET_BROKER_CLUSTER_INFO, { header: {} });
    expect([...clusterInfo.decode(cluster.body).clusterAddrTable]).toEqual([['of-a', ['a']]]);
    const system = await client.request(EXTERNAL, N.GET_SYSTEM_TOPIC_LIST_FROM_NS, { header: {} });
    expect(topicList.decode(system.body).brokerAddr).toBe('mq.example:1');
  }));

test('a group without a master has none for outside clients either', () =>
  withBrokers(async (client) => {
    await client.request(INTERNAL, N.UNREGISTER_BROKER, { header: identity('a', 0) });
    expect(await routeOf(client, EXTERNAL)).toEqual(['a 1 mq.example:1']);
  }));

test('the external port serves only routes and lists, and no answer has an internal address', () =>
  withBrokers(async (client) => {
    const served: string[] = [];
    const names = { topic: 'both', cluster: 'of-a', clusterName: 'of-a', brokerName: 'a' };
    for (const [name, { code }] of Object.entries(N)) {
      for (const zone of [{}, { __ZONE_MODE: 'true', __ZONE_NAME: 'z' }]) {
        const answer = await client.call(EXTERNAL, { code, fields: { ...names, ...zone } });
        expect(`${JSON.stringify(answer.fields)} ${answer.body.toString()}`).not.toContain('inner');
        if (answer.code !== responseCodes.REQUEST_CODE_NOT_SUPPORTED) served.push(name);
      }
    }
    expect(served).toContain('GET_ROUTEINFO_BY_TOPIC');
    expect(served.filter((name) => !/^GET_.*(?:TOPIC|CLUSTER_INFO)/.test(name))).toEqual([]);
  }));

test('the addresses change without a restart, and read back as they were written', () =>
  withBrokers(async (client) => {
    const value = 'b=[2001:db8::1]:2;c=192.0.2.1:3';
    const body = Buffer.from(`externalBrokerAddresses=${value}`);
    await client.request(INTERNAL, N.UPDATE_NAMESRV_CONFIG, { header: {}, body });
    expect(await routeOf(client, EXTERNAL)).toEqual(['b 0 [2001:db8::1]:2']);
    const shown = await client.request(INTERNAL, N.GET_NAMESRV_CONFIG, { header: {} });
    expect(parseProperties(shown.body.toString()).entries).toContainEqual(
      expect.objectContaining({ key: 'externalBrokerAddresses', value }),
    );
  }));

test.each([
  ['externalBrokerAddresses=mq.example:1', '"mq.example:1" is not of that form'],
  ['externalBrokerAddresses=a=mq.example', 'brokerName=host:port'],
  ['externalBrokerAddresses=a=mq.example:0', 'is not of that form'],
  ['externalBrokerAddresses=a=x:1;a=y:1', '"a" is there twice'],
  ['externalListenPort=9876', 'expected another port than listenPort'],
])('%s is refused', (setting, message) => {
  expect(() => configOf(setting)).toThrow(message);
});

test('a name server whose external port is taken leaves its other port free', () =>
  simulated(1, async (runtime) => {
    await using _other = await startNameServer(runtime, configOf('listenPort=9877'));
    await expect(startNameServer(runtime, configOf('externalListenPort=9877'))).rejects.toThrow(
      '9877',
    );
    await using _second = await startNameServer(runtime, configOf());
  }));
