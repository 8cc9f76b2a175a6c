/**
 * The intended differences between our answers and Java's, and the reasons. The first row that
 * covers a difference explains it. If the example of a row no longer shows its difference and no
 * other sequence can, remove the row.
 */

import type { Release } from '../releases.ts';
import { covers, type Difference, type KnownDifference } from './difference.ts';
import { askBroker, createTopic, pull } from './fixed-steps.ts';
import { groupDifferences } from './group-differences.ts';
import { lightDifferences } from './light-differences.ts';
import { messageDifferences } from './message-differences.ts';
import { popDifferences } from './pop-differences.ts';
import { releaseDifferences } from './release-differences.ts';
import { replicationDifferences } from './replication-differences.ts';
import { routeDifferences } from './route-differences.ts';
import { staticDifferences } from './static-differences.ts';
import { topicDifferences } from './topic-differences.ts';

const REFUSED = /./;
const QUEUE = { brokerName: 'broker-a', queueId: 1 };
/** Matches remarks that begin with the name of an exception. */
export const EXCEPTION: RegExp = /^(?:[a-z]\w*\.)+\w*(?:Exception|Error)\b/;

const rows: readonly KnownDifference[] = [
  {
    reason: 'What cannot be read is refused before anything else is looked at',
    java: REFUSED,
    gantry: /^Cannot read /,
    example: [pull({ commitOffset: undefined })],
  },
  {
    reason: 'Java takes a field that is missing or unreadable for null or 0; Gantry names it',
    java: 0,
    gantry: /^Cannot read field /,
    example: [createTopic(), askBroker('SEND_MESSAGE_V2', { a: undefined }, 'hello')],
  },
  {
    reason: 'Java fails with an exception; Gantry says what is wrong',
    java: EXCEPTION,
    gantry: REFUSED,
    example: [askBroker('SEND_MESSAGE', {}, '')],
  },
  {
    reason: 'Java fails over a name that is missing; Gantry takes it for an empty one',
    java: /NullPointerException/,
    gantry: 0,
    example: [
      askBroker(
        'LOCK_BATCH_MQ',
        {},
        { clientId: '~c1', mqSet: [{ topic: '~t1', brokerName: 'broker-a', queueId: 0 }] },
      ),
    ],
  },
  {
    reason: 'A queue without a topic is the same as one with an empty topic',
    requests: ['LOCK_BATCH_MQ'],
    place: /^body\.lockOKMQSet/,
    after: (steps) => JSON.stringify(steps.at(-1)?.body).includes('"topic":""'),
    example: [
      askBroker(
        'LOCK_BATCH_MQ',
        {},
        { consumerGroup: '~g1', clientId: '~c1', mqSet: [QUEUE, { ...QUEUE, topic: '' }] },
      ),
    ],
  },
  {
    reason: 'An empty number is an absent one, as binary headers cannot tell them apart',
    java: /^java.lang.NumberFormatException: For input string: ""/,
    gantry: 0,
    example: [createTopic(), askBroker('SEND_MESSAGE_V2', { j: '' }, 'hello')],
  },
  {
    reason: 'A setting that does not exist is refused by name, not ignored',
    requests: ['UPDATE_BROKER_CONFIG', 'UPDATE_NAMESRV_CONFIG'],
    java: 0,
    gantry: 29,
    example: [askBroker('UPDATE_BROKER_CONFIG', {}, 'x=1')],
  },
  {
    reason: 'Only our tools ask for a page of these lists, and only they get one',
    requests: ['GET_ALL_TOPIC_LIST_FROM_NAMESERVER', 'GET_ALL_CONSUMER_OFFSET'],
    place: /^(?:body|fields\.total(?:Topic|Offset)Num$)/,
    after: (steps) => {
      const fields = steps.at(-1)?.fields;
      return Number(fields?.['maxTopicNum'] ?? fields?.['maxOffsetNum']) > 0;
    },
    example: [askBroker('GET_ALL_CONSUMER_OFFSET', { maxOffsetNum: '1' })],
  },
  ...messageDifferences,
  ...topicDifferences,
  ...groupDifferences,
  ...replicationDifferences,
  ...routeDifferences,
  ...staticDifferences,
  ...popDifferences,
  ...lightDifferences,
  ...releaseDifferences,
];

export function knownDifferences(release: Release): KnownDifference[] {
  return rows.filter((row) => (row.release ?? release) === release);
}

export function findKnown(difference: Difference): KnownDifference | undefined {
  return knownDifferences(difference.release).find((row) => covers(row, difference));
}
