/**
 * If `enableLmq` is set, RocketMQ keeps the offsets of all groups in `lmqConsumerOffset.json`. A
 * starting broker imports them and removes the file. A stopping broker writes the file when it exports
 * light queues.
 */

import { type LightOffsetsFile, lightOffsetsFile } from '../../../../protocol/bodies/mod.ts';
import { Failure, halvesOf, isLightName } from '../../../../protocol/mod.ts';
import { DiskError, type Runtime, readBytes, replaceFile } from '../../../../runtime/mod.ts';
import type { LightExport } from '../../../../store/mod.ts';
import {
  checksumTimeMs,
  type QueueStore,
  StoreError,
  verifyChecksum,
  withChecksum,
} from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import type { Metadata } from '../../../tables/files/metadata.ts';
import { type ConsumerOffsets } from '../../../tables/offsets/consumer-offsets.ts';

const EXPORT_START = '{"isExported":true,';

export interface OffsetsFileParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>;
  readonly config: BrokerConfig;
  readonly store: QueueStore;
  readonly offsets: ConsumerOffsets;
  readonly metadata: Pick<Metadata, 'saveOffsets'>;
}

/** Returns what writes the file at a stop. Throws a `StoreError` if the file cannot be read. */
export async function openOffsetsFile(parts: OffsetsFileParts): Promise<LightExport> {
  const { config, metadata, runtime } = parts;
  const path = `${config.storePathRootDir}/config/lmqConsumerOffset.json`;
  const versions = [path, `${path}.bak`].filter((version) => runtime.disk.exists(version));
  const file = versions.length === 0 ? undefined : readFirst(parts, versions);
  try {
    if (file !== undefined && file.isExported !== true) {
      takeOver(parts, file);
      await metadata.saveOffsets();
    }
    for (const version of versions.toReversed()) await runtime.disk.remove(version);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    runtime.log.warn('Cannot save the offsets of RocketMQ yet', { path, error });
  }
  return {
    get queuesMax() {
      return config.lightQueuesExportedMax;
    },
    writeOffsets: () => {
      const timeMs = checksumTimeMs(runtime.clock.wallMs());
      replaceFile(runtime.disk, path, withChecksum(encodeAll(parts), timeMs), timeMs);
    },
  };
}

/**
 * Reads the first valid version. Returns undefined for a file that Gantry wrote, even a damaged one,
 * because its offsets are only copies.
 */
function readFirst(
  { runtime }: OffsetsFileParts,
  versions: readonly string[],
): LightOffsetsFile | undefined {
  for (const path of versions) {
    const bytes = readBytes(runtime.disk, path);
    if (bytes.toString('latin1', 0, EXPORT_START.length) === EXPORT_START) return undefined;
    if (verifyChecksum(bytes, runtime.disk.modifiedMs(path)) === 'damaged') return undefined;
    try {
      if (bytes.length > 0) return lightOffsetsFile.decode(bytes);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }
  throw new StoreError(
    'Unreadable',
    `Cannot read ${versions[0]}: it is damaged. Put it back from a backup; or remove it, and consumers get old messages again`,
  );
}

/** Imports the offsets. They replace existing ones only if RocketMQ was the last to use the store. */
function takeOver({ config, offsets, store }: OffsetsFileParts, file: LightOffsetsFile): void {
  const isCurrent = config.enableLmq && !store.facts().wasOurs;
  const ofLightGroups = Array.from(
    file.lmqOffsetTable,
    ([key, offset]) => [key, new Map([[0, offset]])] as const,
  );
  const taken = [...file.offsetTable, ...ofLightGroups].filter(
    ([key]) => isCurrent || !offsets.has(...halvesOf(key)),
  );
  offsets.load({ dataVersion: offsets.version, offsetTable: new Map(taken) });
  offsets.isUnsaved = true;
}

function encodeAll({ offsets, store }: OffsetsFileParts): Buffer {
  const offsetTable = new Map(offsets.toBody().offsetTable);
  for (const queue of store.light.list('').flatMap((queues) => queues)) {
    for (const [group, offset] of queue.listOffsets()) {
      offsetTable.set(`${queue.name}@${group}`, new Map([[0, offset]]));
    }
  }
  const lmqOffsetTable = new Map<string, number>();
  for (const [key, queues] of offsetTable) {
    if (isLightName(halvesOf(key)[1])) lmqOffsetTable.set(key, queues.get(0) ?? 0);
  }
  return lightOffsetsFile.encode({ isExported: true, lmqOffsetTable, offsetTable }, 'standard');
}
