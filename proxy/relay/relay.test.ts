import { expect, test } from 'vitest';
import { consumerIdList, heartbeatData, topicRouteData } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  encodeCommand,
  nameServerRequests,
  responseCodes,
} from '../../protocol/mod.ts';
import {
  GROUP,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';

const PROXY = 'proxy0:8080';
const { SEND_MESSAGE_V2, HEART_BEAT, GET_CONSUMER_LIST_BY_GROUP } = brokerRequests;

function sendRequest(more: Record<string, string> = {}) {
  const fields = {
    a: 'p',
    b: TOPIC.name,
    c: 'TBW102',
    d: '4',
    e: '0',
    f: '0',
    g: '1',
    h: '0',
    ...more,
  };
  return { code: SEND_MESSAGE_V2.code, fields, body: Buffer.from('x') };
}

test('a group on two proxies gets every message once', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster) => {
    const bodies: string[][] = [[], []];
    for (const [index, own] of bodies.entries()) {
      await cluster.consumer({
        nameServers: `proxy${index}:8080`,
        group: GROUP.name,
        subscriptions: { [TOPIC.name]: '*' },
        onMessage: ({ body }) => void own.push(body.toString()),
      });
    }
    await cluster.sleep(3000);
    const producer = cluster.producer(PROXY);
    const sent = Array.from({ length: 32 }, (_, index) => `m${index}`).sort();
    for (const body of sent) await producer.send({ topic: TOPIC.name, body });
    await cluster.sleep(3000);
    expect(bodies.flat().sort()).toEqual(sent);
    expect(bodies.map(({ length }) => length)).toEqual([16, 16]);
  }));

test('a route names the advertised address for every broker', () =>
  withProxiedCluster(
    {
      brokers: 2,
      proxySettings: ['remotingAccessAddr=mq.example.com', 'remotingAccessPort=30080'],
    },
    async ({ remoting }) => {
      const { body } = await remoting.request(PROXY, nameServerRequests.GET_ROUTEINFO_BY_TOPIC, {
        header: { topic: TOPIC.name },
      });
      const addresses = topicRouteData
        .decode(body)
        .brokerDatas.map(({ brokerAddrs }) => brokerAddrs.get(0));
      expect(addresses).toEqual(['mq.example.com:30080', 'mq.example.com:30080']);
    },
  ));

test.each([
  [1, responseCodes.SUCCESS],
  [2, responseCodes.VERSION_NOT_SUPPORTED],
])('with %d brokers a request that names none gets code %d', (brokers, code) =>
  withProxiedCluster({ brokers }, async ({ remoting }) => {
    expect(await remoting.call(PROXY, sendRequest())).toMatchObject({ code });
  }),
);

test('administration, wrong types, unknown brokers and broken bodies are refused', () =>
  withProxiedCluster({}, async (cluster) => {
    await cluster.putTopic(TOPIC.name, 'NORMAL');
    const requests = [
      { code: brokerRequests.UPDATE_BROKER_CONFIG.code },
      sendRequest({ i: 'DELAY\u00013\u0002' }),
      sendRequest({ n: 'unknown' }),
      { code: HEART_BEAT.code, body: Buffer.from('{') },
    ];
    const answers = await Promise.all(
      requests.map((request) => cluster.remoting.call(PROXY, request)),
    );
    const { REQUEST_CODE_NOT_SUPPORTED, MESSAGE_ILLEGAL, SERVICE_NOT_AVAILABLE, SYSTEM_ERROR } =
      responseCodes;
    expect(answers.map(({ code }) => code)).toEqual([
      REQUEST_CODE_NOT_SUPPORTED,
      MESSAGE_ILLEGAL,
      SERVICE_NOT_AVAILABLE,
      SYSTEM_ERROR,
    ]);
  }));

test('a restarted broker knows a client before its next heartbeat', () =>
  withProxiedCluster({}, async (cluster) => {
    const consumerDataSet = [{ groupName: GROUP.name, subscriptionDataSet: [], unitMode: false }];
    const heartbeat = heartbeatData.encode({
      ...heartbeatData.fallback(),
      clientID: 'one',
      consumerDataSet,
    });
    await cluster.remoting.request(PROXY, HEART_BEAT, { header: {}, body: heartbeat });
    cluster.brokers[0]?.kill();
    cluster.brokers[0]?.restart();
    await cluster.sleep(1000);
    const { body } = await cluster.remoting.request(PROXY, GET_CONSUMER_LIST_BY_GROUP, {
      header: { consumerGroup: GROUP.name },
    });
    expect(consumerIdList.decode(body).consumerIdList).toEqual(['one']);
    expect(cluster.metric('gantry_proxy_clients')).toMatchObject([
      { protocol: 'remoting', version: '5.3.3' },
    ]);
  }));

test('a header that would grow beyond its format is refused', () =>
  withProxiedCluster({}, async (cluster) => {
    const { fields, ...request } = sendRequest({ ['x'.repeat(11_000)]: '' });
    const frame = encodeCommand({
      ...request,
      fields,
      language: 0,
      version: 1,
      opaque: 9,
      flag: 0,
      serialization: 'ROCKETMQ',
    });
    const start = frame.indexOf('xxx');
    (await cluster.remoting.connect(PROXY)).lend([frame.fill(0xff, start, start + 11_000)]);
    await cluster.sleep(500);
    expect(cluster.metric('gantry_proxy_calls_total')).toMatchObject([{ code: 'SYSTEM_ERROR' }]);
  }));

test('a stopping proxy finishes open requests, and sends new ones away', () =>
  withProxiedCluster({}, async (cluster) => {
    await cluster.remoting.call(PROXY, sendRequest());
    cluster.brokers[0]?.pause(2500);
    const slow = cluster.remoting.call(PROXY, sendRequest());
    await cluster.sleep(100);
    void cluster.proxy.close();
    expect((await cluster.remoting.call(PROXY, sendRequest())).code).toBe(responseCodes.GO_AWAY);
    expect((await slow).code).toBe(responseCodes.SUCCESS);
  }));
