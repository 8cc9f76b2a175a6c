/** Parses what a broker reports about retention, tiered storage and open transactions. No I/O. */
import {
  REMOVED_UNREAD_KEY,
  type RemovedUnread,
  removedUnreadTable,
} from '../../protocol/bodies/mod.ts';

/** The used share of a disk above which a broker refuses sends, if it does not report its own. */
export const USUAL_REFUSE_RATIO = 0.9;
/** How far below the refusal of sends a disk counts as filling, and as almost full. */
export const DISK_MARGINS = { filling: 0.1, almostFull: 0.02 } as const;

export interface RetentionFacts {
  /** The used share of the store's fullest disk. RocketMQ reports only the disk of the log. */
  readonly usedRatio?: number;
  /** The used share of that disk above which sends are refused. */
  readonly refuseRatio: number;
  /** The size of that disk. */
  readonly totalBytes?: number;
  /** When sends will be refused (infinite: never), and how fast room is lost. Absent if unknown. */
  readonly forecast?: { readonly fullInMs: number; readonly bytesPerSecond: number };
  /** Who keeps the oldest file of the log, in words. It may name a group and a topic. */
  readonly blocker?: string;
  /** The latest removals of unread messages, newest first. */
  readonly removals: readonly RemovedUnread[];
}

export function retentionFactsOf(info: ReadonlyMap<string, string> | undefined): RetentionFacts {
  const blocker = info?.get('retentionBlockedBy');
  const removed = info?.get(REMOVED_UNREAD_KEY);
  const used = info?.get('diskFillRatio');
  return {
    ...(info && roomOf(info)),
    ...(used && { usedRatio: Number(used) }),
    refuseRatio: Number(info?.get('diskRefuseRatio') ?? USUAL_REFUSE_RATIO),
    ...(blocker && { blocker }),
    removals: removed === undefined ? [] : removedUnreadTable.decode(Buffer.from(removed)).entries,
  };
}

function roomOf(
  info: ReadonlyMap<string, string>,
): Pick<RetentionFacts, 'forecast' | 'totalBytes'> {
  const total = info.get('diskTotalBytes');
  const fullIn = info.get('diskFullInSeconds');
  const bytesPerSecond = Number(info.get('diskFillBytesPerSecond') ?? 0);
  return {
    ...(total && { totalBytes: Number(total) }),
    ...(fullIn && { forecast: { fullInMs: Number(fullIn) * 1000, bytesPerSecond } }),
  };
}

/** Whether the disk is within `margin` of the refusal of sends. Brokers report whole percents. */
export function isNearRefusal(usedRatio: number, refuseRatio: number, margin: number): boolean {
  return usedRatio > Number((refuseRatio - margin).toFixed(4));
}

const HOUR_MS = 3_600_000;

/** An upload is overdue after this time. The alert `GantryTierUploadOverdue` has the same limit. */
export const UPLOAD_OVERDUE_MS = 15 * 60_000;

export interface TierFacts {
  /** Number of log files that have objects in the bucket. */
  readonly files: number;
  /** Number of files that are still read from another cluster's folder in the bucket. */
  readonly borrowedFiles: number;
  readonly storedBytes: number;
  /** Size of the log that is not uploaded yet, including the file that is being written. */
  readonly waitingBytes: number;
  /** The store time of the oldest message that is not uploaded. */
  readonly oldestWaitingTimestamp: number | null;
  /** The time at which a completed log file began to wait for its upload. */
  readonly dueTimestamp: number | null;
  readonly requests: number;
  readonly cacheHits: number;
  readonly cacheMisses: number;
  /** Why the last attempt failed. */
  readonly failure: string | null;
}

export function findTierFacts(
  info: ReadonlyMap<string, string> | undefined,
): TierFacts | undefined {
  if (info?.has('tierFiles') !== true) return undefined;
  const count = (key: string): number => Math.round(Number(info.get(key))) || 0;
  return {
    files: count('tierFiles'),
    borrowedFiles: count('tierBorrowedFiles'),
    storedBytes: count('tierStoredBytes'),
    waitingBytes: count('tierWaitingBytes'),
    oldestWaitingTimestamp: count('tierOldestWaitingTimestamp') || null,
    dueTimestamp: count('tierDueTimestamp') || null,
    requests: count('tierRequests'),
    cacheHits: count('tierCacheHits'),
    cacheMisses: count('tierCacheMisses'),
    failure: info.get('tierFailure') ?? null,
  };
}

/** How long a broker with these settings keeps messages, unless the topic sets `retention.hours`. */
export function retentionMsOf(settings: ReadonlyMap<string, string>): number | null {
  const onDisk = Number(settings.get('fileReservedTime'));
  const inBucket = settings.get('tierEndpoint') ? Number(settings.get('tierRetentionHours')) : 0;
  return Number.isNaN(onDisk) ? null : Math.max(onDisk, inBucket || 0) * HOUR_MS;
}

export interface TransactionFacts {
  readonly givenUp: number;
  /** The age of the oldest open transaction that is not given up; 0 if there is none. */
  readonly oldestOpenMs: number;
}

/** Undefined if the broker reports no undecided transaction. */
export function findTransactionFacts(
  info: ReadonlyMap<string, string> | undefined,
): TransactionFacts | undefined {
  const givenUp = Number(info?.get('givenUpTransactions') ?? 0);
  const oldestOpenMs = Number(info?.get('oldestOpenTransactionMs') ?? 0);
  return givenUp > 0 || oldestOpenMs > 0 ? { givenUp, oldestOpenMs } : undefined;
}
