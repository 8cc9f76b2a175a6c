/** One attempt to upload a part of the log. It may run on another thread. */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { DiskError, type Runtime } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import { Key, NO_KEY } from '../../security/keys/key.ts';
import { LogFiles } from '../backup/log-files.ts';
import type { QueueRows } from './directory.ts';
import { type FileUploadParts, type UploadPlan, uploadFile } from './file-upload.ts';
import { History } from './history.ts';
import { UnusableObject } from './packs.ts';
import { type Counts, SharedBucket } from './shared-bucket.ts';

const NO_BYTES = Buffer.alloc(0);

type QueueEnds = ReadonlyMap<string, number>;

export interface UploadJob {
  readonly plan: Omit<UploadPlan, 'before'>;
  /** The file whose queue table is the base for the new file's table. */
  readonly previous: TieredFile | undefined;
  /** What replaces that table if it cannot be read; undefined if the upload should then fail. */
  readonly fallback:
    | {
        /** Earlier files, the newest first. */
        readonly files: readonly TieredFile[];
        /** Where each queue ends after the file `previous`. */
        readonly queueEnds: QueueEnds;
        /** The latest store time in all files. `previous` has none if it has no tiered message. */
        readonly lastMs: number;
      }
    | undefined;
  /** The start of the first file that is in use. */
  readonly keptFrom: number;
  readonly logPath: string;
  readonly fileBytes: number;
  /** The damaged parts of the log to leave out, in their order. */
  readonly lost: readonly { readonly from: number; readonly end: number }[];
  readonly temporaryPath: string;
  readonly keptMs: ReadonlyMap<string, number>;
  readonly keyId: string;
  /** The secrets of `keyId` and of the keys of the earlier files, by key id. */
  readonly secrets: ReadonlyMap<string, Uint8Array | undefined>;
}

export interface UploadOutcome extends Counts {
  /** The entry for the catalog, or the reason of a failure. */
  readonly result: TieredFile | string;
  /** Why the table of `previous` could not be read. `failed` may be an outage of the whole bucket. */
  readonly tableFault: 'unusable' | 'failed' | undefined;
  /** Where the log could not be read. */
  readonly damage: { readonly offset: number; readonly bytes: number } | undefined;
}

/**
 * Rejects only with the reason of the signal, or for a bug. While `isUrgent` returns false, the upload
 * may slow down in favour of clients.
 */
export type RunUpload = (
  job: UploadJob,
  signal: AbortSignal,
  isUrgent: () => boolean,
) => Promise<UploadOutcome>;

export async function runUpload(
  runtime: Runtime,
  open: () => Promise<Bucket>,
  job: UploadJob,
  signal: AbortSignal,
): Promise<UploadOutcome> {
  const bucket = new SharedBucket(open);
  let damage: UploadOutcome['damage'];
  let tableFault: UploadOutcome['tableFault'];
  const log = intactLog(runtime, job, signal, (found) => (damage = found));
  const history = new History({ runtime, bucket, keys: { require: (id) => requireKey(job, id) } });
  const attempt = async (): Promise<TieredFile> => {
    const before = await readLastTable(history, job).catch((error: unknown) => {
      tableFault = error instanceof UnusableObject ? 'unusable' : 'failed';
      throw error;
    });
    const file = await upload({ bucket, log, runtime }, job, before);
    // The file leaves the disk only if the bucket also gives back what it has taken.
    await history.read(file, { position: file.tableAt, bytes: 1 });
    return file;
  };
  const result = await attempt().catch((error: unknown) => {
    signal.throwIfAborted();
    if (![BucketError, DiskError, StoreError].some((kind) => error instanceof kind)) throw error;
    return (error as Error).message;
  });
  return { result, damage, tableFault, bytes: bucket.bytes, requests: bucket.requests };
}

function requireKey({ secrets }: UploadJob, id: string): Key | undefined {
  const secret = secrets.get(id);
  if (secret !== undefined || id === NO_KEY) return secret && new Key(Buffer.from(secret));
  throw new StoreError('Backup', `it is encrypted with the key ${id}, which this broker lacks`);
}

/** Reads the queue table to build on, without the queues whose messages are all before `keptFrom`. */
async function readLastTable(
  history: History,
  { fallback, keptFrom, previous }: UploadJob,
): Promise<QueueRows> {
  const rows: QueueRows = new Map();
  if (previous === undefined) return rows;
  let readEnd = keptFrom;
  for (const file of [previous, ...(fallback?.files ?? [])]) {
    const table = await history.readTable(file).catch((error: unknown) => {
      if (!(error instanceof BucketError) || fallback === undefined) throw error;
    });
    if (table === undefined) continue;
    for (const [key, row] of table) if (row.lastAt >= keptFrom) rows.set(key, row);
    readEnd = file.end;
    break;
  }
  if (fallback !== undefined && readEnd < previous.end) {
    addLostRows(rows, fallback.queueEnds, {
      start: readEnd,
      end: previous.end,
      lastMs: fallback.lastMs,
    });
  }
  return rows;
}

/**
 * Adds a row for each queue that grew in files whose tables are lost. The row says that the queue's
 * last message is at the end of these files. Readers then wait for these files, and find the messages
 * if the objects come back.
 */
function addLostRows(
  rows: QueueRows,
  queueEnds: QueueEnds,
  lost: Pick<TieredFile, 'end' | 'lastMs' | 'start'>,
): void {
  const place = { position: 0, bytes: 0, runsAt: 0, runsBytes: 0 };
  for (const [key, end] of queueEnds) {
    const row = rows.get(key);
    if (end === 0 || end === row?.end) continue;
    const bornAt = row !== undefined && row.end < end ? row.bornAt : lost.start;
    const lastMs = Math.max(lost.lastMs, row?.lastMs ?? 0);
    rows.set(key, { ...place, bornAt, end, lastAt: lost.end - 1, lastMs });
  }
}

async function upload(
  { bucket, log, runtime }: Pick<FileUploadParts, 'bucket' | 'log'> & { readonly runtime: Runtime },
  job: UploadJob,
  before: QueueRows,
): Promise<TieredFile> {
  const { keptMs, keyId, plan, temporaryPath } = job;
  const key = requireKey(job, keyId);
  const temporary = runtime.disk.open(temporaryPath, 'create');
  try {
    const keptMsOf = (topic: string) => keptMs.get(topic);
    return await uploadFile(
      { bucket, keptMsOf, key, log, runtime, temporary },
      { ...plan, before },
    );
  } finally {
    temporary.close();
    await runtime.disk.remove(temporaryPath);
  }
}

function intactLog(
  runtime: Runtime,
  { fileBytes, logPath, lost }: UploadJob,
  signal: AbortSignal,
  onDamage: (damage: UploadOutcome['damage']) => void,
): FileUploadParts['log'] {
  const files = new LogFiles({
    runtime,
    fileBytes,
    pathOf: () => logPath,
    onDamage: (offset, bytes = 1) => {
      onDamage({ offset, bytes });
      return true;
    },
  });
  return {
    readRecords(from, end) {
      signal.throwIfAborted();
      const next = lost.find((one) => one.end > from);
      if (next !== undefined && next.from <= from) {
        return Promise.resolve({ bytes: NO_BYTES, end: Math.min(end, next.end) });
      }
      return files.readRecords(from, Math.min(end, next?.from ?? end));
    },
  };
}
