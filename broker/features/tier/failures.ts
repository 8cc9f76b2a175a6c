/** Counts and logs the failures of tiered storage, and remembers the reasons of ongoing failures. */
import { BucketError } from '../../../network/bucket/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { DiskError, type Runtime, SampledWarning } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';

/** How long a read failure is shown. It needs a time limit, because no retry may come to clear it. */
const READ_SHOWN_MS = 60_000;
const EXPECTED = [BucketError, DiskError, StoreError, Failure];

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
