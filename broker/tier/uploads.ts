/**
 * The master uploads each file of the log that is closed, on disk and confirmed, and then adds it to
 * the catalog. Each attempt has a folder of its own, so a former master overwrites nothing:
 *
 *     CLUSTER/tier/ID/GROUP/START_EPOCH_RANDOM/PACK
 */
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { offsetName } from '../backup/catalog.ts';
import { LogFiles } from '../backup/log-files.ts';
import type { KeyFile } from '../keys/key-file.ts';
import type { TierCatalog } from './catalog.ts';
import type { QueueRows } from './directory.ts';
import { type FileUploadParts, uploadFile } from './file-upload.ts';
import type { History } from './history.ts';

/** 8 MiB. */
const PACK_PAGES = 512;
const NAME = /^(\d{20})_(\d+)_[\da-f]{16}\/\d+$/;

export interface UploadsParts extends Pick<FileUploadParts, 'bucket' | 'keptMsOf'> {
  readonly runtime: Runtime;
  readonly store: Pick<MessageStore, 'confirmOffset' | 'flushedEnd' | 'minOffset' | 'rawLog'>;
  readonly catalog: TierCatalog;
  readonly history: History;
  readonly keys: KeyFile;
  /** Of the group in the bucket. */
  readonly folder: string;
  readonly fileBytes: number;
  readonly temporaryPath: string;
  readonly epoch: () => number;
}

/** Rejects like `uploadFile`, or with the reason of the signal. */
export async function uploadClosedFiles(parts: UploadsParts, signal: AbortSignal): Promise<void> {
  const { catalog, fileBytes, runtime, store } = parts;
  for (;;) {
    const start = Math.max(catalog.end, store.minOffset);
    const end = start - (start % fileBytes) + fileBytes;
    if (end > Math.min(store.confirmOffset, store.flushedEnd)) return;
    const file = await upload(parts, { start, end }, signal);
    signal.throwIfAborted();
    if (catalog.end > 0 && catalog.end < start) {
      const text = 'A part of the log was removed before its upload: its messages are lost';
      runtime.log.error(text, { from: catalog.end, end: start });
    }
    catalog.put(file);
  }
}

/** For the name of an object within the folder of its group. */
export function parseName(name: string): { start: number; epoch: number } | undefined {
  const [, start, epoch] = NAME.exec(name) ?? [];
  return start === undefined ? undefined : { start: Number(start), epoch: Number(epoch) };
}

async function upload(
  parts: UploadsParts,
  range: Pick<TieredFile, 'start' | 'end'>,
  signal: AbortSignal,
): Promise<TieredFile> {
  const { bucket, catalog, fileBytes, keptMsOf, keys, runtime, store, temporaryPath } = parts;
  const before = await readLastTable(parts);
  signal.throwIfAborted();
  const key = keys.chooseForBackup(catalog.files.slice(-1).map(({ keyId }) => keyId));
  const log = new LogFiles({
    runtime,
    fileBytes,
    pathOf: (start) => {
      signal.throwIfAborted();
      return store.rawLog.pathOf(start);
    },
    onDamage: (offset, bytes) => !signal.aborted && store.rawLog.check(offset, bytes),
  });
  const attempt = `${parts.epoch()}_${runtime.random.bytes(8).toString('hex')}`;
  const folder = `${parts.folder}${offsetName(range.start)}_${attempt}/`;
  const plan = { ...range, folder, packPages: PACK_PAGES, before };
  const temporary = runtime.disk.open(temporaryPath, 'create');
  try {
    return await uploadFile({ bucket, keptMsOf, key, log, runtime, temporary }, plan);
  } finally {
    temporary.close();
    await runtime.disk.remove(temporaryPath);
  }
}

async function readLastTable({ catalog, history }: UploadsParts): Promise<QueueRows> {
  const [first, last] = [catalog.files[0], catalog.files.at(-1)];
  if (first === undefined || last === undefined) return new Map();
  const rows = await history.readTable(last);
  for (const [key, { lastAt }] of rows) if (lastAt < first.start) rows.delete(key);
  return rows;
}
