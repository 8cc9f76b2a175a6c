/** The messages and enums that the calls of `apache.rocketmq.v2` share. */
import {
  bool,
  bytes,
  type Decoded,
  duration,
  float,
  int,
  long,
  message,
  optional,
  packed,
  repeated,
  text,
  timestamp,
} from './protobuf.ts';

export const MESSAGE_TYPE = {
  NORMAL: 1,
  FIFO: 2,
  DELAY: 3,
  TRANSACTION: 4,
  LITE: 5,
  PRIORITY: 6,
} as const;
export const CLIENT_TYPE = {
  PRODUCER: 1,
  PUSH_CONSUMER: 2,
  SIMPLE_CONSUMER: 3,
  PULL_CONSUMER: 4,
  LITE_PUSH_CONSUMER: 5,
  LITE_SIMPLE_CONSUMER: 6,
} as const;
export const QUEUE_PERMISSION = { NONE: 1, READ: 2, WRITE: 3, READ_WRITE: 4 } as const;
export const ADDRESS_SCHEME = { IPV4: 1, IPV6: 2, DOMAIN_NAME: 3 } as const;
export const FILTER_TYPE = { TAG: 1, SQL: 2 } as const;
export const OFFSET_POLICY = { BEGINNING: 0, END: 1, TIMESTAMP: 2 } as const;
export const ENCODING = { IDENTITY: 1, GZIP: 2 } as const;
export const DIGEST_TYPE = { MD5: 2 } as const;
export const RESOLUTION = { COMMIT: 1, ROLLBACK: 2 } as const;
export const TRANSACTION_SOURCE = { CLIENT: 1, SERVER_CHECK: 2 } as const;

/** The language names of the remoting protocol, indexed by the language number in a user agent. */
export const LANGUAGES: readonly string[] =
  'OTHER JAVA CPP DOTNET GO RUST PYTHON PHP NODE_JS RUBY OBJECTIVE_C DART KOTLIN'.split(' ');

export const status = message({ code: [1, int], message: [2, text] });
export type Status = Decoded<typeof status>;

/** As in RocketMQ, the namespace has no effect. */
export const resource = message({ resourceNamespace: [1, text], name: [2, text] });
export type Resource = Decoded<typeof resource>;

export const filterExpression = message({ type: [1, int], expression: [2, text] });
export type FilterExpression = Decoded<typeof filterExpression>;

export const endpoints = message({
  scheme: [1, int],
  addresses: [2, repeated(message({ host: [1, text], port: [2, int] }))],
});
export type Endpoints = Decoded<typeof endpoints>;

export const messageQueue = message({
  topic: [1, resource],
  id: [2, int],
  permission: [3, int],
  broker: [4, message({ name: [1, text], id: [2, int], endpoints: [3, endpoints] })],
  acceptMessageTypes: [5, packed],
});

const systemProperties = message({
  tag: [1, optional(text)],
  keys: [2, repeated(text)],
  messageId: [3, text],
  bodyDigest: [4, message({ type: [1, int], checksum: [2, text] })],
  bodyEncoding: [5, int],
  messageType: [6, int],
  bornTimestamp: [7, timestamp],
  bornHost: [8, text],
  storeTimestamp: [9, timestamp],
  storeHost: [10, text],
  deliveryTimestamp: [11, timestamp],
  receiptHandle: [12, optional(text)],
  queueId: [13, int],
  queueOffset: [14, optional(long)],
  deliveryAttempt: [16, optional(int)],
  messageGroup: [17, optional(text)],
  traceContext: [18, optional(text)],
  orphanedTransactionRecoveryDuration: [19, duration],
  deadLetterQueue: [20, optional(message({ topic: [1, text], messageId: [2, text] }))],
  liteTopic: [21, optional(text)],
  priority: [22, optional(int)],
});

const pairs = repeated(message({ key: [1, text], value: [2, text] }));

export const apiMessage = message({
  topic: [1, resource],
  userProperties: [2, pairs],
  systemProperties: [3, systemProperties],
  body: [4, bytes],
});
export type ApiMessage = Decoded<typeof apiMessage>;

const exponentialBackoff = message({
  initial: [1, duration],
  max: [2, duration],
  multiplier: [3, float],
});

const retryPolicy = message({
  maxAttempts: [1, int],
  exponentialBackoff: [2, optional(exponentialBackoff)],
  customizedBackoff: [3, optional(message({ next: [1, repeated(duration)] }))],
});

const publishing = message({
  topics: [1, repeated(resource)],
  maxBodySize: [2, int],
  validateMessageType: [3, bool],
});

const subscription = message({
  group: [1, resource],
  subscriptions: [
    2,
    repeated(message({ topic: [1, resource], expression: [2, filterExpression] })),
  ],
  fifo: [3, optional(bool)],
  receiveBatchSize: [4, optional(int)],
  longPollingTimeout: [5, duration],
  liteSubscriptionQuota: [6, optional(int)],
  maxLiteTopicSize: [7, optional(int)],
});

const userAgent = message({
  language: [1, int],
  version: [2, text],
  platform: [3, text],
  hostname: [4, text],
});

export const settings = message({
  clientType: [1, int],
  accessPoint: [2, endpoints],
  backoffPolicy: [3, retryPolicy],
  requestTimeout: [4, duration],
  publishing: [5, optional(publishing)],
  subscription: [6, optional(subscription)],
  userAgent: [7, userAgent],
  metric: [8, message({ on: [1, bool], endpoints: [2, endpoints] })],
  clientProperties: [9, pairs],
});
export type Settings = Decoded<typeof settings>;
