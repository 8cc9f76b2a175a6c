/** What a broker shows of tiered storage: metrics, and texts for the operator. */
import type { Clock } from '../../../runtime/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';

type Counts = Readonly<Record<string, number>>;

export interface TierState {
  /** Number of files that have objects in the bucket. */
  readonly files: number;
  readonly borrowedFiles: number;
  readonly storedBytes: number;
  readonly waitingBytes: number;
  /** The store time of the oldest record that is not uploaded. */
  readonly oldestWaitingMs: number | undefined;
  /** The time since which a closed file has been waiting for its upload. */
  readonly dueMs: number | undefined;
  readonly requests: Counts;
  readonly transferredBytes: Counts;
  readonly lookups: Readonly<Record<'hits' | 'misses', number>>;
  readonly failures: number;
  readonly failure: string | undefined;
  /** Why expired objects stay in a bucket with versions. */
  readonly versionsProblem: string | undefined;
}

export function observeTier(metrics: BrokerMeter, clock: Clock, state: () => TierState): void {
  const one = (value: number) => [{ labels: {}, value }];
  const since = (timeMs = clock.wallMs()) => one(Math.max(0, clock.wallMs() - timeMs) / 1000);
  const by = <Name extends string>(name: Name, counts: Counts) =>
    Object.entries(counts).map(([label, value]) => ({
      labels: { [name]: label } as Record<Name, string>,
      value,
    }));
  metrics.gantry_tier_requests_total.observe(() => by('operation', state().requests));
  metrics.gantry_tier_transferred_bytes_total.observe(() =>
    by('operation', state().transferredBytes),
  );
  metrics.gantry_tier_cache_lookups_total.observe(() => by('result', state().lookups));
  metrics.gantry_tier_failures_total.observe(() => one(state().failures));
  metrics.gantry_tier_stored_bytes.observe(() => one(state().storedBytes));
  metrics.gantry_tier_borrowed_files.observe(() => one(state().borrowedFiles));
  metrics.gantry_tier_waiting_bytes.observe(() => one(state().waitingBytes));
  metrics.gantry_tier_waiting_age_seconds.observe(() => since(state().oldestWaitingMs));
  metrics.gantry_tier_overdue_seconds.observe(() => since(state().dueMs));
}

export function tierInfo(state: TierState): Record<string, string> {
  const entries = Object.entries({
    tierFiles: state.files,
    tierBorrowedFiles: state.borrowedFiles,
    tierStoredBytes: state.storedBytes,
    tierWaitingBytes: state.waitingBytes,
    tierOldestWaitingTimestamp: state.oldestWaitingMs,
    tierDueTimestamp: state.dueMs,
    tierRequests: Object.values(state.requests).reduce((sum, count) => sum + count, 0),
    tierCacheHits: state.lookups.hits,
    tierCacheMisses: state.lookups.misses,
    tierFailure: state.failure,
    tierVersionsProblem: state.versionsProblem,
  });
  return Object.fromEntries(
    entries.flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  );
}
