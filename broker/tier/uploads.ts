/**
 * The master uploads each file of the log that is closed, on disk and confirmed, and then adds it to
 * the catalog. Each attempt has a folder of its own, so a former master overwrites nothing:
 *
 *     CLUSTER/tier/ID/GROUP/START_EPOCH_RANDOM/PACK
 *
 * If the disk has no room to sort a whole file, the file is uploaded in parts, each with its entry.
 */
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type MessageStore, StoreError } from '../../store/mod.ts';
import { offsetName } from '../backup/catalog.ts';
import type { KeyFile } from '../keys/key-file.ts';
import type { TierCatalog } from './catalog.ts';
import type { QueueRows } from './directory.ts';
import { type FileUploadParts, uploadFile } from './file-upload.ts';
import type { History } from './history.ts';
import type { IntactLog } from './intact-log.ts';

/** 8 MiB. */
export const PACK_PAGES = 512;
/** The share of the free room that the sort may take. */
const SORT_SHARE = 0.25;
/** Full brokers hand their role over every ten seconds, which ends an upload. */
const FULL_DISK_BYTES_MAX = 32 * 1024 * 1024;

type Store = Pick<MessageStore, 'confirmOffset' | 'flushedEnd' | 'isFull' | 'minOffset'>;
type LogRange = Pick<TieredFile, 'start' | 'end'>;

export interface UploadsParts extends Pick<FileUploadParts, 'bucket' | 'keptMsOf'> {
  readonly runtime: Runtime;
  readonly store: Store;
  readonly catalog: TierCatalog;
  readonly history: History;
  readonly keys: KeyFile;
  readonly intactLog: IntactLog;
  /** Gets the id of the key that the running upload uses. */
  readonly running: { keyId?: string | undefined };
  /** Of the group in the bucket. */
  readonly folder: string;
  readonly fileBytes: number;
  readonly storeFolder: string;
  readonly epoch: () => number;
  /** The store time of a record that is appended now. */
  readonly nowMs: () => number;
}

/** What the next upload will have, when the log has reached its end. */
export function nextRange({
  catalog,
  fileBytes,
  store,
}: Pick<UploadsParts, 'catalog' | 'fileBytes' | 'store'>): LogRange {
  const start = Math.max(catalog.end, store.minOffset);
  return { start, end: start - (start % fileBytes) + fileBytes };
}

/** Rejects like `uploadFile`, or with the reason of the signal. */
export async function uploadClosedFiles(parts: UploadsParts, signal: AbortSignal): Promise<void> {
  const { catalog, runtime, store } = parts;
  for (;;) {
    const range = nextRange(parts);
    if (range.end > Math.min(store.confirmOffset, store.flushedEnd)) return;
    try {
      const file = await upload(parts, range, signal);
      signal.throwIfAborted();
      if (catalog.end > 0 && catalog.end < range.start) {
        const text = 'A part of the log was removed without an upload: tiered storage lacks it';
        runtime.log.error(text, { from: catalog.end, end: range.start });
      }
      catalog.put({ ...file, uploadedMs: parts.nowMs() });
    } finally {
      parts.running.keyId = undefined;
    }
  }
}

async function upload(parts: UploadsParts, range: LogRange, signal: AbortSignal) {
  const { bucket, catalog, keptMsOf, keys, runtime, storeFolder } = parts;
  const before = await readLastTable(parts);
  signal.throwIfAborted();
  const usedIds = catalog.files.slice(-1).map(({ keyId }) => keyId);
  const refusal = keys.findRefusal(usedIds, []);
  if (refusal !== undefined) throw new StoreError('Backup', `Cannot upload the log: ${refusal}`);
  const attempt = `${parts.epoch()}_${runtime.random.bytes(8).toString('hex')}`;
  const folder = `${parts.folder}${offsetName(range.start)}_${attempt}/`;
  const path = `${storeFolder}/gantry-tier.tmp`;
  const temporary = runtime.disk.open(path, 'create');
  try {
    const roomBytes = SORT_SHARE * runtime.disk.space(storeFolder).freeBytes;
    const bytesMax = Math.min(roomBytes, parts.store.isFull ? FULL_DISK_BYTES_MAX : Infinity);
    const [key, log] = [keys.current, parts.intactLog.open(range.start, signal)];
    parts.running.keyId = key?.id;
    return await uploadFile(
      { bucket, keptMsOf, key, log, runtime, temporary },
      { ...range, folder, packPages: PACK_PAGES, before, bytesMax },
    );
  } finally {
    temporary.close();
    await runtime.disk.remove(path);
  }
}

export async function readLastTable({
  catalog,
  history,
}: Pick<UploadsParts, 'catalog' | 'history'>): Promise<QueueRows> {
  const files = catalog.filesInUse;
  const [first, last] = [files[0], files.at(-1)];
  if (first === undefined || last === undefined) return new Map();
  const rows = await history.readTable(last);
  for (const [key, { lastAt }] of rows) if (lastAt < first.start) rows.delete(key);
  return rows;
}
