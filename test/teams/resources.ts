/** All that a request can name of a team. Offsets and ids are set when it has a message. */
import { encodeHandle, recallKey } from '../../protocol/mod.ts';

export type Resources = ReturnType<typeof resourcesOf>;

export function resourcesOf(team: string, feature: string, dueMs: number) {
  const topic = `${team}-${feature}`;
  const key = `${topic}-key`;
  return {
    team,
    topic,
    key,
    dueMs,
    queue: topic,
    group: `${topic}-group`,
    // As a proxy names it.
    producerGroup: topic,
    clientId: `${topic}-client`,
    liteTopic: `${topic}-session`,
    recallKey: recallKey(topic, key),
    recallHandle: encodeHandle({ topic, brokerName: 'group', timeMs: dueMs, uniqueKey: key }),
    logOffset: 0,
    queueOffset: 0,
    popMs: 0,
    offsetId: '',
    receipt: '',
    transactionId: '',
    lastKey: '',
  };
}
