/** Intended differences between the name servers. */
import type { KnownDifference } from './difference.ts';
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

export const routeDifferences: readonly KnownDifference[] = [
  {
    reason: 'Nothing is kept under an empty name, which binary headers take for none',
    requests: ['PUT_KV_CONFIG', 'GET_KV_CONFIG', 'DELETE_KV_CONFIG', 'REGISTER_BROKER'],
    gantry: /^namespace or key is null$|must not be empty$/,
  },
  {
    reason: 'A namespace whose last key was deleted is no more',
    isRare: true,
    requests: ['GET_KVLIST_BY_NAMESPACE'],
    java: 0,
    gantry: 22,
  },
  {
    reason: 'Any broker that the name server knows will do',
    requests: ['GET_SYSTEM_TOPIC_LIST_FROM_NS'],
    place: /^body\.brokerAddr$/,
  },
  {
    reason: 'Of a topic whose brokers disagree Java takes any one, Gantry the first',
    isRare: true,
    requests: [
      'GET_UNIT_TOPIC_LIST',
      'GET_HAS_UNIT_SUB_TOPIC_LIST',
      'GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST',
    ],
    place: ANY_PLACE,
    after: areSeveral,
  },
  {
    reason: 'Java keeps the name of a broker whose registration it refused',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someRefused,
  },
  {
    reason: 'Java keeps the former name of a broker that has taken another one',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someRenamed,
  },
  {
    reason: 'Java looks for the name of a broker that leaves only in the cluster that it states',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someLeftElsewhere,
  },
  {
    reason: 'Java takes the queues of a known topic until one of them is of an unknown broker',
    requests: aboutRoutes,
    place: ANY_PLACE,
    after: someOfNobody,
  },
];
