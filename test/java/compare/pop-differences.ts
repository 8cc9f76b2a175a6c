/** Intended differences in POP. */
import type { KnownDifference } from './difference.ts';
import type { Step } from './steps.ts';

const readingPops = ['POP_MESSAGE', 'PEEK_MESSAGE', 'NOTIFICATION', 'POLLING_INFO'];
const somePop = (steps: readonly Step[]): boolean =>
  steps.some(({ request }) => request === 'POP_MESSAGE');

export const popDifferences: readonly KnownDifference[] = [
  {
    reason: 'The refusal of a POP request has no header; Java sends one of zeros',
    requests: [...readingPops, 'POP_LITE_MESSAGE', 'CHANGE_MESSAGE_INVISIBLETIME'],
    place: /^fields\./,
    gantry: /^(?!NO_MESSAGE_IN_QUEUE)./,
  },
  {
    reason: 'A pop is refused if it could take no message, or none could be retried',
    isRare: true,
    requests: readingPops,
    gantry: /^maxMsgNums is |^Cannot pop: (?:the retry topic|.* can only be pulled)/,
  },
  {
    reason: 'A topic that is forbidden for a group cannot be popped; Java checks only pulls',
    isRare: true,
    requests: [...readingPops, 'POP_LITE_MESSAGE'],
    after: (steps) => steps.some(({ request }) => request === 'UPDATE_AND_GET_GROUP_FORBIDDEN'),
    gantry: /^Cannot pop: group .* may not consume /,
  },
  {
    reason: 'An ordered pop of all queues ignores priorities, and both begin at a random queue',
    isRare: true,
    requests: ['POP_MESSAGE'],
    place: /^fields\.(?:startOffset|msgOffset|orderCount)Info$|^body\[/,
    after: (steps) => {
      const { order, queueId } = steps.at(-1)?.fields ?? {};
      return order?.toLowerCase() === 'true' && Number(queueId) < 0;
    },
  },
  {
    reason: 'Java reserves memory for as many messages as a peek asks for',
    isRare: true,
    requests: ['PEEK_MESSAGE'],
    java: /^java.lang.OutOfMemoryError/,
  },
  {
    reason: 'Java counts peeked messages among those that remain',
    requests: ['PEEK_MESSAGE'],
    place: /^fields\.restNum$/,
  },
  {
    reason: 'Popped messages are lag until acknowledged, and a group gets all its offsets at once',
    isRare: true,
    place: /offsetTable|^fields\.offset$|correctionOffsets|consumeTimeSpanSet/,
    after: somePop,
  },
  {
    reason:
      'A new group starts at the beginning of an empty queue, and a pop gives it an offset in all queues',
    requests: ['QUERY_CONSUMER_OFFSET'],
    java: 22,
    gantry: 0,
  },
  {
    reason: 'A pop that wants no answer takes nothing, so its group gets no offset',
    isRare: true,
    requests: ['QUERY_TOPICS_BY_CONSUMER', 'QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\./,
    after: (steps) => somePop(steps.filter(({ isOneway }) => isOneway)),
  },
  {
    reason: 'Gantry keeps pops in a journal, and writes revive notes only for those that stay open',
    isRare: true,
    place: /rmq_sys_(?:REVIVE_LOG|pop_journal)/,
  },
];
