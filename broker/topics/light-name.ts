/** A new topic must not hide a light queue. RocketMQ would also put the files of both in one folder. */
import { Failure, isLightName, PROPERTY } from '../../protocol/mod.ts';

export function requireNoLightName(config: { readonly enableLmq: boolean }, topic: string): void {
  if (!config.enableLmq || !isLightName(topic)) return;
  throw new Failure(
    'InvalidParameter',
    `Cannot create topic ${topic}: with enableLmq, such names are those of light queues. Send to another topic, and name the queue in ${PROPERTY.INNER_MULTI_DISPATCH}`,
  );
}
