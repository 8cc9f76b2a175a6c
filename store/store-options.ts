/** The options of a store. The broker maps RocketMQ's configuration keys to these names. */

import { type DiskLevels, type Host, USUAL_LEVELS } from '../protocol/mod.ts';
import type { CompactionPolicy } from './compaction/compaction.ts';
import type { StoreOwner } from './files/owner.ts';
import { StoreError } from './files/store-error.ts';
import type { LightPolicy } from './light/light-queues.ts';
import type { ConfirmPolicy } from './log/confirm-offset.ts';
import type { ClockPolicy } from './log/expiry-clock.ts';
import type { FlushMode } from './log/flusher.ts';
import { UNIT_BYTES } from './queues/batch-unit.ts';
import { ENTRY_BYTES } from './queues/queue-entries.ts';
import type { ReadLimits } from './reading/queue-reader.ts';
import type { DiskPolicy } from './retention/disk-guard.ts';
import type { RemovalPolicy } from './retention/retention.ts';

/** What a store asks the program that has opened it. The store reads a member each time it needs it. */
export type StorePolicy = ClockPolicy & RemovalPolicy & DiskPolicy & CompactionPolicy & LightPolicy;

export interface StoreOptions {
  readonly policy?: StorePolicy | undefined;
  readonly folder: string;
  /** The log's folder; by default `commitlog` in the root. */
  readonly commitLogFolder?: string;
  /** Further folders for new files of the log. */
  readonly moreLogFolders?: readonly string[];
  /** Folders that may have files of the log, and get no new ones. */
  readonly readOnlyLogFolders?: readonly string[];
  /** The broker's id in its DLedger group; undefined if it is in no such group. */
  readonly dledgerId?: string | undefined;
  /** The folder of a DLedger log, if it is not the usual one. */
  readonly dledgerDataFolder?: string;
  /** If `dledgerId` is unset: true converts a DLedger log to a plain log, and false refuses it. */
  readonly takesDledgerLog?: boolean;
  /** The store's owner. If this is left out, the owner is not checked. */
  readonly owner?: StoreOwner;
  /** The name of the cluster from which `owner` may take over a restored store. */
  readonly restoredFrom?: string;
  /** The broker's address, which is written to each record. */
  readonly storeHost: Host;
  readonly commitLogFileBytes: number;
  readonly consumeQueueFileBytes: number;
  readonly batchQueueFileBytes: number;
  /** Whether new messages may name light queues that are not lite topics. */
  readonly hasLightQueues: boolean;
  readonly isIndexed: boolean;
  readonly indexSlots: number;
  readonly indexEntries: number;
  readonly bodyBytesMax: number;
  readonly flushMode: FlushMode;
  /**
   * Computes the confirm offset of a log with replicas. It is already used during recovery. By default,
   * the confirm offset is the written offset, or the flushed offset for `SYNC_FLUSH`.
   */
  readonly confirmBy?: ConfirmPolicy;
  /** Whether other brokers are known to have this log. See `RawLog.noteCopies`. */
  readonly hasCopies: boolean;
  /** Whether a master will resend the records that recovery cuts off the log. */
  readonly startsAsReplica: boolean;
  /** Whether new records get a seal (a checksum) even if the log has no replicas. */
  readonly sealsRecords: boolean;
  /** How fast a replicated log is scanned for damage. 0 turns the scan off. */
  readonly scanBytesPerSecond: number;
  readonly flushIntervalMs: number;
  /** Time between two checkpoints. It limits how much of the log is scanned after a crash. */
  readonly checkpointIntervalMs: number;
  readonly cleanIntervalMs: number;
  readonly reservedHours: number;
  readonly deleteHours: readonly number[];
  readonly mayCleanForcibly: boolean;
  readonly diskLevels: DiskLevels;
  readonly readLimits: ReadLimits;
  /** Whether the log is read from disk before consumers that are far behind ask for it. */
  readonly readsAhead: boolean;
  /** Memory for the tail of the log. */
  readonly tailBytes: number;
  /** Memory for the newest entries of all queues. */
  readonly queueMemoryBytes: number;
  /** Maximum number of messages that wait for confirmation. */
  readonly pendingMax: number;
  readonly openFilesMax: number;
  readonly delayLevelsMs: readonly number[];
  readonly compaction: {
    readonly intervalMs: number;
    /** Wanted sizes of the files; see `pairSizesOf`. */
    readonly recordsBytes: number;
    readonly unitsBytes: number;
    /** Memory for the keys of one compaction pass. */
    readonly tableBytesMax: number;
  };
}

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;

/** RocketMQ's defaults, except for a shorter flush interval. */
export const defaultStoreOptions: Omit<StoreOptions, 'folder' | 'storeHost'> = {
  commitLogFileBytes: 1024 ** 3,
  consumeQueueFileBytes: 6_000_000,
  batchQueueFileBytes: 13_800_000,
  hasLightQueues: false,
  isIndexed: true,
  indexSlots: 5_000_000,
  indexEntries: 20_000_000,
  bodyBytesMax: 4 * 1024 * 1024,
  flushMode: 'ASYNC_FLUSH',
  hasCopies: false,
  startsAsReplica: false,
  sealsRecords: false,
  scanBytesPerSecond: 4 * 1024 * 1024,
  flushIntervalMs: 10,
  checkpointIntervalMs: 10 * SECOND,
  cleanIntervalMs: 10 * SECOND,
  reservedHours: 72,
  deleteHours: [4],
  mayCleanForcibly: true,
  diskLevels: USUAL_LEVELS,
  readLimits: {
    bytesInMemory: 262_144,
    messagesInMemory: 32,
    bytesOnDisk: 262_144,
    messagesOnDisk: 32,
    memoryBytes: 1024 ** 3,
    filterBytes: 16_000,
  },
  readsAhead: true,
  tailBytes: 4 * 1024 * 1024,
  queueMemoryBytes: 16 * 1024 * 1024,
  pendingMax: 1 << 20,
  openFilesMax: 256,
  compaction: {
    intervalMs: 15 * MINUTE,
    recordsBytes: 100 * 1024 * 1024,
    unitsBytes: 10 * 1024 * 1024,
    tableBytesMax: 100 * 1024 * 1024,
  },
  delayLevelsMs: [
    SECOND,
    5 * SECOND,
    10 * SECOND,
    30 * SECOND,
    ...[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 30].map((minutes) => minutes * MINUTE),
    HOUR,
    2 * HOUR,
  ],
};

/** Minimum size of the tail, which should hold what replicas and waiting consumers read next. */
const TAIL_BYTES_MIN = 2 * 1024 * 1024;
/** The smallest log file that can hold a useful record. */
const COMMIT_LOG_FILE_BYTES_MIN = 4096;

export function requireValidOptions(options: StoreOptions): void {
  const { batchQueueFileBytes, commitLogFileBytes, consumeQueueFileBytes } = options;
  const { openFilesMax, storeHost, tailBytes } = options;
  const wrong = [
    commitLogFileBytes < COMMIT_LOG_FILE_BYTES_MIN &&
      `commitLogFileBytes is ${commitLogFileBytes}, expected at least ${COMMIT_LOG_FILE_BYTES_MIN}`,
    consumeQueueFileBytes % ENTRY_BYTES !== 0 &&
      `consumeQueueFileBytes is ${consumeQueueFileBytes}, expected a multiple of ${ENTRY_BYTES}`,
    batchQueueFileBytes % UNIT_BYTES !== 0 &&
      `batchQueueFileBytes is ${batchQueueFileBytes}, expected a multiple of ${UNIT_BYTES}`,
    tailBytes < TAIL_BYTES_MIN && `tailBytes is ${tailBytes}, expected at least ${TAIL_BYTES_MIN}`,
    openFilesMax < 16 && `openFilesMax is ${openFilesMax}, expected at least 16`,
    storeHost.address.length !== 4 &&
      storeHost.address.length !== 16 &&
      `storeHost has ${storeHost.address.length} bytes, expected 4 or 16`,
  ].filter((problem) => problem !== false);
  if (wrong.length > 0) {
    throw new StoreError('BadOption', `Cannot open ${options.folder}: ${wrong.join('; ')}`);
  }
}
