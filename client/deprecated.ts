/**
 * Former names of exports, kept so that programs that use them still compile and run. Deprecated
 * options and methods are declared next to their replacements.
 */
import type { OffsetRange } from './admin/calls/messages.ts';
import type { TopicUpdate } from './admin/calls/topics.ts';
import { DirectAdmin } from './admin/direct-admin.ts';
import type { AssignedQueue, TopicConsumeStats } from './admin/member-state.ts';
import type { ConsumeStartedRecord } from './messages/trace-records.ts';
import { withTls } from './session/start-arguments.ts';

/** @deprecated Use `DirectAdmin`. */
export const BrokerInspector = DirectAdmin;
/** @deprecated Use `DirectAdmin`. */
export type BrokerInspector = DirectAdmin;

/** @deprecated Use `DirectAdmin`. */
export const UserAdmin = DirectAdmin;
/** @deprecated Use `DirectAdmin`. */
export type UserAdmin = DirectAdmin;

/** @deprecated Use `withTls`. */
export const byTls = withTls;

/** @deprecated Use `ConsumeStartedRecord`. */
export type BegunRecord = ConsumeStartedRecord;

/** @deprecated Use `AssignedQueue`. */
export type HeldQueue = AssignedQueue;

/** @deprecated Use `OffsetRange`. */
export type Stretch = OffsetRange;

/** @deprecated Use `TopicUpdate`. */
export type TopicWish = TopicUpdate;

/** @deprecated Use `TopicConsumeStats`. */
export type TopicWork = TopicConsumeStats;
