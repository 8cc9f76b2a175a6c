/** Intended differences in light queues and lite topics. */
import type { KnownDifference } from './difference.ts';
import {
  askBroker,
  bindGroup,
  createGroup,
  createLiteParent,
  createTopic,
  property,
  sendMessage,
  subscribeLite,
  toLiteTopic,
} from './fixed-steps.ts';
import type { Step } from './steps.ts';

const LIGHT = { topic: '%LMQ%~q1' };
const isLight = ({ topic = '' }: Step['fields']): boolean => topic.startsWith('%LMQ%');
const questions = ['GET_LITE_CLIENT_INFO', 'GET_LITE_GROUP_INFO', 'TRIGGER_LITE_DISPATCH'];

/** The sequences bind only `~g1` to `~t1`. */
const subscribesElsewhere = ({ request, body }: Step): boolean =>
  request === 'LITE_SUBSCRIPTION_CTL' &&
  /"group":"(?!~g1")|"topic":"(?!~t1")/.test(JSON.stringify(body ?? ''));

const lite: readonly KnownDifference[] = [
  {
    reason: 'A lite consumer that cannot pop is told so when it waits, not only when it pops',
    requests: ['NOTIFICATION'],
    gantry: /^Cannot pop lite topics: /,
    example: [
      createTopic(),
      createGroup(),
      askBroker('NOTIFICATION', { isLiteConsumer: 'true', clientId: '~c1' }),
    ],
  },
  {
    reason: 'A group that is not bound has popped from the parent, also if it names the lite topic',
    requests: ['ACK_MESSAGE', 'CHANGE_MESSAGE_INVISIBLETIME'],
    place: /./,
    after: (steps) => Boolean(steps.at(-1)?.fields['liteTopic']),
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('ACK_MESSAGE', { liteTopic: '~l1' }),
    ],
  },
  {
    reason: 'A question about a group does not create it',
    requests: questions,
    java: 29,
    gantry: 26,
    example: [askBroker('GET_LITE_GROUP_INFO')],
  },
  {
    reason: 'The limit of light queues is the one in force; Java shows one that it does not apply',
    requests: ['GET_BROKER_LITE_INFO'],
    place: /^body\.maxLmqNum$/,
    example: [askBroker('GET_BROKER_LITE_INFO')],
  },
  {
    reason: 'A list may be asked for with a length of 0; Java fails over that',
    requests: questions,
    java: /\[maxCount\] field invalid|^java.lang.IllegalArgumentException/,
    gantry: 0,
    example: [
      createLiteParent(),
      bindGroup(),
      askBroker('GET_LITE_CLIENT_INFO', { maxCount: '0' }),
    ],
  },
  {
    reason:
      'The last access of a client is its last pop; Java also counts the first message for it',
    requests: ['GET_LITE_CLIENT_INFO'],
    place: /^body\.last(?:Access|Consume)Time$/,
    example: [
      createLiteParent(),
      bindGroup(),
      subscribeLite(),
      sendMessage(toLiteTopic('~l1')),
      askBroker('GET_LITE_CLIENT_INFO'),
    ],
  },
  {
    reason: 'What a subscriber has not read is lag, also before the group has an offset there',
    requests: ['GET_LITE_GROUP_INFO'],
    place: /^body\.(?:lag\w+TopK|totalLagCount|liteTopicOffsetWrapper)/,
    example: [
      createLiteParent(),
      bindGroup(),
      subscribeLite(),
      sendMessage(toLiteTopic('~l1')),
      askBroker('GET_LITE_GROUP_INFO'),
    ],
  },
  {
    reason: 'A name that no message can have is refused in a subscription too',
    requests: ['LITE_SUBSCRIPTION_CTL'],
    gantry: /^Cannot subscribe to "/,
    example: [createLiteParent(), bindGroup(), subscribeLite({ liteTopicSet: ['~l 1'] })],
  },
  {
    reason: 'A lite pop is refused if it could take no message',
    requests: ['POP_LITE_MESSAGE'],
    gantry: /^maxMsgNum is /,
    example: [createLiteParent(), bindGroup(), askBroker('POP_LITE_MESSAGE', { maxMsgNum: '0' })],
  },
  {
    reason: 'Java creates an empty subscription for an unknown client that unsubscribes',
    requests: ['GET_LITE_CLIENT_INFO'],
    place: /^body\./,
    after: (steps) =>
      steps.some(({ body }) => JSON.stringify(body ?? '').includes('PARTIAL_REMOVE')),
    example: [
      createLiteParent(),
      bindGroup(),
      subscribeLite({ action: 'PARTIAL_REMOVE' }),
      askBroker('GET_LITE_CLIENT_INFO'),
    ],
  },
  {
    reason: 'A client gets no message of a lite topic that it has left',
    requests: ['POP_LITE_MESSAGE'],
    java: 0,
    gantry: 210,
    after: (steps) => steps.some(({ body }) => JSON.stringify(body ?? '').includes('_REMOVE')),
    example: [
      createLiteParent(),
      bindGroup(),
      subscribeLite(),
      sendMessage(toLiteTopic('~l1')),
      sendMessage(toLiteTopic('~l1')),
      subscribeLite({ action: 'PARTIAL_REMOVE' }),
      askBroker('POP_LITE_MESSAGE'),
    ],
  },
  {
    reason: 'An offset in a light queue is at most the end of that queue',
    requests: ['QUERY_CONSUMER_OFFSET'],
    place: /^fields\.offset$/,
    after: (steps) =>
      steps.some(({ fields }) => isLight(fields) && Number(fields['commitOffset']) > 0),
    example: [
      createTopic(),
      createGroup(),
      sendMessage(property('INNER_MULTI_DISPATCH', LIGHT.topic)),
      askBroker('UPDATE_CONSUMER_OFFSET', { ...LIGHT, commitOffset: '9' }),
      askBroker('QUERY_CONSUMER_OFFSET', LIGHT),
    ],
  },
  {
    reason: 'If both the group and the type of the topic are wrong, Java names the topic',
    requests: ['POP_LITE_MESSAGE'],
    java: /message type not match$/,
    gantry: 26,
    example: [createTopic(), askBroker('POP_LITE_MESSAGE', { consumerGroup: '~ä' })],
  },
  {
    reason: 'A subscription is one of a bound group; Java has one for each client, in any group',
    requests: ['POP_LITE_MESSAGE', 'GET_LITE_CLIENT_INFO', 'GET_LITE_TOPIC_INFO'],
    place: /./,
    after: (steps) => steps.some(subscribesElsewhere),
    example: [
      createLiteParent(),
      bindGroup(),
      subscribeLite(),
      sendMessage(toLiteTopic('~l1')),
      subscribeLite({ action: 'COMPLETE_REMOVE', group: '~g2' }),
      askBroker('GET_LITE_TOPIC_INFO'),
    ],
  },
];

export const lightDifferences: readonly KnownDifference[] = lite.map((row) => ({
  ...row,
  release: '5.5.1',
}));
