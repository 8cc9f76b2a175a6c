/**
 * Connects tiered storage (ADR 69) with the store, the journal and the group.
 *
 * Tiered storage is in use if the options name a bucket or the catalog has files. So if the tier
 * options are removed by mistake, the broker keeps its log and lets readers wait. It does not treat
 * tiered messages as expired.
 */
import { type Bucket, BucketError, type BucketSettings } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { type Clock, prepareToFreeBuffers, type Runtime, sleep } from '../../../runtime/mod.ts';
import type { ConsumeQueue, QueueStore, RetentionStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import type { MetadataJournal } from '../../storing/journal/journal.ts';
import type { BrokerRole } from '../../storing/role.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { tierFolderOf } from '../backup/catalog.ts';
import { HiddenObjects, type Sweep } from '../backup/hidden-objects.ts';
import { listBorrowed } from './borrowed-files.ts';
import type { TierCatalog } from './catalog.ts';
import { History } from './history.ts';
import { TieredSearch } from './index/tiered-search.ts';
import { LightHistory } from './light/light-history.ts';
import { LightReads } from './light/light-reads.ts';
import { Loader } from './loader.ts';
import type { ReadHistory } from './log-order.ts';
import { workAsMaster } from './master-work.ts';
import { isTiering } from './options.ts';
import { pickUnneeded } from './owning/hidden-packs.ts';
import { listMarks } from './owning/owner-marks.ts';
import { PastEnds } from './past-ends.ts';
import type { ReadJob, ReadOutcome } from './read-job.ts';
import { RemovalCheck } from './removal-check.ts';
import { observeTier, TierFailures, type TierState, tierInfo } from './reporting.ts';
import { TierRetention } from './retention.ts';
import { SharedBucket } from './shared-bucket.ts';
import { bytesInUse } from './tiered-file.ts';
import { TieredReads } from './tiered-reads.ts';
import { TieredTimes } from './tiered-times.ts';
import { type RunUpload, runUpload } from './upload-job.ts';
import { Uploads } from './uploads.ts';

/** The share of the cache for light queues. */
const LIGHT_SHARE = 0.125;
const SWEEP_CHECK_MS = 60_000;
const NO_BUCKET =
  'Cannot use tiered storage: the group has tiered files, but tierEndpoint is empty. Set it, or give the files up with tierRetentionHours=0';

/** Runs jobs on other threads, so jobs and outcomes must be plain data. */
export interface TierThreads {
  readonly upload: RunUpload;
  /** Rejects only with the reason of the signal, or for a bug. */
  readonly read: (job: ReadJob, signal: AbortSignal) => Promise<ReadOutcome>;
}

/** Starts threads that call `runUpload` and `runRead` with the bucket from `settings`. */
export type OpenTierThreads = (clock: Clock, settings: BucketSettings) => TierThreads;

export interface TieringParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: QueueStore & RetentionStore;
  readonly metrics: BrokerMeter;
  readonly catalog: TierCatalog;
  readonly keys: KeyFile;
  readonly topics: Topics;
  readonly journal: MetadataJournal;
  readonly role: BrokerRole;
  readonly epoch: () => number;
  /** The time of the oldest backup that can be restored; infinite without backups. */
  readonly oldestBackupMs: () => number;
  /** Undefined if the options name no bucket. */
  readonly open: ((signal: AbortSignal) => Promise<Bucket>) | undefined;
  /** Undefined if all work is done on the broker's own thread. */
  readonly threads: TierThreads | undefined;
  readonly onLoaded: (queue: ConsumeQueue) => void;
}

export class Tiering {
  readonly #parts: TieringParts;
  readonly #bucket: SharedBucket;
  readonly #history: History;
  readonly #retention: TierRetention;
  readonly #failures: TierFailures;
  readonly #hidden: HiddenObjects;
  readonly #loader: Loader;
  readonly #reads: TieredReads;
  /** Undefined unless messages are served from tiered storage. */
  search: TieredSearch | undefined;
  light: LightReads | undefined;
  readonly pastEnds: PastEnds;
  readonly #lightListeners: ((name: string) => void)[] = [];
  /** Each lists the keys of tiered files that the catalog does not have. */
  readonly #otherKeyIds: (() => readonly string[])[] = [];
  readonly #uploads: Uploads;
  readonly #stopping = new AbortController();
  #isUsed = false;
  /** Aborted when this broker is no longer the master. */
  #term: AbortController | undefined;
  /** The background work as master. A new run waits for the last one: they share a temporary file. */
  #work: Promise<unknown> = Promise.resolve();
  #removalChecks: Promise<void> | undefined;
  #sweeps: Promise<void> | undefined;
  /** Cached totals, and the list of files that they were computed from. */
  #totals: { readonly of: readonly TieredFile[]; readonly sums: Totals } | undefined;

  constructor(parts: TieringParts) {
    const { catalog, config, keys, onLoaded, open, role, runtime, store, threads, topics } = parts;
    this.#parts = parts;
    this.#failures = new TierFailures(runtime);
    this.#hidden = new HiddenObjects(runtime, (ageMs) => store.expiry.cutoffMs(ageMs));
    this.#retention = new TierRetention({ config, store, topics });
    this.#bucket = new SharedBucket(
      () => open?.(this.#stopping.signal) ?? Promise.reject(new BucketError(NO_BUCKET)),
    );
    const runHere: RunUpload = (job, signal) =>
      runUpload(runtime, () => this.#bucket.open(), job, signal);
    this.#uploads = new Uploads({
      runtime,
      config,
      store,
      catalog,
      keys,
      retention: this.#retention,
      bucket: this.#bucket,
      run: threads?.upload ?? runHere,
      folder: tierFolderOf(config),
      epoch: parts.epoch,
    });
    const runRead =
      threads &&
      ((job: ReadJob) => this.#bucket.delegate(() => threads.read(job, this.#stopping.signal)));
    this.#history = new History({ runtime, keys, bucket: this.#bucket, runRead });
    this.pastEnds = new PastEnds({
      history: this.#history,
      requireFiles: this.#requireFiles,
      onFailure: this.#onReadFailure,
    });
    this.#loader = new Loader(runtime.clock, this.#onReadFailure);
    this.#reads = new TieredReads({
      loader: this.#loader,
      times: new TieredTimes(runtime.clock, this.#onReadFailure),
      history: this.#history,
      cacheBytes: config.tierCacheBytes * (1 - LIGHT_SHARE),
      requireFiles: this.#requireFiles,
      cutoffMs: this.#retention.cutoffMs,
      onLoaded,
    });
    if (this.#retention.isOff) catalog.giveUpDropped();
    catalog.listeners.push(() => {
      // Decide at the end of the turn: a starting broker may add entries and then remove them again.
      if (!this.#isUsed) runtime.clock.endOfTurn(() => this.#useIfNeeded());
    });
    this.#useIfNeeded();
    role.whileMaster({ start: () => this.#lead(), stop: () => this.#term?.abort() });
  }

  get usualHours(): number {
    const { config } = this.#parts;
    return isTiering(config) ? config.tierRetentionHours : 0;
  }

  /** Calls `listener` whenever messages of a light queue have been loaded. */
  onLightLoaded(listener: (name: string) => void): void {
    this.#lightListeners.push(listener);
  }

  alsoNeedKeys(listKeyIds: () => readonly string[]): void {
    this.#otherKeyIds.push(listKeyIds);
  }

  /** Ids of the encryption keys that tiered messages need; undefined if tiered storage is not in use. */
  get keyIds(): readonly string[] | undefined {
    if (!this.#isUsed) return undefined;
    const ofLost = this.#otherKeyIds.flatMap((list) => list()).filter((id) => id !== NO_KEY);
    return [...new Set(this.#sums.keyIds.concat(this.#uploads.keyId ?? [], ofLost))];
  }

  /** Reads a file that the catalog need not list. Rejects as `History` does, also at the stop. */
  readonly readHistory: ReadHistory = (file, range) =>
    this.#history.read(file, range).catch(this.#rejectRead);

  /** Makes a small request that fails if the bucket does not exist. Rejects as `readHistory` does. */
  readonly probeBucket = (): Promise<unknown> =>
    listMarks(this.#bucket, tierFolderOf(this.#parts.config)).catch(this.#rejectRead);

  get runtimeInfo(): Record<string, string> {
    return this.#isUsed ? tierInfo(this.#state()) : {};
  }

  async stop(): Promise<void> {
    this.#term?.abort();
    this.#stopping.abort();
    await this.#work;
    await this.#removalChecks;
    await this.#sweeps;
  }

  #useIfNeeded(): void {
    const { catalog, config, metrics, runtime, store } = this.#parts;
    if (this.#isUsed || (config.tierEndpoint === '' && catalog.isEmpty)) return;
    this.#isUsed = true;
    store.observe({ onLost: (from) => catalog.onLost(from) });
    observeTier(metrics, runtime.clock, () => this.#state());
    this.#work = this.#uploads.removeTemporaryFile().catch(this.#onReadFailure);
    if (!this.#retention.isOff) this.#serve();
    if (config.tierEndpoint !== '') this.#sweeps = this.#sweepVersions().catch(this.#onReadFailure);
  }

  /** A standby sweeps too, because the removal of a version does not reach a replica of the bucket. */
  async #sweepVersions(): Promise<never> {
    const { catalog, config, oldestBackupMs, role, runtime } = this.#parts;
    const folder = tierFolderOf(config);
    const findExpired: Sweep['findExpired'] = (objects) => {
      const known = {
        catalog,
        folder,
        isOff: this.#retention.isOff,
        oldestBackupMs: oldestBackupMs(),
      };
      return Promise.resolve(this.#isCatalogCurrent ? pickUnneeded(known, objects) : []);
    };
    for (;;) {
      await sleep(runtime.clock, SWEEP_CHECK_MS, this.#stopping.signal);
      if (!role.isMaster && !role.isStandby) this.#hidden.leave();
      else if (this.#isCatalogCurrent) {
        // Uploads and readers report a bucket that cannot be opened.
        const bucket = await this.#bucket.open().catch(() => undefined);
        await this.#hidden.sweep({ versions: bucket?.versions, folders: [folder], findExpired });
      }
    }
  }

  #serve(): void {
    const { config, runtime, store, topics } = this.#parts;
    const retention = this.#retention;
    this.search = new TieredSearch({
      clock: runtime.clock,
      findCutoffMs: (topic) => retention.findCutoffMs(topic),
      history: this.#history,
      onFailure: this.#onReadFailure,
      requireFiles: this.#requireFiles,
      store,
    });
    this.light = new LightReads({
      store,
      loader: this.#loader,
      requireFiles: this.#requireFiles,
      history: new LightHistory(this.search),
      cacheBytes: config.tierCacheBytes * LIGHT_SHARE,
      cutoffMsOf: retention.lightCutoffMs,
      onLoaded: (name) => {
        for (const listener of this.#lightListeners) listener(name);
      },
    });
    // Open the bucket early, so that the first reader does not wait for its libraries to load.
    this.#bucket.open().catch(this.#onReadFailure);
    prepareToFreeBuffers();
    store.light.useTier(retention.lightCutoffMs);
    this.#holdLog();
    store.useTier((topic, keptMs = retention.usualKeptMs) =>
      retention.isTiered(topic) ? this.#reads.open(topic, keptMs) : undefined,
    );
    for (const topic of topics.all()) topic.applyAttributes();
  }

  #holdLog(): void {
    const { catalog, config, role, runtime, store } = this.#parts;
    const check = new RemovalCheck({
      catalog,
      store,
      clock: runtime.clock,
      damage: this.#uploads.damage,
      failures: this.#failures,
      fileBytes: config.mappedFileSizeCommitLog,
      isUploader: () => role.isMaster && isTiering(config),
    });
    store.keepFor({
      name: 'tiered storage',
      neededFrom: () => check.findReleasedEnd(),
      release: () => check.noteFillingDisk(),
      stuckFrom: () => catalog.findSettledEnd(),
    });
    this.#removalChecks = check.run(this.#stopping.signal);
  }

  get #isCatalogCurrent(): boolean {
    const { journal, role, store } = this.#parts;
    // Use `withoutEnding`: a load is background work, but may begin inside `store.whenLoaded`.
    return (
      role.isMaster || store.withoutEnding(() => journal.isInstalled && !journal.needsSnapshot)
    );
  }

  readonly #requireFiles = (): readonly TieredFile[] => {
    if (this.#isCatalogCurrent) return this.#parts.catalog.filesInUse;
    throw new BucketError('Cannot read tiered messages: this replica is catching up');
  };

  readonly #rejectRead = (error: unknown): never => {
    if (!this.#stopping.signal.aborted) throw error;
    throw new BucketError('Cannot read tiered messages: the broker stops');
  };

  readonly #onReadFailure = (error: unknown): void => {
    if (!this.#stopping.signal.aborted) this.#failures.note(error);
  };

  #lead(): void {
    this.#useIfNeeded();
    if (!this.#isUsed) return;
    const { catalog, config, epoch, journal, oldestBackupMs, runtime, store } = this.#parts;
    this.#failures.clearRead();
    const { signal } = (this.#term = new AbortController());
    // After a crash, the catalog may list parts of the log that have been truncated since.
    catalog.dropAfter(store.writtenEnd);
    catalog.restoreDropped();
    // If tiered storage was off, the files that are still on disk must be uploaded again.
    if (catalog.filesInUse.length === 0 && isTiering(config)) catalog.dropAfter(store.minOffset);
    const named = { catalog, config, epoch, journal, oldestBackupMs, runtime, store };
    const own = {
      bucket: this.#bucket,
      failures: this.#failures,
      folder: tierFolderOf(config),
      history: this.#history,
      retention: this.#retention,
      uploads: this.#uploads,
    };
    this.#work = this.#work.then(() => workAsMaster({ ...named, ...own }, signal));
  }

  get #sums(): Totals {
    const { catalog, config } = this.#parts;
    if (this.#totals?.of !== catalog.files) {
      this.#totals = { of: catalog.files, sums: sumUp(catalog, tierFolderOf(config)) };
    }
    return this.#totals.sums;
  }

  #state(): TierState {
    const { store } = this.#parts;
    const { end, start } = this.#uploads.next;
    const logEnd = this.#retention.isOff ? start : store.writtenEnd;
    const timeAt = (offset: number) =>
      offset < logEnd ? store.rawLog.storeTimeAt(offset) : undefined;
    return {
      ...this.#sums,
      waitingBytes: Math.max(0, logEnd - start),
      oldestWaitingMs: timeAt(start),
      dueMs: timeAt(end),
      requests: this.#bucket.requests,
      transferredBytes: this.#bucket.bytes,
      lookups: this.#loader.counts,
      failures: this.#failures.count,
      failure: this.#failures.reason,
      versionsProblem: this.#hidden.problem,
    };
  }
}

type Totals = ReturnType<typeof sumUp>;

function sumUp(catalog: TierCatalog, folder: string) {
  const stored = catalog.files.filter(({ isEmpty }) => isEmpty !== true);
  return {
    files: stored.length,
    borrowedFiles: listBorrowed({ catalog, folder }).length,
    storedBytes: stored.reduce((sum, file) => sum + bytesInUse(file), 0),
    keyIds: [...new Set(stored.map(({ keyId }) => keyId))].filter((id) => id !== NO_KEY),
  };
}
