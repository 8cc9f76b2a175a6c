/**
 * Derives the store's options from the broker's settings. Options that may change at runtime are
 * getters: the store keeps this object and reads them each time.
 */
import type { Host } from '../../protocol/mod.ts';
import type { Disk } from '../../runtime/mod.ts';
import { defaultStoreOptions, findMismatches, type StoreOptions } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { peersOf } from '../replication/dledger/options.ts';
import { delayLevelsOf } from './delay-levels.ts';
import { inSyncMinOf } from './implied-copies.ts';
import { logFoldersOf } from './options.ts';

/** Sizes of a queue entry, without and with batches. Queue file sizes are multiples of these. */
const ENTRY_BYTES = 20;
const BATCH_ENTRY_BYTES = 46;

interface InGroup {
  readonly confirmBy?: StoreOptions['confirmBy'] | undefined;
  /** The size that the store's group has reached. */
  readonly groupSize?: number | undefined;
  readonly policy?: StoreOptions['policy'];
}

/** Builds the options. `bodyBytesMax` is not a getter, because the store has a setter for it. */
export function storeOptions(
  config: BrokerConfig,
  storeHost: Host,
  memoryBytes: number,
  { confirmBy, groupSize, policy }: InGroup = {},
): StoreOptions {
  const delayLevels = delayLevelsOf(config);
  const { writable, readOnly: readOnlyLogFolders } = logFoldersOf(config);
  const [commitLogFolder = config.storePathCommitLog, ...moreLogFolders] = writable;
  return {
    policy,
    ...defaultStoreOptions,
    folder: config.storePathRootDir,
    commitLogFolder,
    moreLogFolders,
    readOnlyLogFolders,
    ...(config.enableDLegerCommitLog && { dledgerId: config.dLegerSelfId }),
    ...(config.storePathDLedgerCommitLog !== '' && {
      dledgerDataFolder: config.storePathDLedgerCommitLog,
    }),
    takesDledgerLog: config.enableControllerMode,
    owner: { clusterName: config.brokerClusterName, brokerName: config.brokerName },
    ...(config.restoredFromCluster !== '' && { restoredFrom: config.restoredFromCluster }),
    storeHost,
    commitLogFileBytes: config.mappedFileSizeCommitLog,
    consumeQueueFileBytes: multipleOf(ENTRY_BYTES, config.mappedFileSizeConsumeQueue),
    batchQueueFileBytes: multipleOf(BATCH_ENTRY_BYTES, config.mapperFileSizeBatchConsumeQueue),
    hasLightQueues: config.enableLmq,
    isIndexed: config.messageIndexEnable,
    indexSlots: config.maxHashSlotNum,
    indexEntries: config.maxIndexNum,
    bodyBytesMax: config.maxMessageSize,
    get delayLevelsMs() {
      return delayLevels();
    },
    flushMode: config.flushDiskType,
    ...(confirmBy !== undefined && { confirmBy }),
    hasCopies: confirmBy !== undefined || config.brokerRole !== 'ASYNC_MASTER',
    startsAsReplica: isNeverOnlyCopy(config, groupSize),
    sealsRecords: config.enabledAppendPropCRC,
    scanBytesPerSecond: config.logScanBytesPerSecond,
    get flushIntervalMs() {
      return config.flushIntervalCommitLog;
    },
    cleanIntervalMs: config.cleanResourceInterval,
    get reservedHours() {
      return config.fileReservedTime;
    },
    get deleteHours() {
      return config.deleteWhen.replace(/;$/, '').split(';').map(Number);
    },
    get mayCleanForcibly() {
      return config.cleanFileForciblyEnable !== false;
    },
    diskLevels: diskLevels(config),
    compaction: {
      intervalMs: config.compactionScheduleInternal,
      recordsBytes: config.compactionMappedFileSize,
      unitsBytes: config.compactionCqMappedFileSize,
      tableBytesMax: config.maxOffsetMapSize,
    },
    readLimits: readLimits(config, memoryBytes),
    get readsAhead() {
      return config.dataReadAheadEnable;
    },
  };
}

/** For inspecting a store without opening it. */
export function offlineStoreOptions(config: BrokerConfig): StoreOptions {
  return storeOptions(config, { address: Buffer.alloc(4), port: 0 }, 0);
}

/** The reasons why a broker with these settings would refuse its store. Changes nothing on disk. */
export function findStoreMismatches(disk: Disk, config: BrokerConfig): string[] {
  return findMismatches(disk, offlineStoreOptions(config));
}

function multipleOf(entryBytes: number, fileBytes: number): number {
  return Math.ceil(fileBytes / entryBytes) * entryBytes;
}

function diskLevels(config: BrokerConfig): StoreOptions['diskLevels'] {
  return {
    get cleanRatio() {
      return config.diskMaxUsedSpaceRatio / 100;
    },
    /** Never above `refuseRatio`, so that a disk that is too full for sends is always cleaned. */
    get cleanForciblyRatio() {
      const { diskSpaceCleanForciblyRatio, diskSpaceWarningLevelRatio } = config;
      return Math.min(diskSpaceCleanForciblyRatio, diskSpaceWarningLevelRatio) / 100;
    },
    get refuseRatio() {
      return config.diskSpaceWarningLevelRatio / 100;
    },
  };
}

function readLimits(config: BrokerConfig, memoryBytes: number): StoreOptions['readLimits'] {
  return {
    ...defaultStoreOptions.readLimits,
    get memoryBytes() {
      return (memoryBytes * config.accessMessageInMemoryMaxRatio) / 100;
    },
    get bytesInMemory() {
      return config.maxTransferBytesOnMessageInMemory;
    },
    get messagesInMemory() {
      return config.maxTransferCountOnMessageInMemory;
    },
    get bytesOnDisk() {
      return config.maxTransferBytesOnMessageInDisk;
    },
    get messagesOnDisk() {
      return config.maxTransferCountOnMessageInDisk;
    },
  };
}

/** Whether another broker has every acknowledged message of this broker. */
function isNeverOnlyCopy(config: BrokerConfig, groupSize?: number): boolean {
  if (config.enableDLegerCommitLog) return peersOf(config).length > 1;
  if (config.enableControllerMode) {
    return config.allAckInSyncStateSet && inSyncMinOf(config, groupSize) > 1;
  }
  return config.brokerRole === 'SLAVE';
}
