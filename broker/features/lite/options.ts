/** The options of light queues and lite topics. */
import { flag, integer } from '../../../runtime/config/mod.ts';

const count = { min: 0, max: Number.MAX_SAFE_INTEGER, live: true } as const;

export const lightOptions = {
  enableLmq: flag({
    fallback: false,
    doc: 'Whether a message goes to the light queues that its property `INNER_MULTI_DISPATCH` names. Lite topics do not need it.',
  }),
  enableLmqQuota: flag({
    fallback: false,
    live: true,
    doc: 'Whether `maxLmqConsumeQueueNum` applies. If not, the limit is one light queue for each 512 bytes of memory.',
  }),
  maxLmqConsumeQueueNum: integer({
    ...count,
    fallback: 20_000,
    doc: 'With `enableLmqQuota`: maximum number of light queues, lite topics included.',
  }),
  maxLiteSubscriptionCount: integer({
    ...count,
    fallback: 2_000_000,
    doc: 'Maximum number of subscriptions to lite topics, of all clients together. The memory may set a lower limit: one for each 512 bytes. RocketMQ allows 100,000, because its subscriptions are larger.',
  }),
  liteSubscriptionCheckTimeoutMills: integer({
    ...count,
    fallback: 180_000,
    doc: 'A lite consumer that has not sent its subscription or popped for this many milliseconds is forgotten.',
  }),
  liteTtlCheckInterval: integer({
    ...count,
    fallback: 120_000,
    doc: 'Milliseconds between two searches for expired lite topics; at least 5,000 are used.',
  }),
  minLiteTTl: integer({
    ...count,
    fallback: 900_000,
    doc: 'Whatever `lite.topic.expiration` says, a lite topic stays for this many milliseconds after its last message, and after its broker became the master.',
  }),
  lightQueuesExportedMax: integer({
    ...count,
    fallback: 256,
    doc: 'With up to this many light queues, or 4,096 times as many messages in them, a clean stop writes the files that RocketMQ needs to open the store.',
  }),
} as const;
