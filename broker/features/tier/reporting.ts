/** What a broker shows of tiered storage: metrics, failures, and texts for the operator. */

import { BucketError } from '../../../network/bucket/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { type Clock, DiskError, type Runtime, SampledWarning } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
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

/** How long a read failure is shown. It needs a time limit, because no retry may come to clear it. */
const READ_SHOWN_MS = 60_000;
const EXPECTED = [BucketError, DiskError, StoreError, Failure];

/** Counts and logs the failures, and remembers the reasons of ongoing failures. */
export class TierFailures {
  count = 0;
  readonly #runtime: Runtime;
  readonly #warning: SampledWarning;
  readonly #ofJobs = new Map<string, string>();
  #ofRead = { reason: '', untilMs: Number.NEGATIVE_INFINITY };

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#warning = new SampledWarning(runtime, 'Tiered storage fails; trying again');
  }

  get reason(): string | undefined {
    const { reason, untilMs } = this.#ofRead;
    const [ofJob] = this.#ofJobs.values();
    return ofJob ?? (this.#runtime.clock.monotonicMs() < untilMs ? reason : undefined);
  }

  /** Records a failure of the background job `job`, or of a read if `job` is undefined. */
  note(error: unknown, job?: string): void {
    const { clock, internalErrors } = this.#runtime;
    const isExpected = EXPECTED.some((kind) => error instanceof kind);
    const reason = isExpected ? (error as Error).message : 'internal error; see the log';
    this.count++;
    if (job !== undefined) this.#ofJobs.set(job, reason);
    else this.#ofRead = { reason, untilMs: clock.monotonicMs() + READ_SHOWN_MS };
    if (isExpected) this.#warning.raise({ reason });
    else internalErrors.contain('tiered storage', error, {});
  }

  /** Call this on a new master: a read may have failed only because it was a replica. */
  clearRead(): void {
    this.#ofRead.untilMs = Number.NEGATIVE_INFINITY;
  }

  clear(job: string): void {
    this.#ofJobs.delete(job);
  }
}
