/** The types of the API's answers, derived from the schemas of the server. */

import type { Shape } from '../../admin/shapes/mod.ts';
import type * as clients from '../api/answers/clients.ts';
import type * as cluster from '../api/answers/cluster.ts';
import type * as messages from '../api/answers/messages.ts';

export type Session = Shape<typeof cluster.session>;
export type Overview = Shape<typeof cluster.overview>;
export type Finding = Shape<typeof cluster.finding>;
export type Gaps = Shape<typeof cluster.gaps>;
export type BrokerGroup = Shape<typeof cluster.brokerGroup>;
export type Replica = Shape<typeof cluster.replica>;
export type ReplicaEvent = Shape<typeof cluster.replicaEvent>;
export type TopicRow = Shape<typeof cluster.topicRow>;
export type GroupRow = Shape<typeof cluster.groupRow>;
export type History = Shape<typeof cluster.history>;
export type SearchHits = Shape<typeof cluster.searchHits>;
export type Settings = Shape<typeof cluster.settings>;
export type Tenants = Shape<typeof cluster.tenants>;
export type Users = Shape<typeof cluster.users>;
export type AuditRecords = Shape<typeof cluster.auditRecords>;
export type Topic = Shape<typeof clients.topic>;
export type LiteTopics = Shape<typeof clients.liteTopics>;
export type Group = Shape<typeof clients.group>;
export type Verdict = Shape<typeof clients.verdict>;
export type Stacks = Shape<typeof clients.stacks>;
export type Producers = Shape<typeof clients.producers>;
export type MessageSummary = Shape<typeof messages.messageSummary>;
export type MessageList = Shape<typeof messages.messageList>;
export type DeadLetterList = Shape<typeof messages.deadLetterList>;
export type MessageHits = Shape<typeof messages.messageHits>;
export type Message = Shape<typeof messages.message>;
export type Life = Shape<typeof messages.life>;
export type DelayedList = Shape<typeof messages.delayedList>;
export type TransactionList = Shape<typeof messages.transactionList>;
export type Preview = Shape<typeof messages.preview>;
export type Job = Shape<typeof messages.job>;

export interface Page<Row> {
  readonly timestamp: number;
  readonly rows: readonly Row[];
  readonly total: number;
  readonly gaps: Gaps;
}
