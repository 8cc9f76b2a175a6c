/**
 * Finds out whether a standby could serve the tiered messages of the primary, and would keep them.
 *
 * What its options and keys show prevents a switchover. A failed read only fails the drill, so that an
 * outage of the bucket cannot keep a cluster at a site that it must leave.
 */
import { BucketError } from '../../../network/bucket/mod.ts';
import type { SiteSetup, TieredFile } from '../../../protocol/bodies/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import type { TierCatalog } from '../tier/catalog.ts';
import type { ReadHistory } from '../tier/log-order.ts';
import { isTiering, type RetentionOptions } from '../tier/options.ts';
import { PAGE_BYTES } from '../tier/packs.ts';
import { allPacks, unusedSince } from '../tier/tiered-file.ts';

const READ_EVERY_MS = { afterSuccess: 10_000, afterFailure: 2000 };
/** A success counts for this long, so that a bucket that has stopped answering is noticed. */
const VALID_MS = 30_000;
const NOT_READ = 'has not read the tiered messages yet';

export interface HistoryCheckParts {
  readonly runtime: Runtime;
  readonly config: RetentionOptions;
  readonly catalog: Pick<TierCatalog, 'filesInUse'>;
  readonly readHistory: ReadHistory;
  readonly probeBucket: () => Promise<unknown>;
  readonly keys: Pick<KeyFile, 'lostIds'>;
}

interface Reading {
  readonly keyIds: string;
  readonly endedMs: number;
  readonly failure: string | undefined;
}

export class HistoryCheck {
  readonly #parts: HistoryCheckParts;
  /** The oldest and the newest file of each key, and the catalog from which they were chosen. */
  #chosen = { from: [] as readonly TieredFile[], byKey: new Map<string, TieredFile[]>() };
  #last: Reading | undefined;
  #isReading = false;

  constructor(parts: HistoryCheckParts) {
    this.#parts = parts;
  }

  /** The keys that tiered messages need, except those that were declared lost. */
  get keyIds(): string[] {
    return [...this.#samples.keys()].filter((id) => !this.#parts.keys.lostIds.includes(id));
  }

  /** Completes the sentence "the standby …". Undefined if it has just read its bucket, with each key. */
  get failure(): string | undefined {
    const last = this.#last;
    const { keyIds } = this;
    if (!this.#needsBucket) return undefined;
    if (last?.keyIds !== keyIds.join()) return NOT_READ;
    const isOld = this.#parts.runtime.clock.monotonicMs() - last.endedMs > VALID_MS;
    return last.failure ?? (isOld ? 'gets no answer from the bucket of tiered storage' : undefined);
  }

  /** Each text completes the sentence "the standby …". */
  findObstacles(primary: SiteSetup | undefined): string[] {
    const { catalog, config } = this.#parts;
    const theirHours = Number(primary?.settings.get('tierRetentionHours') ?? -1);
    const hasHistory = theirHours > 0 && primary?.settings.get('tierEndpoint') === 'set';
    if (!hasHistory && (theirHours === 0 || catalog.filesInUse.length === 0)) return [];
    if (config.tierEndpoint === '') return ['has no bucket for the tiered messages'];
    const keepsAll = isTiering(config) && config.tierRetentionHours >= theirHours;
    return keepsAll ? [] : ['would delete tiered messages that the primary keeps'];
  }

  /** Call this often at a standby. */
  readIfDue(): void {
    const { clock, internalErrors } = this.#parts.runtime;
    const last = this.#last;
    const { keyIds } = this;
    if (this.#isReading || !this.#needsBucket) return;
    const pauseMs = READ_EVERY_MS[last?.failure === undefined ? 'afterSuccess' : 'afterFailure'];
    if (last?.keyIds === keyIds.join() && clock.monotonicMs() - last.endedMs < pauseMs) return;
    this.#isReading = true;
    internalErrors.watch('read tiered messages at the standby', this.#read(keyIds));
  }

  get #needsBucket(): boolean {
    return isTiering(this.#parts.config) || this.keyIds.length > 0;
  }

  get #samples(): ReadonlyMap<string, readonly TieredFile[]> {
    const from = this.#parts.catalog.filesInUse;
    if (this.#chosen.from !== from) {
      const byKey = Map.groupBy(from, ({ keyId }) => keyId);
      for (const files of byKey.values()) files.splice(1, files.length - 2);
      this.#chosen = { from, byKey };
    }
    return this.#chosen.byKey;
  }

  async #read(keyIds: readonly string[]): Promise<void> {
    const { probeBucket, readHistory, runtime } = this.#parts;
    let failure: string | undefined;
    try {
      if (keyIds.length === 0) await probeBucket();
      for (const file of keyIds.flatMap((id) => this.#samples.get(id) ?? [])) {
        const pack = allPacks(file).find((one) => unusedSince(file, one) === undefined) ?? 0;
        await readHistory(file, { position: pack * file.packPages * PAGE_BYTES, bytes: 1 });
      }
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      failure = `fails to read tiered messages (${error.message})`;
    }
    this.#last = { keyIds: keyIds.join(), endedMs: runtime.clock.monotonicMs(), failure };
    this.#isReading = false;
  }
}
