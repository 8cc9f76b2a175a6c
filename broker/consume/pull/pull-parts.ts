/** The types that an active pull uses: its dependencies, and the parameters of the request. */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type { DeliveryStore } from '../../../store/mod.ts';
import type { DividedPull } from '../../clients/consumer-versions.ts';
import type { DeliveryCounts } from '../../clients/delivery-counts.ts';
import type { HeldMemory } from '../../clients/held-memory.ts';
import type { LongPolling } from '../../clients/long-polling.ts';
import type { LostOffsets } from '../../clients/lost-offsets/lost-offsets.ts';
import type { Pullers } from '../../clients/readers/pullers.ts';
import type { BrokerConfig } from '../../config.ts';
import type { RateQuotas } from '../../security/quotas/rate-quotas.ts';
import type { BrokerRole } from '../../storing/role.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { ColdReads } from './cold-reads.ts';
import type { Asked, Outcome } from './pull-answer.ts';
import type { ZoneReads } from './zone-reads.ts';

export type PullTimes = (
  code: number,
  isLite: boolean,
  wasHeld: boolean,
  durationMs: number,
) => void;

export interface PullParts {
  readonly clock: Clock;
  readonly times: PullTimes;
  readonly config: BrokerConfig;
  readonly role: Pick<BrokerRole, 'leavesToMaster'>;
  readonly store: DeliveryStore;
  readonly offsets: ConsumerOffsets;
  readonly lostOffsets: LostOffsets;
  readonly pullers: Pullers;
  readonly polling: LongPolling;
  readonly heldMemory: HeldMemory;
  readonly delivered: DeliveryCounts;
  readonly coldReads: ColdReads;
  readonly quotas: RateQuotas;
  readonly zoneReads: ZoneReads;
}

export interface PullParameters extends Asked {
  readonly connection: ServerConnection;
  readonly queueId: number;
  readonly offset: number;
  readonly messagesMax: number;
  readonly isLarge: boolean;
  readonly bytesMax: number;
  readonly startMs: number;
  /** 0 if the pull must not wait. */
  readonly deadlineMs: number;
  readonly divided?: DividedPull;
  /** Changes the outcome, as for a logical queue of a static topic. */
  readonly translate?: (outcome: Outcome) => Outcome;
}
