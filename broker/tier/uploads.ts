/**
 * The master uploads each file of the log that is closed, on disk and confirmed, and then adds it to
 * the catalog. Each attempt has a folder of its own, so a former master overwrites nothing:
 *
 *     CLUSTER/tier/ID/GROUP/START_EPOCH_RANDOM/PACK
 *
 * If the disk has no room to sort a whole file, the file is uploaded in parts, each with its entry.
 * Damage fails the attempt and begins a repair. If it is still there after ten minutes, and no copy is
 * expected or the disk is full, the next attempt leaves it out.
 */
import { BucketError } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type MessageStore, StoreError } from '../../store/mod.ts';
import { offsetName } from '../backup/catalog.ts';
import type { BrokerConfig } from '../config.ts';
import type { KeyFile } from '../keys/key-file.ts';
import type { TierCatalog } from './catalog.ts';
import { keyOf } from './history.ts';
import type { TierRetention } from './retention.ts';
import type { SharedBucket } from './shared-bucket.ts';
import type { RunUpload, UploadJob, UploadOutcome } from './upload-job.ts';

/** 8 MiB. */
export const PACK_PAGES = 512;
/** The share of the free room that the sort may take. */
const SORT_SHARE = 0.25;
/** Full brokers hand their role over every ten seconds, which ends an upload. */
const FULL_DISK_BYTES_MAX = 32 * 1024 * 1024;
const REPAIR_MS = 600_000;

type LogRange = Pick<TieredFile, 'start' | 'end'>;

export interface UploadsParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly catalog: TierCatalog;
  readonly keys: KeyFile;
  readonly retention: TierRetention;
  readonly bucket: Pick<SharedBucket, 'count'>;
  readonly run: RunUpload;
  /** Of the group in the bucket. */
  readonly folder: string;
  readonly epoch: () => number;
}

/** In the part of the log that begins at `start`. */
interface Damage {
  readonly start: number;
  readonly sinceMs: number;
  lost: UploadJob['lost'];
}

export class Uploads {
  /** Of the running upload. */
  keyId: string | undefined;
  readonly #parts: UploadsParts;
  #damage: Damage | undefined;

  constructor(parts: UploadsParts) {
    this.#parts = parts;
  }

  /** What the next upload will have, when the log has reached its end. */
  get next(): LogRange {
    const { catalog, config, store } = this.#parts;
    const [start, fileBytes] = [
      Math.max(catalog.end, store.minOffset),
      config.mappedFileSizeCommitLog,
    ];
    return { start, end: start - (start % fileBytes) + fileBytes };
  }

  /** Rejects with a `BucketError`, a `DiskError`, a `StoreError`, or the reason of the signal. */
  async uploadClosedFiles(signal: AbortSignal): Promise<void> {
    const { bucket, run, store } = this.#parts;
    try {
      while (this.next.end <= Math.min(store.confirmOffset, store.flushedEnd)) {
        const job = this.#planJob(this.next);
        const outcome = await run(job, signal);
        bucket.count(outcome);
        signal.throwIfAborted();
        this.#finish(job, outcome);
      }
    } finally {
      this.keyId = undefined;
    }
  }

  #planJob(range: LogRange): UploadJob {
    const { catalog, config, epoch, keys, retention, runtime, store } = this.#parts;
    const { mappedFileSizeCommitLog: fileBytes, storePathRootDir: storeFolder } = config;
    const refusal = keys.findRefusal(
      catalog.files.slice(-1).map(({ keyId }) => keyId),
      [],
    );
    if (refusal !== undefined) throw new StoreError('Backup', `Cannot upload the log: ${refusal}`);
    const earlier = [...catalog.filesInUse.slice(0, 1), ...catalog.filesInUse.slice(-1)];
    const attempt = `${epoch()}_${runtime.random.bytes(8).toString('hex')}`;
    const folder = `${this.#parts.folder}${offsetName(range.start)}_${attempt}/`;
    const roomBytes = SORT_SHARE * runtime.disk.space(storeFolder).freeBytes;
    const bytesMax = Math.min(roomBytes, store.isFull ? FULL_DISK_BYTES_MAX : Infinity);
    this.keyId = keys.current?.id;
    return {
      plan: { ...range, folder, packPages: PACK_PAGES, bytesMax },
      earlier,
      logPath: store.rawLog.pathOf(range.end - fileBytes),
      fileBytes,
      lost: this.#damage?.start === range.start ? this.#damage.lost : [],
      temporaryPath: `${storeFolder}/gantry-tier.tmp`,
      keptMs: retention.listKeptMs(),
      secrets: { next: keys.current?.secret, last: earlier[1] && keyOf(keys, earlier[1])?.secret },
    };
  }

  #finish({ plan: { start } }: UploadJob, { damage, result }: UploadOutcome): void {
    const { catalog, runtime, store } = this.#parts;
    if (damage !== undefined) this.#noteDamage(start, damage);
    if (typeof result === 'string') throw new BucketError(result);
    if (catalog.end > 0 && catalog.end < start) {
      const text = 'A part of the log was removed without an upload: tiered storage lacks it';
      runtime.log.error(text, { from: catalog.end, end: start });
    }
    catalog.put({ ...result, uploadedMs: store.expiry.nextStoreMs() });
  }

  #noteDamage(start: number, { bytes, offset }: NonNullable<UploadOutcome['damage']>): void {
    const { runtime, store } = this.#parts;
    const nowMs = runtime.clock.monotonicMs();
    if (this.#damage?.start !== start) this.#damage = { start, sinceMs: nowMs, lost: [] };
    const { lost, sinceMs } = this.#damage;
    const isCopyExpected = store.rawLog.check(offset, bytes);
    if (nowMs - sinceMs < REPAIR_MS || (isCopyExpected && !store.isFull)) return;
    const found = store.rawLog.findDamage(offset, offset + bytes);
    if (found === undefined || lost.some(({ from }) => from === found.from)) return;
    runtime.log.error('The commit log is damaged: tiered storage will lack these messages', found);
    this.#damage.lost = [...lost, found].sort((a, b) => a.from - b.from);
  }
}
