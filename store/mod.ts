/**
 * A message store in RocketMQ's disk format: one log of all messages, with queues and an index
 * derived from it.
 */
export { Append, Appended, type AppendStatus } from './append.ts';
export { BATCH_MESSAGES_MAX } from './batch-unit.ts';
export type { ConsumeQueue } from './consume-queue.ts';
export { Discarded } from './discarded.ts';
export type { StoreDisk, StoreDisks } from './disk-guard.ts';
export { EntryRun } from './entry-run.ts';
export { orEnd, syncOrEnd } from './fatal-sync.ts';
export type { FlushMode } from './flusher.ts';
export type { KeyQuery } from './message-index.ts';
export { MessageStore, STAGED_BYTES_MAX, type StoreFacts } from './message-store.ts';
export type { StoreObserver } from './observers.ts';
export { type LogOffset, type QueueOffset, queueOffset } from './offsets.ts';
export type { StoreRuntime } from './opening.ts';
export { ownerOf } from './owner.ts';
export { PropertyNames } from './property-names.ts';
export type { PropertyReader } from './property-reader.ts';
export { QueueQuery, QueueRead, type ReadLimits, type ReadStatus } from './reading.ts';
export { TOPIC_BYTES_MAX } from './record-layout.ts';
export type { LogUser } from './retention.ts';
export { StoreError, type StoreErrorCode } from './store-error.ts';
export { type DiskLevels, defaultStoreOptions, type StoreOptions } from './store-options.ts';
export type { StoredTopic } from './stored-topic.ts';
export type { Boundary } from './time-search.ts';
export type { ConfirmPolicy, Watermarks } from './watermarks.ts';
