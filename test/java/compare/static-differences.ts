/** Intended differences in static topics. */
import type { KnownDifference } from './difference.ts';
import { askBroker, createGroup, createStaticTopic, pull, sendMessage } from './fixed-steps.ts';
import type { Step } from './steps.ts';

const ANY_PLACE = /./;

const someStatic = (steps: readonly Step[]): boolean =>
  steps.some(({ request }) => request === 'UPDATE_AND_CREATE_STATIC_TOPIC');

const hasOddFlag = (step: Step | undefined): boolean =>
  !['true', 'false'].includes(step?.fields['lo'] ?? 'true');

export const staticDifferences: readonly KnownDifference[] = [
  {
    reason:
      'Java takes a search by time that ends at offset 0 of the broker for one without result',
    requests: ['SEARCH_OFFSET_BY_TIMESTAMP'],
    place: /^fields\.offset$/,
    after: someStatic,
    example: [createStaticTopic(), askBroker('SEARCH_OFFSET_BY_TIMESTAMP', { queueId: '1' })],
  },
  {
    reason:
      'Gantry tells offsets of groups that mqadmin can compare with the end of a logical queue',
    requests: ['GET_CONSUME_STATS', 'GET_BROKER_CONSUME_STATS'],
    place: /\.(?:consumerOffset|pullOffset|lastTimestamp)$/,
    after: someStatic,
    example: [
      createStaticTopic(),
      createGroup(),
      askBroker('UPDATE_CONSUMER_OFFSET', { queueId: '1', commitOffset: '100' }),
      askBroker('GET_CONSUME_STATS'),
    ],
  },
  {
    reason: 'Where Java takes a missing field for 0, it may find nothing in a logical queue',
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    after: someStatic,
    gantry: /^Cannot read field /,
    example: [createStaticTopic(), createGroup(), pull({ commitOffset: undefined })],
  },
  {
    reason: 'Java takes odd words for false, and then the ids of logical queues for physical ones',
    place: ANY_PLACE,
    after: (steps) => someStatic(steps) && hasOddFlag(steps.at(-1)),
    example: [createStaticTopic(), sendMessage('', { queueId: '1', lo: 'yes' })],
  },
  {
    reason: 'A logical queue can only be in a queue that the broker has',
    requests: ['UPDATE_AND_CREATE_STATIC_TOPIC'],
    gantry: /^Cannot map the queues of topic \S+: queueId \d+ of this broker is used/,
    example: [createStaticTopic({ readQueueNums: '1', writeQueueNums: '1' })],
  },
  {
    reason: 'For a logical queue Java calls itself, at an address that it has not learnt yet',
    requests: ['GET_EARLIEST_MSG_STORETIME'],
    after: someStatic,
    java: /^cannot find addr for broker /,
    gantry: 0,
    example: [createStaticTopic(), askBroker('GET_EARLIEST_MSG_STORETIME')],
  },
  {
    reason: 'A refused mapping changes nothing; Java has then changed the topic already',
    after: (steps) =>
      steps.filter(({ request }) => request === 'UPDATE_AND_CREATE_STATIC_TOPIC').length > 1,
    gantry: 16,
    example: [createStaticTopic({ perm: '2' }, 2), createStaticTopic(), createGroup(), pull()],
  },
  {
    reason: 'A static topic has no lite topics, so a pull that names one is refused first',
    after: (steps) => someStatic(steps) && Boolean(steps.at(-1)?.fields['liteTopic']),
    gantry: /are now logical ones$/,
    example: [createStaticTopic(), createGroup(), pull({ liteTopic: '~l1' })],
  },
  {
    reason:
      'A queue of a static topic that is elsewhere is refused before the permission is checked',
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    java: 16,
    gantry: /of static topic \S+ is not served by /,
    example: [createStaticTopic({ perm: '2' }), createGroup(), pull({ queueId: '2' })],
  },
];
