/** Intended differences in static topics. */
import type { KnownDifference } from './difference.ts';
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
    isRare: true,
    requests: ['SEARCH_OFFSET_BY_TIMESTAMP'],
    place: /^fields\.offset$/,
    after: someStatic,
  },
  {
    reason:
      'Gantry tells offsets of groups that mqadmin can compare with the end of a logical queue',
    isRare: true,
    requests: ['GET_CONSUME_STATS', 'GET_BROKER_CONSUME_STATS'],
    place: /\.(?:consumerOffset|pullOffset|lastTimestamp)$/,
    after: someStatic,
  },
  {
    reason: 'Where Java takes a missing field for 0, it may find nothing in a logical queue',
    isRare: true,
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    after: someStatic,
    gantry: /^Cannot read field /,
  },
  {
    reason: 'Java takes odd words for false, and then the ids of logical queues for physical ones',
    isRare: true,
    place: ANY_PLACE,
    after: (steps) => someStatic(steps) && hasOddFlag(steps.at(-1)),
  },
  {
    reason: 'A logical queue can only be in a queue that the broker has',
    requests: ['UPDATE_AND_CREATE_STATIC_TOPIC'],
    gantry: /^Cannot map the queues of topic \S+: queueId \d+ of this broker is used/,
  },
  {
    reason: 'For a logical queue Java calls itself, at an address that it has not learnt yet',
    isRare: true,
    requests: ['GET_EARLIEST_MSG_STORETIME'],
    after: someStatic,
    java: /^cannot find addr for broker /,
    gantry: 0,
  },
  {
    reason: 'A refused mapping changes nothing; Java has then changed the topic already',
    isRare: true,
    after: (steps) =>
      steps.filter(({ request }) => request === 'UPDATE_AND_CREATE_STATIC_TOPIC').length > 1,
    gantry: 16,
  },
  {
    reason: 'A static topic has no lite topics, so a pull that names one is refused first',
    isRare: true,
    after: (steps) => someStatic(steps) && Boolean(steps.at(-1)?.fields['liteTopic']),
    gantry: /are now logical ones$/,
  },
];
