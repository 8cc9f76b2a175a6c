/** Intended differences in POP. */
import { POP_JOURNAL_TOPIC, REVIVE_GROUP } from '../../../protocol/mod.ts';
import type { KnownDifference } from './difference.ts';
import {
  askBroker,
  createGroup,
  createTopic,
  manyTimes,
  oneway,
  sendMessage,
} from './fixed-steps.ts';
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
    example: [askBroker('POP_MESSAGE')],
  },
  {
    reason: 'A pop is refused if it could take no message, or none could be retried',
    requests: readingPops,
    gantry: /^maxMsgNums is |^Cannot pop: (?:the retry topic|.* can only be pulled)/,
    example: [createTopic(), createGroup(), askBroker('POP_MESSAGE', { maxMsgNums: '0' })],
  },
  {
    reason: 'A topic that is forbidden for a group cannot be popped; Java checks only pulls',
    requests: [...readingPops, 'POP_LITE_MESSAGE'],
    after: (steps) => steps.some(({ request }) => request === 'UPDATE_AND_GET_GROUP_FORBIDDEN'),
    gantry: /^Cannot pop: group .* may not consume /,
    example: [
      createTopic(),
      createGroup(),
      askBroker('UPDATE_AND_GET_GROUP_FORBIDDEN', { readable: 'false' }),
      askBroker('POP_MESSAGE'),
    ],
  },
  {
    reason: 'An ordered pop of all queues ignores priorities, and both begin at a random queue',
    requests: ['POP_MESSAGE'],
    place: /^fields\.(?:startOffset|msgOffset|orderCount)Info$|^body\[/,
    after: (steps) => {
      const { order, queueId } = steps.at(-1)?.fields ?? {};
      return order?.toLowerCase() === 'true' && Number(queueId) < 0;
    },
    // Each group makes a new choice.
    example: [
      createTopic(),
      sendMessage(),
      sendMessage('', { queueId: '1' }),
      ...manyTimes((index) =>
        askBroker('POP_MESSAGE', { consumerGroup: `~g${index}`, order: 'true', queueId: '-1' }),
      ),
    ],
  },
  {
    reason: 'Java reserves memory for as many messages as a peek asks for',
    requests: ['PEEK_MESSAGE'],
    java: /^java.lang.OutOfMemoryError/,
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('PEEK_MESSAGE', { maxMsgNums: '2147483647' }),
    ],
  },
  {
    reason: 'Java counts peeked messages among those that remain',
    requests: ['PEEK_MESSAGE'],
    place: /^fields\.restNum$/,
    example: [createTopic(), createGroup(), sendMessage(), askBroker('PEEK_MESSAGE')],
  },
  {
    reason: 'Gantry keeps pops in a journal, and writes revive notes only for those that stay open',
    place: /rmq_sys_(?:REVIVE_LOG|pop_journal)/,
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('POP_MESSAGE'),
      // Both sides write the note of an open pop within moments, so only the journal always differs.
      askBroker('GET_CONSUME_STATS', { consumerGroup: REVIVE_GROUP, topic: POP_JOURNAL_TOPIC }),
    ],
  },
  {
    reason: 'Popped messages are lag until acknowledged, and a group gets all its offsets at once',
    place: /offsetTable|^fields\.offset$|correctionOffsets|consumeTimeSpanSet/,
    after: somePop,
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('POP_MESSAGE'),
      askBroker('GET_CONSUME_STATS'),
    ],
  },
  {
    reason:
      'A new group starts at the beginning of an empty queue, and a pop gives it an offset in all queues',
    requests: ['QUERY_CONSUMER_OFFSET'],
    java: 22,
    gantry: 0,
    example: [createTopic(), createGroup(), askBroker('QUERY_CONSUMER_OFFSET')],
  },
  {
    reason: 'A pop that wants no answer takes nothing, so its group gets no offset',
    requests: ['QUERY_TOPICS_BY_CONSUMER', 'QUERY_TOPIC_CONSUME_BY_WHO'],
    place: /^body\./,
    after: (steps) => somePop(steps.filter(({ isOneway }) => isOneway)),
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      oneway(askBroker('POP_MESSAGE')),
      askBroker('QUERY_TOPICS_BY_CONSUMER'),
    ],
  },
  {
    reason: 'A deleted topic or group takes its request modes with it',
    requests: ['GET_ALL_MESSAGE_REQUEST_MODE'],
    place: /^body\.messageRequestModeMap/,
    after: (steps) => steps.some(({ request }) => /^DELETE_(?:TOPIC|SUBSCRIPTION)/.test(request)),
    example: [
      createTopic(),
      askBroker(
        'SET_MESSAGE_REQUEST_MODE',
        {},
        { topic: '~t1', consumerGroup: '~g1', mode: 'POP' },
      ),
      askBroker('DELETE_TOPIC_IN_BROKER'),
      askBroker('GET_ALL_MESSAGE_REQUEST_MODE'),
    ],
  },
  {
    reason: 'An empty type of expression is an absent one; with it, no tag matches in Java',
    requests: ['POP_MESSAGE', 'NOTIFICATION'],
    place: /^(?:code|fields\.hasMsg)$/,
    after: (steps) => steps.at(-1)?.fields['expType'] === '',
    example: [
      createTopic(),
      createGroup(),
      sendMessage(),
      askBroker('POP_MESSAGE', { exp: 'red', expType: '' }),
    ],
  },
];
