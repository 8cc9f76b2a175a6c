/**
 * Destroys expired objects in a bucket with versions, where a removal only hides them.
 *
 * Versions protect against a wrong removal, and that protection stays. An object goes only if it has
 * been hidden for a week, and if the broker's own retention no longer needs it. If the bucket's owner has
 * a lifecycle rule for these versions, or may have one, nothing goes.
 */
import { BucketError, type HiddenObject, type Versions } from '../../../network/bucket/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';

const HOUR_MS = 3_600_000;
const UNDO_MS = 7 * 24 * HOUR_MS;
const PAUSE_MS = { usual: 24 * HOUR_MS, afterProblem: HOUR_MS };
/** A folder is left after so many refusals. A lock holds some objects, a missing right holds all. */
const REFUSALS_MAX = 20;

export interface Sweep {
  readonly versions: Versions | undefined;
  readonly folders: readonly string[];
  /** Returns those of the objects that the retention no longer needs. */
  readonly findExpired: (objects: readonly HiddenObject[]) => Promise<readonly HiddenObject[]>;
  /** Why this broker destroys nothing; undefined if it may. */
  readonly whyKept?: string | undefined;
}

export class HiddenObjects {
  /** Why expired objects stay in the bucket. */
  problem: string | undefined;
  readonly #runtime: Pick<Runtime, 'clock' | 'log'>;
  readonly #cutoffMs: (ageMs: number) => number;
  #nextMs = 0;

  /** `cutoffMs` returns a time before which everything is older than `ageMs`. */
  constructor(runtime: Pick<Runtime, 'clock' | 'log'>, cutoffMs: (ageMs: number) => number) {
    this.#runtime = runtime;
    this.#cutoffMs = cutoffMs;
  }

  /** Does nothing until the last sweep is old enough. A failure of the bucket becomes the `problem`. */
  async sweep(sweep: Sweep): Promise<void> {
    const { clock, log } = this.#runtime;
    const { folders, versions } = sweep;
    if (versions === undefined || clock.monotonicMs() < this.#nextMs) return;
    let reason: string | undefined;
    for (const folder of folders) {
      const found = await this.#sweepFolder(sweep, versions, folder).catch(reasonOf);
      reason ??= found;
    }
    if (reason !== undefined && this.problem === undefined) {
      log.warn('Expired objects may stay in a bucket with versions', { reason });
    }
    this.problem = reason;
    this.#nextMs = clock.monotonicMs() + (reason ? PAUSE_MS.afterProblem : PAUSE_MS.usual);
  }

  /** Another broker sweeps now, and reports its own problem. */
  leave(): void {
    this.problem = undefined;
    this.#nextMs = 0;
  }

  /** Resolves with the reason why an expired object stays. */
  async #sweepFolder({ findExpired, whyKept }: Sweep, versions: Versions, folder: string) {
    if (!(await versions.keepsHidden(folder))) return undefined;
    const refusals: string[] = [];
    for await (const page of versions.listHidden(folder)) {
      const beforeMs = this.#cutoffMs(UNDO_MS);
      const old = page.filter(({ hiddenMs }) => hiddenMs < beforeMs);
      if (old.length === 0) continue;
      if (whyKept !== undefined) return whyKept;
      for (const object of await findExpired(old)) {
        await versions.destroy(object).catch((error: unknown) => refusals.push(reasonOf(error)));
        if (refusals.length >= REFUSALS_MAX) return refusals[0];
      }
    }
    return refusals[0];
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof BucketError) return error.message;
  throw error;
}
