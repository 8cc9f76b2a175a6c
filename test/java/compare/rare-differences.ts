/** Intended differences that occur about once in a long run. */
import type { KnownDifference } from './difference.ts';

const rows: readonly KnownDifference[] = [
  {
    reason: 'Only our controllers name the group; a wrong name makes them look up the broker again',
    requests: ['NOTIFY_BROKER_ROLE_CHANGED'],
    place: /^$/,
    after: (steps) => steps.at(-1)?.fields['brokerName'] !== undefined,
  },
  {
    reason: 'Only Gantry names its group here, and a broker of another group is refused',
    requests: ['EXCHANGE_BROKER_HA_INFO'],
    gantry: /^Cannot replicate with a broker of /,
  },
  {
    reason: 'A message of a batch without a key gets one, which makes its record larger',
    requests: ['QUERY_CONSUME_QUEUE'],
    place: /\.physicSize$/,
    after: (steps) => steps.some(({ request }) => request === 'SEND_BATCH_MESSAGE'),
  },
  {
    reason: 'Java cannot store a message for a group whose dead-letter topic has a long name',
    requests: ['CONSUMER_SEND_MSG_BACK'],
    after: (steps) => (steps.at(-1)?.fields['group']?.length ?? 0) > 110,
    java: /^MESSAGE_ILLEGAL$/,
    gantry: 0,
  },
  {
    reason: 'Java fails for all topics once it has an offset whose key lacks a group',
    requests: ['QUERY_CORRECTION_OFFSET'],
    java: /^java.lang.ArrayIndexOutOfBoundsException/,
    gantry: 0,
  },
  {
    reason: 'A popped message can be settled in a queue that is no longer read',
    requests: ['ACK_MESSAGE', 'CHANGE_MESSAGE_INVISIBLETIME'],
    java: /^queueId\[\d+\] is illegal/,
    gantry: /^offset is /,
  },
  {
    reason: 'A wrong group name closes the connection, also if the notice wants no answer',
    place: /^$/,
    after: (steps) =>
      steps.some(
        ({ fields, request }) => request === 'NOTIFY_BROKER_ROLE_CHANGED' && 'brokerName' in fields,
      ),
    gantry: /^connection closed$/,
  },
  {
    reason: 'A filter type that nobody knows is the ordinary one',
    place: /\.topicFilterType$/,
    after: (steps) =>
      steps.some(({ body }) => /"topicFilterType":"x"/.test(JSON.stringify(body ?? ''))),
  },
  {
    reason: 'An empty type of expression is an absent one; with it, no tag matches in Java',
    requests: ['POP_MESSAGE', 'NOTIFICATION'],
    place: /^(?:code|fields\.hasMsg)$/,
    after: (steps) => steps.at(-1)?.fields['expType'] === '',
  },
  {
    reason:
      'A queue of a static topic that is elsewhere is refused before the permission is checked',
    requests: ['PULL_MESSAGE', 'LITE_PULL_MESSAGE'],
    java: 16,
    gantry: /of static topic \S+ is not served by /,
  },
  {
    reason: 'Java finds messages of other sequences whose keys have the same hash',
    requests: ['QUERY_MESSAGE'],
    after: (steps) => !steps.some(({ request }) => request.startsWith('SEND_')),
    java: 0,
    gantry: 22,
  },
];

export const rareDifferences: readonly KnownDifference[] = rows.map((row) => ({
  ...row,
  isRare: true,
}));
