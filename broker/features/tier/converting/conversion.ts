/**
 * Converts RocketMQ's tiered store while its broker is stopped. The messages that have left the log
 * become tiered files, as if this broker had uploaded them. Only the catalog is added to the store.
 *
 * The last tiered file has no messages and ends where the log begins. The store opens only if that file
 * exists. The broker's uploads continue from its end.
 */
import { type Bucket, BucketError } from '../../../../network/bucket/mod.ts';
import { loadNativeCrc32 } from '../../../../protocol/mod.ts';
import type { Runtime } from '../../../../runtime/mod.ts';
import {
  countMessages,
  StoppedStore,
  StoreError,
  type StoreOptions,
} from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { isTiering } from '../options.ts';
import { ConvertedFiles } from './converted-files.ts';
import { type MergedRecord, mergeByTime } from './merging.ts';
import { chooseOffsets } from './new-offsets.ts';
import { describeLoss, type Loss, type Plan, planConversion } from './plan.ts';
import { Retention } from './retention.ts';
import { readRocketmqTier, type TieredQueue } from './rocketmq-tier.ts';
import { StagedLog } from './staged-log.ts';

const LOSSES_SHOWN_MAX = 10;

export interface ConversionParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly storeOptions: StoreOptions;
  /** All keys in the broker's file, also RocketMQ's. */
  readonly settings: ReadonlyMap<string, string>;
  /** The absolute path that `tieredStoreFilePath` names. */
  readonly tierFolder: string;
  readonly acceptsLosses: boolean;
  readonly open: () => Promise<Bucket>;
  /** Prints a line for the user: progress, or something that is not converted. */
  readonly tell: (line: string) => void;
}

export interface ConvertedTopic {
  readonly topic: string;
  messages: number;
  bytes: number;
  /** Number of messages older than the topic's retention time. RocketMQ removes only whole segments. */
  expired: number;
}

/** Resolves with what this run has converted. Rejects with a `StoreError` or a `DiskError`. */
export async function convertTieredStore(parts: ConversionParts): Promise<ConvertedTopic[]> {
  const { config, open, runtime, storeOptions } = parts;
  try {
    if (!isTiering(config)) {
      const reason = 'tiered storage is off. Expected tierEndpoint, and tierRetentionHours above 0';
      throw new StoreError('BadOption', reason);
    }
    loadNativeCrc32();
    using store = await StoppedStore.lock(runtime.disk, storeOptions);
    return await new Conversion(parts, store).run(await open());
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof BucketError)) throw error;
    const code = error instanceof StoreError ? error.code : 'Backup';
    const message = `Cannot convert the tiered store of ${config.storePathRootDir}: ${error.message}`;
    throw new StoreError(code, message, { cause: error });
  }
}

class Conversion {
  readonly #parts: ConversionParts;
  readonly #store: StoppedStore;
  readonly #retention: Retention;
  readonly #stagedPath: string;
  readonly #topics = new Map<string, ConvertedTopic>();
  #messages = 0;

  constructor(parts: ConversionParts, store: StoppedStore) {
    this.#parts = parts;
    this.#store = store;
    this.#retention = new Retention(parts.config, store);
    this.#stagedPath = `${parts.config.storePathRootDir}/gantry-conversion-records.tmp`;
  }

  async run(bucket: Bucket): Promise<ConvertedTopic[]> {
    const { config, runtime, settings, tierFolder } = this.#parts;
    const { keptMsOf } = this.#retention;
    const { followsJournal, logStart } = this.#store;
    const { queues, reservedHours } = readRocketmqTier(runtime.disk, config, tierFolder);
    this.#retention.requireAsLong(settings, reservedHours);
    await using files = new ConvertedFiles({ runtime, config, bucket, keptMsOf });
    await files.removeUnfinished();
    if (files.end >= logStart) return [];
    if (followsJournal) {
      const reason =
        'Gantry has run on it with replicas or backups. Expected a store as RocketMQ left it';
      throw new StoreError('NotSupported', reason);
    }
    await files.requireOwnFolder();
    const plan = await this.#plan(files, queues);
    try {
      await this.#convert(files, plan);
    } finally {
      await runtime.disk.remove(this.#stagedPath);
    }
    const readRecords = () => Promise.resolve({ bytes: Buffer.alloc(0), end: logStart });
    await files.add({ start: logStart - 1, end: logStart, readRecords });
    return [...this.#topics.values()].sort((a, b) => (a.topic < b.topic ? -1 : 1));
  }

  async #plan(files: ConvertedFiles, queues: readonly TieredQueue[]): Promise<Plan> {
    const { config, runtime, tell } = this.#parts;
    const { disk } = runtime;
    const { brokerName } = config;
    const { keptMsOf } = this.#retention;
    const store = this.#store;
    const converted = await files.readLastTable();
    const plan = planConversion({ brokerName, converted, disk, keptMsOf, store }, queues);
    this.#accept(plan.losses);
    for (const topic of plan.leftOut) {
      tell(`Left out: ${topic} is a deleted, compacted or system topic.`);
    }
    return plan;
  }

  #accept(losses: readonly Loss[]): void {
    const { acceptsLosses, tell } = this.#parts;
    if (losses.length > 0 && !acceptsLosses) {
      const shown = losses.slice(0, LOSSES_SHOWN_MAX).map(describeLoss);
      if (losses.length > shown.length) shown.push(`and ${losses.length - shown.length} more`);
      const remedy = 'Repair the files, or add --accept-losses to go on without these messages';
      throw new StoreError('Unreadable', `${shown.join('; ')}. ${remedy}`);
    }
    for (const loss of losses) tell(`Lost: ${describeLoss(loss)}.`);
  }

  async #convert(files: ConvertedFiles, { spans }: Plan): Promise<void> {
    const { config, runtime, tell } = this.#parts;
    const records = spans.reduce((sum, { end, first }) => sum + end - first, 0);
    if (records === 0) return;
    const tierEnd = spans.reduce((end, { queue }) => Math.max(end, queue.records.end), 0);
    const room = { from: files.end, end: this.#store.logStart - 1, tierEnd, records };
    const { first, step } = chooseOffsets(room);
    const file = runtime.disk.open(this.#stagedPath, 'create');
    using _ = { [Symbol.dispose]: () => file.close() };
    let staged = new StagedLog(file, first);
    const upload = async (): Promise<void> => {
      await files.add(staged);
      tell(`Converted ${this.#messages} of ${records} messages.`);
      staged = new StagedLog(file, staged.end);
    };
    const nowMs = runtime.clock.wallMs();
    for (const merged of mergeByTime(runtime.disk, spans, (loss) => this.#accept([loss]))) {
      const { buffer } = merged.record;
      const isFull = staged.bytes + buffer.length > config.mappedFileSizeCommitLog;
      if (isFull && staged.bytes > 0) await upload();
      staged.add(buffer, step);
      this.#count(merged, nowMs);
    }
    if (staged.bytes > 0) await upload();
  }

  #count({ record, topic }: MergedRecord, nowMs: number): void {
    const counts = this.#topics.get(topic) ?? { topic, messages: 0, bytes: 0, expired: 0 };
    const messages = countMessages(record);
    const keptMs = this.#retention.keptMsOf(topic) ?? 0;
    this.#topics.set(topic, counts);
    this.#messages += messages;
    counts.messages += messages;
    counts.bytes += record.size;
    if (record.storeTimestamp < nowMs - keptMs) counts.expired += messages;
  }
}
