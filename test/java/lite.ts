/** A lite consumer's requests, as a proxy sends them. Its group has the name of the parent topic. */
import type { Wire } from '../processes/wire.ts';
import { createTopic } from './pending.ts';

const UPDATE_GROUP = 200;
const POP_LITE_MESSAGE = 200_070;
const LITE_SUBSCRIPTION_CTL = 200_071;

export const LITE_CLIENT = 'lite-client';

export async function createLiteTopic(wire: Wire, parent: string): Promise<void> {
  await createTopic(wire, parent, '+message.type=LITE,+lite.topic.expiration=60');
  const group = { groupName: parent, attributes: { '+lite.bind.topic': parent } };
  await wire.success({ code: UPDATE_GROUP, body: Buffer.from(JSON.stringify(group)) });
}

export async function subscribeLite(wire: Wire, parent: string, liteTopic: string): Promise<void> {
  const member = { clientId: LITE_CLIENT, group: parent, topic: parent };
  const subscriptionSet = [{ action: 'PARTIAL_ADD', ...member, liteTopicSet: [liteTopic] }];
  const body = Buffer.from(JSON.stringify({ subscriptionSet }));
  await wire.success({ code: LITE_SUBSCRIPTION_CTL, body });
}

/** Waits for messages, and fails if none come. */
export function popLite(wire: Wire, parent: string) {
  const member = { clientId: LITE_CLIENT, consumerGroup: parent, topic: parent };
  const terms = { maxMsgNum: 32, invisibleTime: 60_000, pollTime: 15_000, bornTime: Date.now() };
  return wire.success({ code: POP_LITE_MESSAGE, fields: { ...member, ...terms } });
}
