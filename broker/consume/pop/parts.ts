/** The parts of a broker that POP uses. */

import type { Host } from '../../../protocol/mod.ts';
import { type Clock, type InternalErrors, type Log, type Random } from '../../../runtime/mod.ts';
import type { ConsumeQueue, DeliveryStore, QueueStore } from '../../../store/mod.ts';
import type { ConsumerVersions } from '../../clients/consumer-versions.ts';
import type { Consumers } from '../../clients/consumers.ts';
import type { DeliveryCounts } from '../../clients/delivery-counts.ts';
import type { MemberFilters } from '../../clients/filters/member-filters.ts';
import type { HeldMemory } from '../../clients/held-memory.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { DiskLimits } from '../../security/limits.ts';
import type { ReceiveQuotas } from '../../security/quotas/receive-quotas.ts';
import type { TimerCounts } from '../../send/timers/timer-counts.ts';
import type { Timers } from '../../send/timers/timers.ts';
import type { Admission } from '../../storing/admission.ts';
import type { Intake } from '../../storing/intake.ts';
import type { LogTables } from '../../storing/journal/log-tables.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { Losses } from '../../tables/offsets/losses.ts';
import type { OffsetLimit } from '../../tables/offsets/offset-limit.ts';
import type { RetryOwners } from '../../tables/offsets/retry-owners.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { OrderTable } from './order-table.ts';

export interface PopParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly random: Random;
  readonly config: BrokerConfig;
  readonly role: { leavesToMaster(queue: ConsumeQueue, offset: number): boolean };
  readonly host: Host;
  readonly store: QueueStore & DeliveryStore;
  readonly intake: Intake;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly versions: ConsumerVersions;
  readonly filters: Pick<MemberFilters, 'note'>;
  readonly consumers: Pick<Consumers, 'findClientId'>;
  readonly offsets: ConsumerOffsets;
  readonly losses: Pick<Losses, 'takeUntold'>;
  readonly offsetLimit: OffsetLimit;
  readonly retryOwners: RetryOwners;
  readonly diskLimits: DiskLimits;
  readonly quotas: ReceiveQuotas;
  readonly heldMemory: HeldMemory;
  readonly orders: OrderTable;
  readonly timers: Pick<Timers, 'findWaiting'> | undefined;
  readonly timerCounts: TimerCounts;
  readonly metrics: BrokerMeter;
  readonly admission: Pick<Admission, 'whyUnsafe'>;
  readonly delivered: Pick<DeliveryCounts, 'pulled' | 'spans'>;
  readonly logTables: LogTables;
  readonly schedule: () => void;
}
