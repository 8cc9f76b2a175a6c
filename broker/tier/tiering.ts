/**
 * Connects tiered storage (ADR 69) with the store, the journal and the group.
 *
 * It is in use if the options name a bucket or the catalog has files. So a broker without the options
 * keeps its log and lets readers wait, and does not take tiered messages for expired ones.
 */
import { type Bucket, BucketError } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import {
  Failure,
  isJournalTopic,
  isSystemTopic,
  METADATA_JOURNAL_TOPIC,
} from '../../protocol/mod.ts';
import { DiskError, type Runtime, SampledWarning, sleep } from '../../runtime/mod.ts';
import { type ConsumeQueue, type MessageStore, StoreError } from '../../store/mod.ts';
import { folderOf } from '../backup/catalog.ts';
import type { BrokerConfig } from '../config.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { KeyFile } from '../keys/key-file.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { BrokerRole } from '../role.ts';
import type { Topics } from '../topics/topics.ts';
import type { TierCatalog } from './catalog.ts';
import { clean } from './cleaning.ts';
import { History } from './history.ts';
import { SharedBucket } from './shared-bucket.ts';
import { TieredReads } from './tiered-reads.ts';
import { uploadClosedFiles } from './uploads.ts';

const HOUR_MS = 3_600_000;
const UPLOAD = { firstMs: 1000, everyMs: 1000, retryMs: 10_000 };
const CLEANING = { firstMs: 60_000, everyMs: HOUR_MS, retryMs: 60_000 };
const NO_BUCKET =
  'Cannot use tiered storage: the group has tiered files, but tierEndpoint is empty';

export interface TieringParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly metrics: BrokerMeter;
  readonly catalog: TierCatalog;
  readonly keys: KeyFile;
  readonly topics: Topics;
  readonly journal: MetadataJournal;
  readonly role: BrokerRole;
  readonly epoch: () => number;
  /** Undefined if the options name no bucket. */
  readonly open: ((signal: AbortSignal) => Promise<Bucket>) | undefined;
  /** Port to the readers that wait for the queue. */
  readonly onLoaded: (queue: ConsumeQueue) => void;
}

export class Tiering {
  readonly #parts: TieringParts;
  readonly #bucket: SharedBucket;
  readonly #history: History;
  readonly #reads: TieredReads;
  readonly #warning: SampledWarning;
  readonly #stopping = new AbortController();
  #isUsed = false;
  #failures = 0;
  /** Aborted when this broker is no longer the master. */
  #term: AbortController | undefined;
  /** The work of all terms so far. They share the temporary file. */
  #work: Promise<unknown> = Promise.resolve();

  constructor(parts: TieringParts) {
    const { catalog, config, keys, onLoaded, open, role, runtime, store } = parts;
    this.#parts = parts;
    this.#warning = new SampledWarning(runtime, 'Tiered storage fails; trying again');
    this.#bucket = new SharedBucket(
      () => open?.(this.#stopping.signal) ?? Promise.reject(new BucketError(NO_BUCKET)),
    );
    this.#history = new History({ runtime, keys, bucket: this.#bucket });
    this.#reads = new TieredReads({
      clock: runtime.clock,
      history: this.#history,
      cacheBytes: config.tierCacheBytes,
      requireFiles: () => this.#requireFiles(),
      cutoffMs: (keptMs) => store.expiry.cutoffMs(keptMs),
      onLoaded,
      onFailure: (error) => this.#noteFailure(error, this.#stopping.signal),
    });
    catalog.onChange = () => this.#use();
    if (config.tierEndpoint !== '' || catalog.files.length > 0) this.#use();
    role.whileMaster({ start: () => this.#lead(), stop: () => this.#term?.abort() });
  }

  async stop(): Promise<void> {
    this.#term?.abort();
    this.#stopping.abort();
    await this.#work;
  }

  #use(): void {
    if (this.#isUsed) return;
    this.#isUsed = true;
    const { catalog, store, topics } = this.#parts;
    store.keepFor({ name: 'tiered storage', isFirm: true, neededFrom: () => this.#settle() });
    store.observe({ onLost: (from) => catalog.onLost(from) });
    store.useTier((topic, keptMs) =>
      isTiered(topic) ? this.#reads.open(topic, keptMs ?? this.#usualKeptMs) : undefined,
    );
    for (const topic of topics.all()) topic.applyAttributes();
    this.#observe();
  }

  /** Only a settled entry frees a full disk, so the journal may use the reserve until there is none. */
  #settle(): number {
    const { catalog } = this.#parts;
    const end = catalog.findSettledEnd();
    this.#parts.store.topic(METADATA_JOURNAL_TOPIC).usesReserve = end < catalog.end;
    return end;
  }

  get #usualKeptMs(): number {
    const { fileReservedTime, tierRetentionHours } = this.#parts.config;
    return Math.max(fileReservedTime, tierRetentionHours) * HOUR_MS;
  }

  /** A topic whose settings are lost still has its queues. */
  readonly #keptMsOf = (name: string): number | undefined => {
    const topic = this.#parts.topics.find(name);
    const exists = topic !== undefined || this.#parts.store.topicNames.has(name);
    if (!exists || !isTiered(name) || topic?.isCompacted === true) return undefined;
    return topic?.keptMs ?? this.#usualKeptMs;
  };

  #requireFiles(): readonly TieredFile[] {
    const { catalog, journal, role } = this.#parts;
    if (role.isMaster || (journal.isInstalled && !journal.needsSnapshot)) {
      return catalog.files;
    }
    throw new BucketError('Cannot read tiered messages: this replica is catching up');
  }

  #lead(): void {
    if (!this.#isUsed) return;
    const { journal } = this.#parts;
    const { signal } = (this.#term = new AbortController());
    const upload = async (): Promise<void> => {
      if (!journal.isOn) await journal.writeSnapshot();
      try {
        await this.#upload(signal);
      } finally {
        this.#settle();
      }
    };
    this.#work = this.#work.then(() =>
      Promise.all([
        this.#repeat(UPLOAD, upload, signal),
        this.#repeat(CLEANING, () => this.#clean(signal), signal),
      ]),
    );
  }

  #upload(signal: AbortSignal): Promise<void> {
    const { catalog, config, epoch, keys, runtime, store } = this.#parts;
    const [bucket, history, folder, keptMsOf] = [
      this.#bucket,
      this.#history,
      this.#folder,
      this.#keptMsOf,
    ];
    const fileBytes = config.mappedFileSizeCommitLog;
    const temporaryPath = `${config.storePathRootDir}/gantry-tier.tmp`;
    return uploadClosedFiles(
      {
        bucket,
        catalog,
        epoch,
        fileBytes,
        folder,
        history,
        keptMsOf,
        keys,
        runtime,
        store,
        temporaryPath,
      },
      signal,
    );
  }

  #clean(signal: AbortSignal): Promise<void> {
    const { catalog, epoch, journal, store, topics } = this.#parts;
    return clean(
      {
        catalog,
        epoch,
        bucket: this.#bucket,
        history: this.#history,
        folder: this.#folder,
        topicNames: () => [...store.topicNames, ...Array.from(topics.all(), (it) => it.name)],
        keptMsOf: this.#keptMsOf,
        cutoffMs: (keptMs) => store.expiry.cutoffMs(keptMs),
        whenSafe: () => journal.safe(),
      },
      signal,
    );
  }

  get #folder(): string {
    const { brokerClusterName, brokerName, tierId } = this.#parts.config;
    return folderOf('tier', { cluster: brokerClusterName, id: tierId, group: brokerName });
  }

  async #repeat(times: typeof UPLOAD, work: () => Promise<void>, signal: AbortSignal) {
    for (let pauseMs = times.firstMs; !signal.aborted; ) {
      try {
        await sleep(this.#parts.runtime.clock, pauseMs, signal);
        await work();
        pauseMs = times.everyMs;
      } catch (error) {
        this.#noteFailure(error, signal);
        pauseMs = times.retryMs;
      }
    }
  }

  #noteFailure(error: unknown, signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#failures++;
    const isExpected = [BucketError, DiskError, StoreError, Failure].some(
      (it) => error instanceof it,
    );
    if (isExpected) this.#warning.raise({ reason: (error as Error).message });
    else this.#parts.runtime.internalErrors.contain('tiered storage', error, {});
  }

  #observe(): void {
    const { catalog, metrics, store } = this.#parts;
    const one = (value: number) => [{ labels: {}, value }];
    const by = <Name extends string>(name: Name, counts: Readonly<Record<string, number>>) =>
      Object.entries(counts).map(([label, value]) => ({
        labels: { [name]: label } as Record<Name, string>,
        value,
      }));
    metrics.gantry_tier_requests_total.observe(() => by('operation', this.#bucket.requests));
    metrics.gantry_tier_transferred_bytes_total.observe(() => by('operation', this.#bucket.bytes));
    metrics.gantry_tier_cache_lookups_total.observe(() => by('result', this.#reads.counts));
    metrics.gantry_tier_failures_total.observe(() => one(this.#failures));
    metrics.gantry_tier_waiting_bytes.observe(() =>
      one(Math.max(0, store.writtenEnd - Math.max(catalog.end, store.minOffset))),
    );
  }
}

function isTiered(topic: string): boolean {
  return !isSystemTopic(topic) && !isJournalTopic(topic);
}
