/** Intended differences between the name servers. */
import type { KnownDifference } from './difference.ts';
import { askNameServer, registerBroker } from './fixed-steps.ts';
import {
  areSeveral,
  someLeftElsewhere,
  someOfNobody,
  someRefused,
  someRenamed,
} from './registrations.ts';

const ANY_PLACE = /./;

/** Requests whose answers depend on earlier registrations. */
const aboutRoutes: readonly string[] = [
  'GET_BROKER_CLUSTER_INFO',
  'GET_BROKER_MEMBER_GROUP',
  'REGISTER_BROKER',
  'GET_SYSTEM_TOPIC_LIST_FROM_NS',
  'GET_TOPICS_BY_CLUSTER',
  'GET_ROUTEINFO_BY_TOPIC',
  'GET_ALL_TOPIC_LIST_FROM_NAMESERVER',
  'GET_UNIT_TOPIC_LIST',
  'GET_HAS_UNIT_SUB_TOPIC_LIST',
  'GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST',
  'ADD_WRITE_PERM_OF_BROKER',
  'WIPE_WRITE_PERM_OF_BROKER',
];

const second = { brokerName: '~b2', brokerAddr: '~a2' };
const inUnit = (topicName: string) => ({ topicName, topicSysFlag: 1 });
const queuesOf = (brokerName: string) => ({
  brokerName,
  readQueueNums: 2,
  writeQueueNums: 2,
  perm: 6,
});

export const routeDifferences: readonly KnownDifference[] = [
  {
    reason: 'Nothing is kept under an empty name, which binary headers take for none',
    requests: ['PUT_KV_CONFIG', 'GET_KV_CONFIG', 'DELETE_KV_CONFIG', 'REGISTER_BROKER'],
    gantry: /^namespace or key is null$|must not be empty$/,
    example: [askNameServer('PUT_KV_CONFIG', { key: '' })],
  },
  {
    reason: 'A namespace whose last key was deleted is no more',
    requests: ['GET_KVLIST_BY_NAMESPACE'],
    java: 0,
    gantry: 22,
    example: [
      askNameServer('PUT_KV_CONFIG'),
      askNameServer('DELETE_KV_CONFIG'),
      askNameServer('GET_KVLIST_BY_NAMESPACE'),
    ],
  },
  {
    reason: 'Only Gantry asks for the neighbours of a broker group, and gets only those',
    requests: ['GET_BROKER_CLUSTER_INFO'],
    place: /^body\./,
    after: (steps) => steps.at(-1)?.fields['neighboursOf'] !== undefined,
    example: [registerBroker(), askNameServer('GET_BROKER_CLUSTER_INFO', { neighboursOf: '~b2' })],
  },
  {
    reason: 'Any broker that the name server knows will do',
    requests: ['GET_SYSTEM_TOPIC_LIST_FROM_NS'],
    place: /^body\.brokerAddr$/,
    // Gantry names the slave, which came first. Java prefers the master.
    example: [
      registerBroker({ brokerId: '1', brokerAddr: '~a2' }),
      registerBroker(),
      askNameServer('GET_SYSTEM_TOPIC_LIST_FROM_NS'),
    ],
  },
  {
    reason: 'Of a topic whose brokers disagree Java takes any one, Gantry the first',
    requests: [
      'GET_UNIT_TOPIC_LIST',
      'GET_HAS_UNIT_SUB_TOPIC_LIST',
      'GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST',
    ],
    place: ANY_PLACE,
    after: areSeveral,
    // Each topic has another first broker. Java takes the same broker for both topics.
    example: [
      registerBroker({}, [inUnit('~t1'), { topicName: '~t3' }]),
      registerBroker(second, [{ topicName: '~t1' }, inUnit('~t2')]),
      registerBroker({}, [inUnit('~t1'), { topicName: '~t2' }]),
      askNameServer('GET_UNIT_TOPIC_LIST'),
    ],
  },
  {
    reason: 'Java keeps the name of a broker whose registration it refused',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someRefused,
    example: [registerBroker({}, [{ topicName: '~t1' }]), askNameServer('GET_BROKER_CLUSTER_INFO')],
  },
  {
    reason: 'Java keeps the former name of a broker that has taken another one',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someRenamed,
    example: [
      registerBroker(),
      registerBroker({ brokerName: '~b2' }),
      askNameServer('GET_BROKER_CLUSTER_INFO'),
    ],
  },
  {
    reason: 'Java looks for the name of a broker that leaves only in the cluster that it states',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someLeftElsewhere,
    example: [
      registerBroker(),
      askNameServer('UNREGISTER_BROKER', { clusterName: '~k2' }),
      askNameServer('GET_BROKER_CLUSTER_INFO'),
    ],
  },
  {
    reason: 'Java takes the queues of a known topic until one of them is of an unknown broker',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someOfNobody,
    example: [
      registerBroker(),
      askNameServer(
        'REGISTER_TOPIC_IN_NAMESRV',
        {},
        { queueDatas: [queuesOf('~b1'), queuesOf('~b2')] },
      ),
      askNameServer('GET_ROUTEINFO_BY_TOPIC'),
    ],
  },
];
