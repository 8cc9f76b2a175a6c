/**
 * The intended differences between our answers and Java's, and the reasons. The long run fails if a
 * row that is not rare never applies: the difference no longer exists, so remove the row.
 */

import type { Release } from '../releases.ts';
import { covers, type Difference, type KnownDifference } from './difference.ts';
import { lightDifferences } from './light-differences.ts';
import { popDifferences } from './pop-differences.ts';
import { rareDifferences } from './rare-differences.ts';
import { releaseDifferences } from './release-differences.ts';
import { routeDifferences } from './route-differences.ts';
import { staticDifferences } from './static-differences.ts';
import type { Step } from './steps.ts';

const REFUSED = /./;
const ANY_PLACE = /./;
/** Matches remarks that begin with the name of an exception. */
export const EXCEPTION: RegExp = /^(?:[a-z]\w*\.)+\w*(?:Exception|Error)\b/;

const someHeartbeatWith =
  (text: string) =>
  (steps: readonly Step[]): boolean =>
    steps.some(
      ({ request, body }) => request === 'HEART_BEAT' && JSON.stringify(body ?? '').includes(text),
    );

const rows: readonly KnownDifference[] = [
  {
    reason: 'What cannot be read is refused before anything else is looked at',
    java: REFUSED,
    gantry: /^Cannot read /,
  },
  {
    reason: 'Java takes a field that is missing or unreadable for null or 0; Gantry names it',
    java: 0,
    gantry: /^Cannot read field /,
  },
  {
    reason: 'Java fails with an exception; Gantry says what is wrong',
    java: EXCEPTION,
    gantry: REFUSED,
  },
  {
    reason: 'Java fails over a name that is missing; Gantry takes it for an empty one',
    java: /NullPointerException/,
    gantry: 0,
  },
  {
    reason: 'An empty number is an absent one, as binary headers cannot tell them apart',
    java: /^java.lang.NumberFormatException: For input string: ""/,
    gantry: 0,
  },
  {
    reason: 'A setting that does not exist is refused by name, not ignored',
    requests: ['UPDATE_BROKER_CONFIG', 'UPDATE_NAMESRV_CONFIG'],
    java: 0,
    gantry: 29,
  },
  {
    reason: 'Only our tools ask for a page of these lists, and only they get one',
    isRare: true,
    requests: ['GET_ALL_TOPIC_LIST_FROM_NAMESERVER', 'GET_ALL_CONSUMER_OFFSET'],
    place: /^(?:body|fields\.total(?:Topic|Offset)Num$)/,
    after: (steps) => {
      const fields = steps.at(-1)?.fields;
      return Number(fields?.['maxTopicNum'] ?? fields?.['maxOffsetNum']) > 0;
    },
  },
  {
    reason: 'Only a Gantry slave sends a cursor, and only a request with one gets the next',
    isRare: true,
    requests: [
      'GET_ALL_TOPIC_CONFIG',
      'GET_ALL_SUBSCRIPTIONGROUP_CONFIG',
      'GET_ALL_CONSUMER_OFFSET',
    ],
    place: /^fields\.changesCursor$/,
    after: (steps) => steps.at(-1)?.fields['changesCursor'] !== undefined,
  },
  {
    reason: 'The refusal of a message has no header: no client looks for one',
    requests: [
      'SEND_MESSAGE',
      'SEND_MESSAGE_V2',
      'SEND_BATCH_MESSAGE',
      'SEND_REPLY_MESSAGE',
      'SEND_REPLY_MESSAGE_V2',
    ],
    place: /^fields\./,
    java: REFUSED,
    gantry: REFUSED,
  },
  {
    reason: 'For Java a queue to which nothing was sent does not exist; for Gantry it is empty',
    requests: ['QUERY_CONSUME_QUEUE'],
    place: /^(?:code|body)$/,
    gantry: 0,
  },
  {
    reason: 'Java skips a whole list of topics when one of them stays as it is',
    requests: ['UPDATE_AND_CREATE_TOPIC_LIST'],
    java: 0,
    gantry: REFUSED,
  },
  {
    reason: 'The other topics of a list that Java skipped are not there',
    isRare: true,
    after: (steps) => steps.some(({ request }) => request === 'UPDATE_AND_CREATE_TOPIC_LIST'),
    java: 17,
  },
  {
    reason: 'A message has made a topic that Java skipped, with fewer queues',
    isRare: true,
    after: (steps) => steps.some(({ request }) => request === 'UPDATE_AND_CREATE_TOPIC_LIST'),
    java: /queueId\[\d+\] is illegal/,
  },
  {
    reason: 'Where Java has set a group back, it goes on there in a later topic of the same name',
    isRare: true,
    requests: ['QUERY_CONSUMER_OFFSET'],
    after: (steps) =>
      ['INVOKE_BROKER_TO_RESET_OFFSET', 'DELETE_TOPIC_IN_BROKER'].every((name) =>
        steps.some(({ request }) => request === name),
      ),
    java: 0,
    gantry: 22,
  },
  {
    reason: 'Java makes the group of a hand-back that it then cannot read',
    isRare: true,
    requests: ['UPDATE_CONSUMER_OFFSET'],
    after: (steps) => steps.some(({ request }) => request === 'CONSUMER_SEND_MSG_BACK'),
    java: 0,
    gantry: 26,
  },
  {
    reason: 'A client without an id cannot be told from others',
    requests: ['HEART_BEAT'],
    java: 0,
    gantry: /^The heartbeat has no clientID$/,
  },
  {
    reason: 'Java prints the address as its library does, with a slash before it',
    requests: ['GET_ALL_PRODUCER_INFO'],
    place: /\.remoteIP$/,
  },
  {
    reason: 'Texts beside the times: Java adds them when it prints, and does not read them',
    requests: ['QUERY_CONSUME_TIME_SPAN'],
    place: /TimeStampStr$/,
  },
  {
    reason: 'The topics of each group, which Java adds and nobody reads',
    requests: ['GET_ALL_CONSUMER_OFFSET'],
    place: /^body\.groupTopicMap/,
  },
  {
    reason: 'The answer to a recall names the region only if the message was taken back',
    requests: ['RECALL_MESSAGE'],
    place: /^fields\.MSG_REGION$/,
  },
  {
    reason: 'Java reads the messages of transactions as a group, Gantry as they are stored',
    isRare: true,
    requests: ['GET_BROKER_CONSUME_STATS'],
    place: /CID_RMQ_SYS_TRANS/,
  },
  {
    reason: 'Java does not say here what a group has pulled',
    isRare: true,
    requests: ['GET_BROKER_CONSUME_STATS'],
    place: /\.pullOffset$/,
    java: 0,
  },
  {
    reason: 'Java keeps offsets below 0, and of queues that the topic does not have',
    requests: ['INVOKE_BROKER_TO_RESET_OFFSET', 'UPDATE_CONSUMER_OFFSET'],
    java: 0,
    gantry: /^(?:[qQ]ueueId|Offset) is .*, expected /,
  },
  {
    reason: 'Who leaves its subscriptions out must send them when they are not known',
    requests: ['HEART_BEAT'],
    place: /^fields\.IS_SUB_CHANGE$/,
  },
  {
    reason: 'A group needs a name that its retry topic can have',
    gantry:
      /as a group name: |^No group in this broker. group: \s*$|group \[\s*\] does not exist|group not exist, \s*$/m,
  },
  {
    reason: 'Of a topic that is named twice in a list Java says that, after it has saved the first',
    requests: ['UPDATE_AND_CREATE_TOPIC_LIST'],
    java: /^Duplicate key /,
    gantry: 0,
  },
  {
    reason: 'Java hands out whatever bytes are at an offset',
    isRare: true,
    requests: ['VIEW_MESSAGE_BY_ID'],
    java: 0,
    gantry: /^can not find message by the offset/,
  },
  {
    reason: 'What a subscription means follows from its expression, not from the codes beside it',
    isRare: true,
    place: /[.](?:classFilterMode|codeSet|tagsSet)/,
  },
  {
    reason: 'A retry policy of a kind that nobody knows is the ordinary one',
    isRare: true,
    place: /groupRetryPolicy\.type$/,
  },
  {
    reason: 'A message without a body is refused in a batch as it is alone',
    requests: ['SEND_BATCH_MESSAGE'],
    java: 0,
    gantry: /: one of its messages has no body$/,
  },
  {
    reason: 'Each message has a key of its own, also in a batch of a client that gives none',
    isRare: true,
    place: /\.properties\.UNIQ_KEY$/,
  },
  {
    reason: 'A queue below 0 is any queue',
    isRare: true,
    requests: ['SEND_MESSAGE', 'SEND_MESSAGE_V2', 'SEND_BATCH_MESSAGE', 'SEND_REPLY_MESSAGE'],
    place: /^fields\.queueId$/,
  },
  {
    reason: 'For Java a group comes into being when a client leaves it, or at a question about it',
    isRare: true,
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
  },
  {
    reason: 'Java says nothing about a client that is not there; Gantry says so',
    requests: ['INVOKE_BROKER_TO_GET_CONSUMER_STATUS'],
    java: 0,
    gantry: /not online$/,
  },
  {
    reason: 'Spaces around attributes do not matter',
    requests: ['UPDATE_AND_CREATE_TOPIC'],
    java: /attribute format is wrong: /,
    gantry: 0,
  },
  {
    reason: 'A removal of a group attribute can be repeated',
    requests: ['UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST'],
    java: /attempt to delete a nonexistent key|only add attribute is supported/,
    gantry: 0,
  },
  {
    reason: 'Java takes any number of queues and any permission, also -1',
    requests: [
      'UPDATE_AND_CREATE_STATIC_TOPIC',
      'UPDATE_AND_CREATE_TOPIC',
      'UPDATE_AND_CREATE_TOPIC_LIST',
    ],
    gantry: /^Cannot set topic \S+: (?:readQueueNums|writeQueueNums|perm) is /,
  },
  {
    reason: 'Java takes any message for that of a transaction, and any text for an id',
    requests: ['RESUME_CHECK_HALF_MESSAGE'],
    gantry: /^Cannot (?:ask again for message|read message id) /,
  },
  {
    reason: 'Java finds out later, and tells only its log, that there is nothing to check',
    requests: ['CHECK_ROCKSDB_CQ_WRITE_PROGRESS'],
    place: /^body\.check(?:Result|Status)$/,
  },
  {
    reason: 'A field that cannot be read is named, also if the transaction is undecided',
    isRare: true,
    requests: ['END_TRANSACTION'],
    place: /^$/,
    java: /^no answer$/,
    gantry: /^Cannot read field /,
  },
  {
    reason: 'An empty address is an absent one, as binary headers cannot tell them apart',
    isRare: true,
    requests: ['EXCHANGE_BROKER_HA_INFO'],
    place: /^fields\.master/,
    after: (steps) => steps.at(-1)?.fields['masterHaAddress'] === '',
  },
  {
    reason: 'A client that leaves out unknown subscriptions is a member once it has sent them',
    isRare: true,
    requests: ['INVOKE_BROKER_TO_GET_CONSUMER_STATUS'],
    place: /^body\.consumerTable/,
    after: someHeartbeatWith('"withoutSub":true'),
  },
  {
    reason: 'An expression without any tag is no subscription, whatever codes stand beside it',
    isRare: true,
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    after: someHeartbeatWith('"subString":"||"'),
    gantry: 24,
  },
  {
    reason: 'Java reads an empty topic name in a binary header as null, and fails without a remark',
    isRare: true,
    requests: ['GET_MIN_OFFSET'],
    after: (steps) => steps.at(-1)?.fields['topic'] === '',
    java: /^$/,
    gantry: 0,
  },
  {
    reason: 'A stored reply keeps its flags: without them nobody could read a compressed body',
    isRare: true,
    place: /\.sysFlag$/,
    after: (steps) => steps.some(({ request }) => request.startsWith('SEND_REPLY_MESSAGE')),
  },
  ...routeDifferences,
  ...staticDifferences,
  ...popDifferences,
  ...lightDifferences,
  ...releaseDifferences,
  ...rareDifferences,
];

export function knownDifferences(release: Release): KnownDifference[] {
  return rows.filter((row) => (row.release ?? release) === release);
}

export function findKnown(difference: Difference): KnownDifference | undefined {
  return knownDifferences(difference.release).find((row) => covers(row, difference));
}
