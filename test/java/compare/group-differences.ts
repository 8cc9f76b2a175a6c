/** Intended differences in groups, their offsets and their clients. */
import type { KnownDifference } from './difference.ts';
import {
  askBroker,
  createGroup,
  createTopic,
  heartbeat,
  pull,
  sendMessage,
} from './fixed-steps.ts';
import type { Step } from './steps.ts';

const ANY_PLACE = /./;

const someHeartbeatWith =
  (text: string) =>
  (steps: readonly Step[]): boolean =>
    steps.some(
      ({ request, body }) => request === 'HEART_BEAT' && JSON.stringify(body ?? '').includes(text),
    );

const OTHER_KIND = { consumeType: 'CONSUME_ACTIVELY', messageModel: 'CLUSTERING' };
const UNCHANGED = { heartbeatFingerprint: 7, withoutSub: true };

export const groupDifferences: readonly KnownDifference[] = [
  {
    reason: 'A heartbeat that says that nothing has changed does not change the kind of its group',
    requests: ['GET_CONSUMER_CONNECTION_LIST'],
    place: /^body\.(?:consumeType|messageModel|consumeFromWhere)$/,
    after: (steps) =>
      steps.some(({ body }) => JSON.stringify(body ?? '').includes('"withoutSub":true')),
    example: [
      createTopic(),
      heartbeat(),
      heartbeat({}, { consumerDataSet: [{ groupName: '~g1', ...OTHER_KIND }], ...UNCHANGED }),
      askBroker('GET_CONSUMER_CONNECTION_LIST'),
    ],
  },
  {
    reason: 'Java makes the group of a hand-back that it then cannot read',
    requests: ['UPDATE_CONSUMER_OFFSET'],
    after: (steps) => steps.some(({ request }) => request === 'CONSUMER_SEND_MSG_BACK'),
    java: 0,
    gantry: 26,
    example: [
      createTopic(),
      askBroker('CONSUMER_SEND_MSG_BACK', { offset: '-1', delayLevel: 'x' }),
      askBroker('UPDATE_CONSUMER_OFFSET'),
    ],
  },
  {
    reason: 'A client without an id cannot be told from others',
    requests: ['HEART_BEAT'],
    java: 0,
    gantry: /^The heartbeat has no clientID$/,
    example: [heartbeat({}, { clientID: '' })],
  },
  {
    reason: 'Java prints the address as its library does, with a slash before it',
    requests: ['GET_ALL_PRODUCER_INFO'],
    place: /\.remoteIP$/,
    example: [heartbeat(), askBroker('GET_ALL_PRODUCER_INFO')],
  },
  {
    reason: 'The topics of each group, which Java adds and nobody reads',
    requests: ['GET_ALL_CONSUMER_OFFSET'],
    place: /^body\.groupTopicMap/,
    example: [
      createTopic(),
      createGroup(),
      askBroker('UPDATE_CONSUMER_OFFSET'),
      askBroker('GET_ALL_CONSUMER_OFFSET'),
    ],
  },
  {
    reason: 'Java does not say here what a group has pulled',
    requests: ['GET_BROKER_CONSUME_STATS'],
    place: /\.pullOffset$/,
    java: 0,
    // By its name, this group comes before CID_RMQ_SYS_TRANS, which differs too.
    example: [
      createTopic(),
      createGroup({ groupName: 'A~g1' }),
      sendMessage(),
      askBroker('UPDATE_CONSUMER_OFFSET', { consumerGroup: 'A~g1' }),
      pull({ consumerGroup: 'A~g1' }),
      askBroker('GET_BROKER_CONSUME_STATS'),
    ],
  },
  {
    reason: 'Java keeps offsets below 0, and of queues that the topic does not have',
    requests: ['INVOKE_BROKER_TO_RESET_OFFSET', 'UPDATE_CONSUMER_OFFSET'],
    java: 0,
    gantry: /^(?:[qQ]ueueId|Offset) is .*, expected /,
    example: [
      createTopic(),
      createGroup(),
      askBroker('UPDATE_CONSUMER_OFFSET', { commitOffset: '-1' }),
    ],
  },
  {
    reason: 'Who leaves its subscriptions out must send them when they are not known',
    requests: ['HEART_BEAT'],
    place: /^fields\.IS_SUB_CHANGE$/,
    example: [heartbeat({}, { heartbeatFingerprint: 7, withoutSub: true })],
  },
  {
    reason: 'A group needs a name that its retry topic can have',
    gantry:
      /as a group name: |^No group in this broker. group: \s*$|group \[\s*\] does not exist|group not exist, \s*$/m,
    // 5.3.3 differs at the first step, 5.5.1 at the last one.
    example: [
      createGroup({ groupName: '~a b' }),
      createTopic(),
      askBroker('POP_LITE_MESSAGE', { consumerGroup: ' ' }),
    ],
  },
  {
    reason: 'What a subscription means follows from its expression, not from the codes beside it',
    place: /[.](?:classFilterMode|codeSet|tagsSet)/,
    example: [heartbeat({ subString: 'red' }), askBroker('GET_CONSUMER_CONNECTION_LIST')],
  },
  {
    reason: 'A retry policy of a kind that nobody knows is the ordinary one',
    place: /groupRetryPolicy\.type$/,
    example: [
      createGroup({ groupRetryPolicy: { type: 'x' } }),
      askBroker('GET_SUBSCRIPTIONGROUP_CONFIG'),
    ],
  },
  {
    reason: 'For Java a group comes into being when a client leaves it, or at a question about it',
    requests: [
      'GET_BROKER_CONSUME_STATS',
      'GET_ALL_SUBSCRIPTIONGROUP_CONFIG',
      'INVOKE_BROKER_TO_RESET_OFFSET',
      'UPDATE_CONSUMER_OFFSET',
    ],
    place: ANY_PLACE,
    after: (steps) =>
      steps.some(
        ({ fields, request }) =>
          'liteTopic' in fields ||
          /^(?:UNREGISTER_CLIENT|CONSUME_MESSAGE_DIRECTLY)$|_LITE_/.test(request),
      ),
    example: [
      askBroker('UNREGISTER_CLIENT', { consumerGroup: '~g1' }),
      askBroker('GET_ALL_SUBSCRIPTIONGROUP_CONFIG'),
    ],
  },
  {
    reason: 'Java says nothing about a client that is not there; Gantry says so',
    requests: ['INVOKE_BROKER_TO_GET_CONSUMER_STATUS'],
    java: 0,
    gantry: /not online$/,
    example: [
      heartbeat(),
      askBroker('INVOKE_BROKER_TO_GET_CONSUMER_STATUS', { clientAddr: '~c2' }),
    ],
  },
  {
    reason: 'A removal of a group attribute can be repeated',
    requests: ['UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST'],
    java: /attempt to delete a nonexistent key|only add attribute is supported/,
    gantry: 0,
    example: [createGroup(), createGroup({ attributes: { '-lite.bind.topic': '' } })],
  },
  {
    reason: 'A client that leaves out unknown subscriptions is a member once it has sent them',
    requests: ['INVOKE_BROKER_TO_GET_CONSUMER_STATUS'],
    place: /^body\.consumerTable/,
    after: someHeartbeatWith('"withoutSub":true'),
    example: [
      heartbeat(),
      heartbeat({}, { clientID: '~c2', heartbeatFingerprint: 7, withoutSub: true }),
      askBroker('INVOKE_BROKER_TO_GET_CONSUMER_STATUS'),
    ],
  },
  {
    reason: 'An expression without any tag is no subscription, whatever codes stand beside it',
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    after: someHeartbeatWith('"subString":"||"'),
    gantry: 24,
    example: [createTopic(), heartbeat({ subString: '||' }), askBroker('PULL_MESSAGE')],
  },
  {
    reason: 'Java fails for all topics once it has an offset whose key lacks a group',
    requests: ['QUERY_CORRECTION_OFFSET'],
    java: /^java.lang.ArrayIndexOutOfBoundsException/,
    gantry: 0,
    example: [
      createTopic(),
      createGroup(),
      askBroker('UPDATE_CONSUMER_OFFSET'),
      askBroker('CLONE_GROUP_OFFSET', { destGroup: '', topic: '~t1' }),
      askBroker('QUERY_CORRECTION_OFFSET', { filterGroups: '~nobody' }),
    ],
  },
];
