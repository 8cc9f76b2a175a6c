/** Static topics: queues that keep their offsets when they move between broker groups. */
import { staticTopicHandlers } from '../../admin/static-topic-handlers.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openQueues } from '../queues/feature.ts';
import { LateMessages } from './late-messages.ts';

export function openStaticTopics(kernel: Kernel): Feature {
  const lateMessages = new LateMessages(kernel);
  kernel.role.whileMaster(lateMessages);
  const { queueRemovals } = kernel.features.require(openQueues);
  return {
    handlers: staticTopicHandlers({ ...kernel, lateMessages, queueRemovals }),
  };
}
