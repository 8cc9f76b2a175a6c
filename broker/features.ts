/**
 * All features of a broker. They open in this order, so a feature can use those above it. The kernel
 * calls their hooks in the same order (`kernel/hooks.ts`).
 */
import { actingMaster } from './acting/feature.ts';
import { openAdmin } from './admin/feature.ts';
import { backup } from './backup/feature.ts';
import { openCanary } from './canary/feature.ts';
import { openClients } from './clients/feature.ts';
import { openDeadLetters } from './dead-letters/feature.ts';
import { openDelays } from './delays/feature.ts';
import { openGroupAddress } from './failover/feature.ts';
import type { ListedFeature } from './kernel/hooks.ts';
import { openKeyRotation } from './keys/feature.ts';
import { openTenants } from './limits/feature.ts';
import { openLite } from './lite/feature.ts';
import { openPop } from './pop/feature.ts';
import { openPull } from './pulling/feature.ts';
import { openQueues } from './queues/feature.ts';
import { openReplication } from './replication/feature.ts';
import { openRetention } from './retention/feature.ts';
import { openSend } from './sending/feature.ts';
import { openSite } from './site/feature.ts';
import { openStaticTopics } from './static-topics/feature.ts';
import { openTier } from './tier/feature.ts';
import { openTimers } from './timers/feature.ts';
import { openTelemetry } from './tracing/feature.ts';
import { openTransactions } from './transactions/feature.ts';
import { openUsers } from './users/feature.ts';

/** What every RocketMQ client and tool expects of a broker. */
const base: readonly ListedFeature[] = [
  openCanary,
  openRetention,
  openClients,
  openDelays,
  openTimers,
  openTransactions,
  openSend,
  openPull,
  openPop,
  openQueues,
  openStaticTopics,
  openUsers,
  openReplication,
  openAdmin,
];

/** A broker works without any of these. A test removes each of them. */
export const optionalFeatures = {
  telemetry: openTelemetry,
  tenants: openTenants,
  backup,
  tier: openTier,
  keyRotation: openKeyRotation,
  lite: openLite,
  deadLetters: openDeadLetters,
  site: openSite,
  actingMaster,
  groupAddress: openGroupAddress,
} satisfies Record<string, ListedFeature>;

export const features: readonly ListedFeature[] = [...base, ...Object.values(optionalFeatures)];
