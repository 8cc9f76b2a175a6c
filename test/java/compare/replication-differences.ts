/** Intended differences in the requests that brokers and controllers send to a broker. */
import type { KnownDifference } from './difference.ts';
import { askBroker, oneway } from './fixed-steps.ts';

export const replicationDifferences: readonly KnownDifference[] = [
  {
    reason: 'An empty address is an absent one, as binary headers cannot tell them apart',
    requests: ['EXCHANGE_BROKER_HA_INFO'],
    place: /^fields\.master/,
    after: (steps) => steps.at(-1)?.fields['masterHaAddress'] === '',
    example: [askBroker('EXCHANGE_BROKER_HA_INFO', { masterHaAddress: '' })],
  },
  {
    reason: 'Only our controllers name the group; a wrong name makes them look up the broker again',
    requests: ['NOTIFY_BROKER_ROLE_CHANGED'],
    place: /^$/,
    after: (steps) => steps.at(-1)?.fields['brokerName'] !== undefined,
    example: [askBroker('NOTIFY_BROKER_ROLE_CHANGED', { brokerName: '~b1' })],
  },
  {
    reason: 'A wrong group name closes the connection, also if the notice wants no answer',
    place: /^$/,
    after: (steps) =>
      steps.some(
        ({ fields, request }) => request === 'NOTIFY_BROKER_ROLE_CHANGED' && 'brokerName' in fields,
      ),
    gantry: /^connection closed$/,
    example: [
      oneway(askBroker('NOTIFY_BROKER_ROLE_CHANGED', { brokerName: '~b1' })),
      askBroker('GET_MAX_OFFSET'),
    ],
  },
  {
    reason: 'Only Gantry names its group here, and a broker of another group is refused',
    requests: ['EXCHANGE_BROKER_HA_INFO'],
    gantry: /^Cannot replicate with a broker of /,
    example: [askBroker('EXCHANGE_BROKER_HA_INFO', { brokerName: '~b1' })],
  },
];
