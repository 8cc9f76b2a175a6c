/** What the packages `gantry` and `gantry-client` export. `mod.ts` adds what only our tools use. */

export type { ClientCredentials } from '../network/remoting/mod.ts';
export { RemoteRefusal, type TlsOptions } from '../network/remoting/mod.ts';
export type { Credentials } from '../protocol/mod.ts';
export { Failure, type FailureName } from '../protocol/mod.ts';
export { type Log, NetworkError, type Runtime } from '../runtime/mod.ts';
export { Admin, type ByBroker, type GroupRequest, type TopicRequest } from './admin/admin.ts';
export type {
  BrokerStatus,
  ClusterInfo,
  ConsumerProgress,
  QueueProgress,
  QueueStatus,
  TopicConfig,
  TopicDetails,
} from './admin/admin-answers.ts';
export type {
  LiteClientQuery,
  LiteClientState,
  LiteLag,
  LiteLagQuery,
  LiteParent,
  LiteTopicLag,
  LiteTopicState,
} from './admin/calls/lite.ts';
export type { OffsetRange } from './admin/calls/messages.ts';
export type { TopicUpdate } from './admin/calls/topics.ts';
export { DirectAdmin } from './admin/direct-admin.ts';
export type { GroupConfig } from './admin/group-config.ts';
export type { AssignedQueue, TopicConsumeStats } from './admin/member-state.ts';
export {
  type KeyQuery,
  type MessagePage,
  MessageSearch,
  type PageQuery,
  type SearchPosition,
} from './admin/message-search.ts';
export { PartialChange } from './admin/whole-cluster.ts';
export type { BaseConsumer } from './consumer/base-consumer.ts';
export { Consumer, type ConsumerOptions, type ConsumerStartOptions } from './consumer/consumer.ts';
export type { LoopOptions } from './consumer/inbox.ts';
export { LiteConsumer, type LiteConsumerOptions } from './consumer/lite-consumer.ts';
export type { LiteStart } from './consumer/lite-subscription.ts';
export type { MemberOptions, MessageHandler } from './consumer/member-options.ts';
export { PopConsumer, type PopConsumerOptions } from './consumer/pop-consumer.ts';
export type { PoppingOptions } from './consumer/popping.ts';
export type { OffsetStore } from './consumer/queue-consumer.ts';
export { Reader, type ReaderOptions, type ReaderStartOptions } from './consumer/reader.ts';
export { StuckMessage } from './consumer/stuck-message.ts';
export type { Filter, StartFrom } from './consumer/subscription.ts';
export type {
  MessageQueue,
  OutgoingMessage,
  OutgoingReply,
  Placement,
  ReceivedMessage,
  ReceivedReply,
  SendResult,
  SendStatus,
} from './messages/message.ts';
export type { ConsumeStartedRecord } from './messages/trace-records.ts';
export type { OpenTelemetry, Propagator, Span, Tracer } from './messages/tracing.ts';
export { UnconfirmedSend } from './messages/unconfirmed-send.ts';
export { Producer, type ProducerOptions } from './producer/producer.ts';
export { MissingReply } from './producer/requests.ts';
export type { SendOptions } from './producer/send-options.ts';
export type { StartOptions } from './session/abortable.ts';
export type { ProblemCode } from './session/causes.ts';
export { type ClientOptions, withTls } from './session/options.ts';
export { ClientProblem } from './session/problems.ts';
export type { BrokerRoute, QueueRoute, TopicRoute } from './session/route.ts';
export type { TransactionChecker } from './transactions/checks.ts';
export type { Decision } from './transactions/decision.ts';
export type { TransactionMessage } from './transactions/half-payload.ts';
export {
  type LocalTransaction,
  TransactionProducer,
  type TransactionProducerOptions,
  type TransactionResult,
} from './transactions/transaction-producer.ts';
