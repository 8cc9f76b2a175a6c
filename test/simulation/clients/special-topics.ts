/** Sets up what `MessageKinds` needs beyond plain topics: batch queues, a static topic, a retry policy. */

import type { RemotingClient } from '../../../network/remoting/mod.ts';
import { topicQueueMappingDetail } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, responseCodes } from '../../../protocol/mod.ts';
import { READERS } from './clients.ts';

export const BATCH_TOPIC = 'batches';
export const STATIC_TOPIC = 'logical';

/** May be called again after a failure. */
export async function createSpecialTopics(
  client: RemotingClient,
  broker: string,
  queues: number,
): Promise<void> {
  const header = {
    defaultTopic: 'TBW102',
    readQueueNums: queues,
    writeQueueNums: queues,
    perm: 6,
    topicFilterType: 'SINGLE_TAG',
    order: false,
  } as const;
  const groupRetryPolicy = { type: 'CUSTOMIZED', customizedRetryPolicy: { next: [700] } };
  await client.request(broker, brokerRequests.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {
    header: {},
    body: Buffer.from(JSON.stringify({ groupName: READERS, groupRetryPolicy })),
  });
  const config = await client.call(broker, { code: brokerRequests.GET_BROKER_CONFIG.code });
  const [, brokerName = ''] = /^brokerName=(.*)$/m.exec(config.body.toString()) ?? [];
  await client.request(broker, brokerRequests.UPDATE_AND_CREATE_STATIC_TOPIC, {
    header: { ...header, topic: STATIC_TOPIC, force: true },
    body: mappingOf(brokerName, queues),
  });
  // A broker refuses `queue.type` for a topic that exists, such as after a lost answer.
  const { code } = brokerRequests.GET_TOPIC_CONFIG;
  const existing = await client.call(broker, { code, fields: { topic: BATCH_TOPIC } });
  if (existing.code === responseCodes.SUCCESS) return;
  await client.request(broker, brokerRequests.UPDATE_AND_CREATE_TOPIC, {
    header: { ...header, topic: BATCH_TOPIC, attributes: '+queue.type=BatchCQ' },
  });
}

/** All queues are on this broker. */
export function mappingOf(bname: string, queues: number): Buffer {
  const part = {
    gen: 0,
    bname,
    logicOffset: 0,
    startOffset: 0,
    endOffset: -1,
    timeOfStart: -1,
    timeOfEnd: -1,
  };
  const ids = Array.from({ length: queues }, (_, queueId) => queueId);
  return topicQueueMappingDetail.encode({
    ...topicQueueMappingDetail.fallback(),
    topic: STATIC_TOPIC,
    bname,
    epoch: 1,
    totalQueues: queues,
    hostedQueues: new Map(ids.map((queueId) => [queueId, [{ ...part, queueId }]])),
  });
}
