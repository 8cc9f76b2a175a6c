/**
 * Refuses a new topic with the name of a light queue. The topic would hide the queue, and RocketMQ
 * would put the files of both in one folder.
 */
import { Failure, isLightName, PROPERTY } from '../../../protocol/mod.ts';

export function requireNoLightName(config: { readonly enableLmq: boolean }, topic: string): void {
  if (!config.enableLmq || !isLightName(topic)) return;
  throw new Failure(
    'InvalidParameter',
    `Cannot create topic ${topic}: with enableLmq, such names are those of light queues. Send to another topic, and name the queue in ${PROPERTY.INNER_MULTI_DISPATCH}`,
  );
}
