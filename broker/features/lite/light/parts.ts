/** The dependencies that the modules for light queues and lite topics share. */
import type { Clock, Log } from '../../../../runtime/mod.ts';
import type { QueueStore, SearchStore } from '../../../../store/mod.ts';
import type { Consumers } from '../../../clients/consumers.ts';
import type { DeliveryCounts } from '../../../clients/delivery-counts.ts';
import type { HeldMemory } from '../../../clients/held-memory.ts';
import type { LongPolling } from '../../../clients/long-polling.ts';
import type { LostOffsets } from '../../../clients/lost-offsets/lost-offsets.ts';
import type { BrokerConfig } from '../../../config.ts';
import type { ReceiveQuotas } from '../../../security/quotas/receive-quotas.ts';
import type { Admission } from '../../../storing/admission.ts';
import type { Intake } from '../../../storing/intake.ts';
import type { LogTables } from '../../../storing/journal/log-tables.ts';
import type { BrokerRole } from '../../../storing/role.ts';
import type { RequireShare } from '../../../tables/files/table-limit.ts';
import type { SubscriptionGroups } from '../../../tables/groups/subscription-groups.ts';
import type { ConsumerOffsets, KeptCommits } from '../../../tables/offsets/consumer-offsets.ts';
import type { Losses } from '../../../tables/offsets/losses.ts';
import type { Topics } from '../../../tables/topics/topics.ts';
import type { LightReads } from '../../tier/light/light-reads.ts';

export interface LightParts {
  readonly store: QueueStore & SearchStore;
  readonly tiering: { readonly light: LightReads | undefined };
  readonly clock: Clock;
  readonly log: Log;
  readonly config: BrokerConfig;
  readonly memoryBytes: number;
  readonly requireShare: RequireShare;
  readonly role: Pick<BrokerRole, 'isMaster' | 'isNew' | 'isStandby'>;
  readonly intake: Intake;
  readonly admission: Admission;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  /** The offsets of ordinary topics. Light queue offsets from RocketMQ also land in this table. */
  readonly offsets: ConsumerOffsets;
  readonly lostOffsets: LostOffsets;
  readonly losses: Pick<Losses, 'takeUntold'>;
  readonly quotas: ReceiveQuotas;
  readonly consumers: Consumers;
  readonly polling: LongPolling;
  readonly heldMemory: HeldMemory;
  readonly delivered: DeliveryCounts;
  readonly logTables: LogTables;
  /** Resolves when the changes of `offsets` are safe. */
  readonly whenOffsetsSafe: () => Promise<void>;
  readonly findSlaveCommits: () => KeptCommits | undefined;
  readonly schedule: () => void;
}
