/** Intended differences from only one release of RocketMQ. */
import type { KnownDifference } from './difference.ts';
import {
  askBroker,
  createGroup,
  createLiteParent,
  createTopic,
  heartbeat,
  pull,
  sendBatch,
  sendMessage,
} from './fixed-steps.ts';
import { describeStep } from './steps.ts';
import { long } from './values.ts';

const older: readonly KnownDifference[] = [
  {
    reason: 'Java makes a group whose name leaves no room for that of its retry topic',
    place: /./,
    after: (steps) => steps.some((step) => describeStep(step).includes(long(249))),
    example: [sendMessage(), askBroker('PEEK_MESSAGE', { consumerGroup: long(249) })],
  },
  {
    reason: 'Says how many there are, as later releases do; earlier clients do not look',
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    place: /^fields\.total(?:Topic|Group)Num$/,
    example: [askBroker('GET_ALL_TOPIC_CONFIG')],
  },
  {
    reason: 'Java 5.3.3 names the topic in place of the groups that are connected',
    requests: ['QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\.groupList/,
    example: [createTopic(), heartbeat(), askBroker('QUERY_TOPIC_CONSUME_BY_WHO')],
  },
  {
    reason: 'Searches by tag and in pages, as later releases do',
    requests: ['QUERY_MESSAGE'],
    place: /./,
    after: (steps) => {
      const { indexType, lastKey } = steps.at(-1)?.fields ?? {};
      return indexType !== undefined || lastKey !== undefined;
    },
    example: [
      createTopic(),
      sendMessage(),
      askBroker('QUERY_MESSAGE', { key: 'red', indexType: 'T' }),
    ],
  },
  {
    reason: 'Applies the filter of a notification, as later releases do',
    requests: ['NOTIFICATION'],
    place: /^(?:code|fields\.hasMsg)$/,
    after: (steps) => steps.at(-1)?.fields['exp'] !== undefined,
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('NOTIFICATION', { expType: 'TAG', exp: 'green' }),
    ],
  },
  {
    reason: 'Reads the fields for lite topics, as later releases do',
    place: /./,
    after: (steps) =>
      steps.some(({ fields }) => 'liteTopic' in fields || 'isLiteConsumer' in fields),
    example: [createTopic(), createGroup(), sendMessage(), pull({ liteTopic: '~l1' })],
  },
  {
    reason: 'Knows the attributes and the types of messages that later releases have',
    java: /unsupported key: (?:lite|priority)\.|^value is not in set: /,
    gantry: 0,
    example: [createLiteParent()],
  },
  {
    reason: 'Where Java has set a group back, it goes on there in a later topic of the same name',
    requests: ['QUERY_CONSUMER_OFFSET'],
    after: (steps) =>
      ['INVOKE_BROKER_TO_RESET_OFFSET', 'DELETE_TOPIC_IN_BROKER'].every((name) =>
        steps.some(({ request }) => request === name),
      ),
    java: 0,
    gantry: 22,
    example: [
      createTopic(),
      createGroup(),
      askBroker('INVOKE_BROKER_TO_RESET_OFFSET'),
      askBroker('DELETE_TOPIC_IN_BROKER'),
      createTopic(),
      askBroker('QUERY_CONSUMER_OFFSET', { setZeroIfNotFound: 'false' }),
    ],
  },
  {
    reason: 'Java cannot store a message for a group whose dead-letter topic has a long name',
    requests: ['CONSUMER_SEND_MSG_BACK'],
    after: (steps) => (steps.at(-1)?.fields['group']?.length ?? 0) > 110,
    java: /^MESSAGE_ILLEGAL$/,
    gantry: 0,
    example: [
      createTopic(),
      sendMessage(),
      askBroker('CONSUMER_SEND_MSG_BACK', {
        group: long(127),
        delayLevel: '-1',
        originTopic: '~t1',
      }),
    ],
  },
];

const newer: readonly KnownDifference[] = [
  {
    reason:
      'Java fails over an odd version, start or size of a page; Gantry answers with what it has',
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    java: /^[\w.]+Exception/,
    example: [askBroker('GET_ALL_TOPIC_CONFIG', { topicSeq: '0', maxTopicNum: '-1' })],
  },
  {
    reason: 'A page has other entries: the tables have another order, and names of other sequences',
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    place: /^body/,
    after: (steps) =>
      Object.keys(steps.at(-1)?.fields ?? {}).some((key) => /^max(?:Topic|Group)Num$/.test(key)),
    example: [askBroker('GET_ALL_TOPIC_CONFIG', { topicSeq: '0', maxTopicNum: '1' })],
  },
  {
    reason:
      'Java refuses groups with more than 120 characters, which its earlier releases have made',
    after: (steps) => steps.some((step) => /~n{114}/.test(describeStep(step))),
    java: /group/i,
    example: [createGroup({ groupName: long(121) })],
  },
  {
    reason:
      'Java compares the stated topic with that of the message; our access rules use the latter',
    requests: ['VIEW_MESSAGE_BY_ID'],
    java: /^The topic does not match the message$/,
    example: [createTopic(), sendMessage(), askBroker('VIEW_MESSAGE_BY_ID', { topic: '~t2' })],
  },
  {
    reason: 'A search that cannot be understood is refused; Java searches for a key from the start',
    requests: ['QUERY_MESSAGE'],
    gantry: /^Cannot search: (?:indexType|lastKey) is /,
    example: [askBroker('QUERY_MESSAGE', { indexType: 'x' })],
  },
  {
    reason: 'A search that may be paged has the newest message first; Java pages only with RocksDB',
    requests: ['QUERY_MESSAGE'],
    place: /^body\[\d+\]\./,
    after: (steps) => steps.at(-1)?.fields['indexType'] !== undefined,
    example: [
      createTopic(),
      sendMessage(),
      sendMessage(),
      askBroker('QUERY_MESSAGE', { indexType: 'K' }),
    ],
  },
  {
    reason: 'Java still lists a group whose later heartbeat no longer names the topic',
    requests: ['QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\.groupList/,
    after: (steps) => steps.filter(({ request }) => request === 'HEART_BEAT').length > 1,
    example: [
      createTopic(),
      heartbeat(),
      heartbeat({ topic: '~t2' }),
      askBroker('QUERY_TOPIC_CONSUME_BY_WHO'),
    ],
  },
  {
    reason: 'The messages of a batch get the properties that a broker adds to a single one',
    place: /\.properties\.(?:MSG_REGION|TRACE_ON|CLUSTER)$/,
    after: (steps) => steps.some(({ request }) => request === 'SEND_BATCH_MESSAGE'),
    example: [createTopic(), createGroup(), sendBatch('one'), pull()],
  },
];

export const releaseDifferences: readonly KnownDifference[] = [
  ...older.map((row) => ({ ...row, release: '5.3.3' as const })),
  ...newer.map((row) => ({ ...row, release: '5.5.1' as const })),
];
