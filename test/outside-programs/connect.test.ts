/**
 * What RocketMQ Connect asks for, with the library of RocketMQ 4.9. Its workers find each other as
 * the members of a group, and keep connectors and positions in topics that they create.
 */
import { expect, test } from 'vitest';
import { responseCodes } from '../../protocol/mod.ts';
import type { ProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { withProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { topicOf } from '../simulation/life/group-client.ts';
import { BROKER_NAME, bodiesOf, RemotingProgram } from './remoting-program.ts';

const LIBRARY_4_9_5 = 403;
const TOPIC = 'connector-config-topic';
const WORKERS = 'DefaultConnectCluster';

function withWorker(body: (worker: RemotingProgram, cluster: ProxiedCluster) => Promise<void>) {
  const brokerSettings = ['autoCreateTopicEnable=false', 'autoCreateSubscriptionGroup=false'];
  return withProxiedCluster({ brokerSettings }, (cluster) =>
    body(new RemotingProgram(cluster, LIBRARY_4_9_5), cluster),
  );
}

function createGroup(worker: RemotingProgram, groupName: string) {
  const group = { groupName, consumeEnable: true, retryMaxTimes: 16, retryQueueNums: 1 };
  return worker.require('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, JSON.stringify(group));
}

test('a worker finds the masters, and creates the topic that has no route', () =>
  withWorker(async (worker, cluster) => {
    const route = () => worker.askNameServer('GET_ROUTEINFO_BY_TOPIC', { topic: TOPIC });
    expect((await route()).code).toBe(responseCodes.TOPIC_NOT_EXIST);
    const { body } = await worker.askNameServer('GET_BROKER_CLUSTER_INFO');
    expect(body.toString()).toContain(`"DefaultCluster":["${BROKER_NAME}"]`);
    await worker.require('UPDATE_AND_CREATE_TOPIC', topicOf(TOPIC));
    await cluster.sleep(100);
    expect((await route()).code).toBe(responseCodes.SUCCESS);
  }));

test('a worker that asks for no page gets all groups, and so knows which it must create', () =>
  withWorker(async (worker) => {
    const groups = async () => {
      const { body } = await worker.require('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', {});
      return Object.keys(JSON.parse(body.toString()).subscriptionGroupTable);
    };
    const before = await groups();
    await createGroup(worker, WORKERS);
    expect((await groups()).toSorted()).toEqual([...before, WORKERS].toSorted());
  }));

test('a worker is a member of its group although it subscribes to nothing', () =>
  withWorker(async (worker) => {
    await createGroup(worker, WORKERS);
    const clientID = '10.0.0.2@names:9876-769d73bd@STREAM';
    const member = {
      groupName: WORKERS,
      consumeType: 'CONSUME_ACTIVELY',
      messageModel: 'CLUSTERING',
      subscriptionDataSet: [],
    };
    const beat = JSON.stringify({ clientID, consumerDataSet: [member] });
    await worker.require('HEART_BEAT', { ReqT: 0 }, beat);
    const members = () => worker.ask('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup: WORKERS });
    expect(JSON.parse((await members()).body.toString())).toEqual({ consumerIdList: [clientID] });
    await worker.require('UNREGISTER_CLIENT', { clientID, consumerGroup: WORKERS });
    expect((await members()).code).toBe(responseCodes.SYSTEM_ERROR);
  }));

test('a new worker reads a topic of settings up to the end that the statistics name', () =>
  withWorker(async (worker) => {
    const reader = { consumerGroup: 'ConfigManage-w1', topic: 'orders' };
    await createGroup(worker, reader.consumerGroup);
    for (const body of ['connector', 'task']) await worker.send('orders', body, { KEYS: 'Y29u==' });
    const statistics = await worker.require('GET_TOPIC_STATS_INFO', { topic: 'orders' });
    expect(statistics.body.toString()).toMatch(
      /"queueId":0,"topic":"orders"\}:\{[^}]*"maxOffset":2/,
    );
    expect(await worker.offset('QUERY_CONSUMER_OFFSET', reader)).toBe(0);
    // This library marks a lite pull only by a flag.
    const pulled = await worker.pull({ ...reader, sysFlag: 22, maxMsgNums: 10 });
    expect(bodiesOf(pulled)).toEqual(['connector', 'task']);
  }));
