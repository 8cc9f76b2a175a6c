/** Intended differences from only one release of RocketMQ. */
import type { KnownDifference } from './difference.ts';
import { describeStep } from './steps.ts';

const older: readonly KnownDifference[] = [
  {
    reason: 'Says how many there are, as later releases do; earlier clients do not look',
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    place: /^fields\.total(?:Topic|Group)Num$/,
  },
  {
    reason: 'Answers with a page if it is asked for one, as later releases do',
    isRare: true,
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    place: /^body/,
    after: (steps) => {
      const fields = steps.at(-1)?.fields;
      return Number(fields?.['maxTopicNum'] ?? fields?.['maxGroupNum']) > 0;
    },
  },
  {
    reason: 'Java 5.3.3 names the topic in place of the groups that are connected',
    requests: ['QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\.groupList/,
  },
  {
    reason: 'Searches by tag and in pages, as later releases do',
    isRare: true,
    requests: ['QUERY_MESSAGE'],
    place: /./,
    after: (steps) => {
      const { indexType, lastKey } = steps.at(-1)?.fields ?? {};
      return indexType !== undefined || lastKey !== undefined;
    },
  },
  {
    reason: 'Reads the fields for lite topics, as later releases do',
    place: /./,
    after: (steps) =>
      steps.some(({ fields }) => 'liteTopic' in fields || 'isLiteConsumer' in fields),
  },
  {
    reason: 'Knows the attributes and the types of messages that later releases have',
    java: /unsupported key: (?:lite|priority)\.|^value is not in set: /,
    gantry: 0,
  },
];

const newer: readonly KnownDifference[] = [
  {
    reason:
      'Java fails over an odd version, start or size of a page; Gantry answers with what it has',
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    java: /^[\w.]+Exception/,
  },
  {
    reason: 'A page has other entries: the tables have another order, and names of other sequences',
    isRare: true,
    requests: ['GET_ALL_TOPIC_CONFIG', 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG'],
    place: /^body/,
    after: (steps) =>
      Object.keys(steps.at(-1)?.fields ?? {}).some((key) => /^max(?:Topic|Group)Num$/.test(key)),
  },
  {
    reason:
      'Java refuses groups with more than 120 characters, which its earlier releases have made',
    after: (steps) => steps.some((step) => /~n{114}/.test(describeStep(step))),
    java: /group/i,
  },
  {
    reason:
      'Java compares the stated topic with that of the message; our access rules use the latter',
    requests: ['VIEW_MESSAGE_BY_ID'],
    java: /^The topic does not match the message$/,
  },
  {
    reason: 'A search that cannot be understood is refused; Java searches for a key from the start',
    requests: ['QUERY_MESSAGE'],
    gantry: /^Cannot search: (?:indexType|lastKey) is /,
  },
  {
    reason: 'A search that may be paged has the newest message first; Java pages only with RocksDB',
    isRare: true,
    requests: ['QUERY_MESSAGE'],
    place: /^body\[\d+\]\./,
    after: (steps) => steps.at(-1)?.fields['indexType'] !== undefined,
  },
  {
    reason: 'Java still lists a group whose later heartbeat no longer names the topic',
    isRare: true,
    requests: ['QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\.groupList/,
    after: (steps) => steps.filter(({ request }) => request === 'HEART_BEAT').length > 1,
  },
  {
    reason: 'The messages of a batch get the properties that a broker adds to a single one',
    isRare: true,
    place: /\.properties\.(?:MSG_REGION|TRACE_ON|CLUSTER)$/,
    after: (steps) => steps.some(({ request }) => request === 'SEND_BATCH_MESSAGE'),
  },
];

export const releaseDifferences: readonly KnownDifference[] = [
  ...older.map((row) => ({ ...row, release: '5.3.3' as const })),
  ...newer.map((row) => ({ ...row, release: '5.5.1' as const })),
];
