export { resourceOf } from '../access/mod.ts';
export { describeCause, generationOf, REMOVAL_SHOWN_MS } from '../protocol/bodies/mod.ts';
export { describeRestoreRoom, findRestoreRoom } from '../protocol/mod.ts';
export { AdminError, type AdminErrorCode } from './admin-error.ts';
export { type LoadResult, runLoad, STAMP_BYTES } from './bench/load.ts';
export {
  applyForcedElection,
  applyHandOver,
  type ForcedElectionPreview,
  type ForcedElectionRequest,
  type HandOverPreview,
  type HandOverRequest,
  type NewMaster,
  previewForcedElection,
  previewHandOver,
} from './brokers/elections.ts';
export {
  type BrokerProcess,
  type BrokerSelection,
  type ClusterSelection,
  lookUpMasters,
  type Masters,
  requireBrokers,
  requireMasters,
  requireMastersOfOneCluster,
  withMasters,
} from './brokers/masters.ts';
export {
  DISK_MARGINS,
  findTierFacts,
  isNearRefusal,
  type RetentionFacts,
  retentionFactsOf,
  type TierFacts,
  UPLOAD_OVERDUE_MS,
  USUAL_REFUSE_RATIO,
} from './brokers/runtime-facts.ts';
export {
  type BrokerSettings,
  type ChangedBroker,
  changeBrokerSettings,
  readBrokerSettings,
  type SettingChange,
} from './brokers/settings.ts';
export {
  type BrokerDescription,
  type BrokerState,
  type BrokerSummary,
  describeBrokers,
  listBrokers,
} from './brokers/status.ts';
export {
  findLackOfRoom,
  findUsedDisk,
  isBefore04,
  runsBefore04,
  type UsedDisk,
} from './brokers/upgrade-room.ts';
export { type Connection, type ConnectOptions, connect } from './connection.ts';
export { isResent } from './dead-letters/dead-letter.ts';
export type { ResendResult } from './dead-letters/letter-sender.ts';
export {
  countDeadLetters,
  type DeadLetter,
  type DeadLetterCount,
  type DeadLetterList,
  listDeadLetters,
  requireDeadLetters,
} from './dead-letters/list.ts';
export {
  applyResend,
  type DeadLetterFilter,
  type DeadLetterSelection,
  previewResend,
  type ResendPreview,
} from './dead-letters/resend.ts';
export type { DelayedMessage, DelayedQuery } from './delayed/delay-queues.ts';
export {
  applyRecall,
  countDelayed,
  type DelayedCount,
  type DelayedList,
  listDelayed,
  previewRecall,
  type RecallPreview,
} from './delayed/delayed-messages.ts';
export { type Facts, type Finding, type FindingRow, findingOf } from './findings/finding.ts';
export { type ProblemKind, problemTexts } from './findings/problem-texts.ts';
export { findProblems, findTableProblems, type Survey } from './findings/problems.ts';
export {
  applyCanaryChange,
  type CanaryPreview,
  type CanaryStart,
  previewCanaryEnd,
  previewCanaryStart,
} from './groups/canary.ts';
export { canaryAttributesOf, canaryRemovalOf, findCanaryProblem } from './groups/canary-rule.ts';
export type { Canary, CanaryPhase } from './groups/canary-state.ts';
export {
  applyGroupDeletion,
  createGroup,
  type GroupChange,
  type GroupDeletion,
  type GroupDeletionPreview,
  previewGroupDeletion,
  updateGroup,
} from './groups/changes.ts';
export type { GroupSettings } from './groups/configs.ts';
export {
  describeGroup,
  type GroupDescription,
  type GroupSummary,
  listGroups,
  readGroupSettings,
  type TopicLag,
} from './groups/description.ts';
export {
  type GroupLag,
  type GroupLiteLag,
  type QueueLag,
  readLiteLag,
  readProgress,
} from './groups/lag.ts';
export {
  describeMembers,
  type MemberReport,
  type MembersQuery,
  type MembersReport,
  type QueueAssignment,
  versionName,
} from './groups/members.ts';
export {
  applyOffsetReset,
  type OffsetMove,
  type OffsetReset,
  type OffsetResetPreview,
  previewOffsetReset,
} from './groups/offset-reset.ts';
export { describeRetries, type RetrySchedule } from './groups/retries.ts';
export { withPlainBodies, withPlainBody } from './messages/bodies.ts';
export {
  type ConsumeNowRequest,
  type ConsumeNowResult,
  consumeNow,
} from './messages/consume-now.ts';
export {
  type ConsumeListener,
  type ConsumeRequest,
  type ConsumeResult,
  consumeMessages,
} from './messages/consuming.ts';
export { mayBeCut } from './messages/copies.ts';
export type { Delivery } from './messages/delivery.ts';
export { type LifeQuery, type MessageLife, readMessageLife } from './messages/life.ts';
export type { LifeStep } from './messages/life-steps.ts';
export { listMessages, type MessageList, type MessageRange } from './messages/list.ts';
export { failuresOf, originOf } from './messages/origin.ts';
export {
  type MessageFilter,
  type MessageScan,
  readAllMessages,
  scanMessages,
} from './messages/scanning.ts';
export {
  findMessagePage,
  findMessagesByKey,
  type MessageLookup,
  requireMessages,
} from './messages/search.ts';
export { type SendRequest, sendMessages } from './messages/sending.ts';
export {
  type ConsumeStep,
  type TraceQuery,
  type TraceStep,
  traceMessage,
  traceSteps,
} from './messages/trace.ts';
export { type MessageTrack, trackMessage } from './messages/tracking.ts';
export {
  listProducers,
  type ProducerList,
  type ProducerQuery,
  type ProducerSummary,
  type RecentSender,
} from './producers/list.ts';
export {
  discardLoss,
  type Loss,
  type ResendReport,
  readGroupLosses,
  readLosses,
  readLostMessages,
  resendLoss,
} from './sites/lost-messages.ts';
export {
  judgeSite,
  readSiteGroups,
  type SiteConnection,
  type SiteGroup,
} from './sites/site-groups.ts';
export { applyPromotion, previewPromotion, switchOver } from './sites/take-over.ts';
export { Surveyor, type SurveyorOptions } from './survey/surveyor.ts';
export type { Gap, GroupRow, Tables, TopicRow } from './survey/tables.ts';
export type { BrokerGroup, Topology } from './survey/topology.ts';
export { cleanupOf, liteExpirationOf, MESSAGE_TYPES } from './topics/attributes.ts';
export {
  applyTopicDeletion,
  createTopic,
  PERMISSIONS,
  previewTopicDeletion,
  showPermission,
  type TopicChange,
  type TopicDeletionPreview,
  type TopicSettings,
  updateTopic,
} from './topics/changes.ts';
export {
  describeQueues,
  describeRoute,
  describeTopic,
  findSimilarTopic,
  isTopicMissing,
  listTopics,
  type QueueSummary,
  type RouteEntry,
  type TopicSummary,
} from './topics/description.ts';
export type { QueuePosition, QueueSelection } from './topics/queues.ts';
export { type RatesQuery, readTopicRates, type TopicRates } from './topics/rates.ts';
export type { HalfMessage } from './transactions/half-messages.ts';
export {
  applyTransactionCheck,
  applyTransactionDecision,
  countTransactions,
  listTransactions,
  previewTransactionCheck,
  type TransactionCheck,
  type TransactionCheckPreview,
  type TransactionCount,
  type TransactionState,
} from './transactions/open-transactions.ts';
export { changeUsers, forgetBrokerGroup, isRefused } from './users/changes.ts';
export { type FoundUsers, usersOfPlainAcl } from './users/plain-acl.ts';
export {
  applyImport,
  type ImportedUser,
  previewImport,
  readUsers,
  requireAllGroups,
} from './users/take-over.ts';
export { listOwnLimits, listTenants, type OwnLimitsRow, type TenantRow } from './users/tenants.ts';
export {
  type AccessVerdict,
  checkAccess,
  createUser,
  listRules,
  listUsers,
  type RuleRow,
  type UserRow,
} from './users/users.ts';
export { readCanary } from './verdicts/canary-status.ts';
export {
  type DiagnosedMember,
  type DiagnosedQueue,
  type Diagnosis,
  type DiagnosisQuery,
  diagnoseGroup,
} from './verdicts/diagnosis.ts';
export { type VerdictKind, verdictTexts } from './verdicts/texts.ts';
export type { Verdict } from './verdicts/verdict.ts';
