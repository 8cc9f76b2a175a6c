/** The calls of `MessagingService` that are served, one row each, and the type of their handlers. */
import type { Call } from '../../network/grpc/mod.ts';
import { WireWriter } from '../../protocol/mod.ts';
import {
  apiMessage,
  endpoints,
  filterExpression,
  messageQueue,
  resource,
  settings,
  status,
} from './messages.ts';
import {
  bool,
  bytes,
  type Decoded,
  duration,
  int,
  long,
  type MessageCodec,
  message,
  optional,
  repeated,
  text,
  timestamp,
  type Written,
} from './protobuf.ts';

export const SERVICE_NAME = 'apache.rocketmq.v2.MessagingService';
export const SERVICE_PATH = `/${SERVICE_NAME}/`;

const statusOnly = message({ status: [1, status] });
const withOffset = message({ status: [1, status], offset: [2, long] });
const nonce = optional(message({ nonce: [1, text] }));

/** Only one of the commands is set. */
const telemetryCommand = message({
  status: [1, status],
  settings: [2, optional(settings)],
  threadStackTrace: [3, optional(message({ nonce: [1, text], threadStackTrace: [2, bytes] }))],
  verifyMessageResult: [4, nonce],
  recoverOrphanedTransactionCommand: [
    5,
    optional(message({ message: [1, apiMessage], transactionId: [2, text] })),
  ],
  printThreadStackTraceCommand: [6, nonce],
  verifyMessageCommand: [7, optional(message({ nonce: [1, text], message: [2, apiMessage] }))],
  notifyUnsubscribeLiteCommand: [9, optional(message({ liteTopic: [1, text] }))],
});

const sendResult = message({
  status: [1, status],
  messageId: [2, text],
  transactionId: [3, text],
  offset: [4, long],
  recallHandle: [5, text],
});

const ackEntry = { messageId: [1, text], receiptHandle: [2, text] } as const;

/** Only one of the fields is set. */
const offsetOption = message({
  policy: [1, optional(int)],
  offset: [2, optional(long)],
  tailN: [3, optional(long)],
  timestamp: [4, optional(long)],
});

export const calls = {
  QueryRoute: {
    isForWholeClient: true,
    request: message({ topic: [1, resource], endpoints: [2, endpoints] }),
    response: message({ status: [1, status], messageQueues: [2, repeated(messageQueue)] }),
  },
  QueryAssignment: {
    isForWholeClient: true,
    request: message({ topic: [1, resource], group: [2, resource], endpoints: [3, endpoints] }),
    response: message({
      status: [1, status],
      assignments: [2, repeated(message({ messageQueue: [1, messageQueue] }))],
    }),
  },
  Telemetry: {
    request: telemetryCommand,
    response: telemetryCommand,
    streams: 'both',
    isForWholeClient: true,
  },
  Heartbeat: {
    request: message({ group: [1, resource], clientType: [2, int] }),
    response: statusOnly,
  },
  NotifyClientTermination: { request: message({ group: [1, resource] }), response: statusOnly },
  SendMessage: {
    request: message({ messages: [1, repeated(apiMessage)] }),
    response: message({ status: [1, status], entries: [2, repeated(sendResult)] }),
  },
  EndTransaction: {
    request: message({
      topic: [1, resource],
      messageId: [2, text],
      transactionId: [3, text],
      resolution: [4, int],
      source: [5, int],
    }),
    response: statusOnly,
  },
  RecallMessage: {
    request: message({ topic: [1, resource], recallHandle: [2, text] }),
    response: message({ status: [1, status], messageId: [2, text] }),
  },
  ReceiveMessage: {
    request: message({
      group: [1, resource],
      messageQueue: [2, messageQueue],
      filterExpression: [3, filterExpression],
      batchSize: [4, int],
      invisibleDuration: [5, duration],
      autoRenew: [6, bool],
      longPollingTimeout: [7, duration],
      attemptId: [8, optional(text)],
    }),
    /** A stream. Each element has one field: first the status, then each message, then the time. */
    response: message({
      status: [1, status],
      message: [2, optional(apiMessage)],
      deliveryTimestamp: [3, timestamp],
    }),
    streams: 'responses',
  },
  AckMessage: {
    request: message({
      group: [1, resource],
      topic: [2, resource],
      entries: [3, repeated(message({ ...ackEntry, liteTopic: [3, optional(text)] }))],
    }),
    response: message({
      status: [1, status],
      entries: [2, repeated(message({ ...ackEntry, status: [3, status] }))],
    }),
  },
  ChangeInvisibleDuration: {
    request: message({
      group: [1, resource],
      topic: [2, resource],
      receiptHandle: [3, text],
      invisibleDuration: [4, duration],
      messageId: [5, text],
      liteTopic: [6, optional(text)],
      suspend: [7, bool],
    }),
    response: message({ status: [1, status], receiptHandle: [2, text] }),
  },
  ForwardMessageToDeadLetterQueue: {
    request: message({
      group: [1, resource],
      topic: [2, resource],
      receiptHandle: [3, text],
      messageId: [4, text],
      liteTopic: [7, optional(text)],
    }),
    response: statusOnly,
  },
  SyncLiteSubscription: {
    request: message({
      action: [1, int],
      topic: [2, resource],
      group: [3, resource],
      liteTopicSet: [4, repeated(text)],
      offsetOption: [6, optional(offsetOption)],
    }),
    response: statusOnly,
  },
  PullMessage: {
    request: message({
      group: [1, resource],
      messageQueue: [2, messageQueue],
      offset: [3, long],
      batchSize: [4, int],
      filterExpression: [5, filterExpression],
      longPollingTimeout: [6, duration],
    }),
    /** A stream. Each element has one field: first the status, then each message, then the offset. */
    response: message({
      status: [1, status],
      message: [2, optional(apiMessage)],
      nextOffset: [3, optional(long)],
    }),
    streams: 'responses',
  },
  UpdateOffset: {
    request: message({ group: [1, resource], messageQueue: [2, messageQueue], offset: [3, long] }),
    response: statusOnly,
  },
  GetOffset: {
    request: message({ group: [1, resource], messageQueue: [2, messageQueue] }),
    response: withOffset,
  },
  QueryOffset: {
    request: message({
      messageQueue: [1, messageQueue],
      queryOffsetPolicy: [2, int],
      timestamp: [3, timestamp],
    }),
    response: withOffset,
  },
} as const;

export type CallName = keyof typeof calls;
export type Request<N extends CallName> = Decoded<(typeof calls)[N]['request']>;
export type Response<N extends CallName> = Written<Decoded<(typeof calls)[N]['response']>>;

export interface CallContext {
  readonly call: Call;
  readonly clientId: string;
  /** The consumer id that a pop sends to the broker, if several consumers share one client. */
  readonly consumerId?: string;
  /** The header fields that identify the user to a broker; undefined without authentication. */
  readonly clientFields: Readonly<Record<string, string>> | undefined;
  /** The call's deadline on the monotonic clock, or `Infinity` if the call has none. */
  readonly deadlineMs: number;
}

/** A handler returns the last response of its call, or throws an error that `statusOf` knows. */
export type Handlers<Names extends CallName = CallName> = {
  readonly [N in Names]: (
    request: Request<N>,
    context: CallContext,
  ) => Promise<Response<N> | undefined>;
};

const writer = new WireWriter();

export function respond<T>(call: Call, codec: MessageCodec<T>, response: Written<T>): void {
  codec.encode(writer, response);
  call.write(writer.buffer, 0, writer.at);
}
