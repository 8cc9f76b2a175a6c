export type {
  Grant,
  LightBacklog,
  PolicyEntry,
  PopGroupState,
  PopQueueState,
  StoredUser,
  TenantChange,
  TenantInfo,
  UserInfo,
} from '../protocol/bodies/mod.ts';
export { clusterUseOf, type TenantUse } from '../protocol/bodies/mod.ts';
export type { Credentials } from '../protocol/mod.ts';
export { Failure, type FailureName, roleCredentials } from '../protocol/mod.ts';
export type { ClientCredentials } from '../remoting/mod.ts';
export { RemoteRefusal, type TlsOptions } from '../remoting/mod.ts';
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
export { BrokerInspector, type OffsetRange } from './admin/broker-inspector.ts';
export {
  type ControllerState,
  DirectAdmin,
  type GroupConfig,
  type GroupQueue,
  newGroupConfig,
  type ReplicasByGroup,
  type TopicUpdate,
} from './admin/direct-admin.ts';
export { type CommittedOffset, isOwnGroup, topicKind } from './admin/direct-answers.ts';
export { type ElectionLoss, lossOfElection } from './admin/election-loss.ts';
export {
  findGroupAttribute,
  type GroupMember,
  type GroupMembers,
  type GroupSubscription,
  withAttributes,
} from './admin/group-answers.ts';
export type {
  ConnectedProducer,
  DirectConsumption,
  GroupEntry,
  QueueTimes,
} from './admin/group-inspector.ts';
export type {
  AssignedQueue,
  MemberState,
  Rates,
  ReplicaState,
  Replication,
  TopicConsumeStats,
} from './admin/inspector-answers.ts';
export type {
  LiteClientQuery,
  LiteClientState,
  LiteLag,
  LiteLagQuery,
  LiteParent,
  LiteTopicLag,
  LiteTopicState,
} from './admin/lite-inspector.ts';
export {
  type KeyQuery,
  type MessagePage,
  MessageSearch,
  type PageQuery,
  type SearchPosition,
} from './admin/message-search.ts';
export { type ControllerView, SurveyClient } from './admin/survey-client.ts';
export { UserAdmin, type UserSettings, type WholeUser } from './admin/user-admin.ts';
export { Consumer, type ConsumerOptions } from './consumer/consumer.ts';
export type { StartFrom } from './consumer/queue-consumer.ts';
export { Reader, type ReaderOptions } from './consumer/reader.ts';
export type { Filter } from './consumer/subscription.ts';
export {
  type BegunRecord,
  byTls,
  type HeldQueue,
  type Stretch,
  type TopicWish,
  type TopicWork,
} from './deprecated.ts';
export {
  type MessageQueue,
  type OutgoingMessage,
  type ReceivedMessage,
  type SendResult,
  type SendStatus,
  showQueue,
} from './messages/message.ts';
export {
  type ConsumedRecord,
  type ConsumeStartedRecord,
  parseTrace,
  type TraceRecord,
} from './messages/trace-records.ts';
export { Producer, type ProducerOptions } from './producer/producer.ts';
export type { SendOptions } from './producer/sender.ts';
export type { ClientOptions } from './session/options.ts';
export type { BrokerRoute, QueueRoute, TopicRoute } from './session/route.ts';
export { withCredentials, withTls } from './session/start-arguments.ts';
export type { TransactionChecker } from './transactions/checks.ts';
export type { Decision } from './transactions/decision.ts';
export type { TransactionMessage } from './transactions/half-payload.ts';
export {
  type LocalTransaction,
  TransactionProducer,
  type TransactionProducerOptions,
  type TransactionResult,
} from './transactions/transaction-producer.ts';
