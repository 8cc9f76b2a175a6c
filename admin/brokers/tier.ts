/** What a broker says about tiered storage. Pure. */

const HOUR_MS = 3_600_000;

/** An upload is overdue after this time. The alert `GantryTierUploadOverdue` has the same limit. */
export const UPLOAD_OVERDUE_MS = 15 * 60_000;

export interface TierFacts {
  /** Files of the log that have objects in the bucket. */
  readonly files: number;
  /** The files that are still read from the folder of another cluster. */
  readonly borrowedFiles: number;
  readonly storedBytes: number;
  /** The part of the log that is not uploaded, including the open file. */
  readonly waitingBytes: number;
  /** The store time of the oldest message that is not uploaded. */
  readonly oldestWaitingTimestamp: number | null;
  /** Since when a closed file has waited for its upload. */
  readonly dueTimestamp: number | null;
  readonly requests: number;
  readonly cacheHits: number;
  readonly cacheMisses: number;
  /** Why the last attempt failed. */
  readonly failure: string | null;
}

/** Reads a broker's runtime info. Returns undefined if the broker does not use tiered storage. */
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

/** How long a broker with these settings serves the messages of a topic without `retention.hours`. */
export function retentionMsOf(settings: ReadonlyMap<string, string>): number | null {
  const onDisk = Number(settings.get('fileReservedTime'));
  const inBucket = settings.get('tierEndpoint') ? Number(settings.get('tierRetentionHours')) : 0;
  return Number.isNaN(onDisk) ? null : Math.max(onDisk, inBucket || 0) * HOUR_MS;
}
