/**
 * One attempt to upload a part of the log. It costs twice as much processor time as the sends of those
 * messages, so it may run on a thread of its own: job and outcome are plain data.
 */
import { type Bucket, BucketError, type BucketSettings } from '../../bucket/mod.ts';
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import { type Clock, DiskError, type Runtime } from '../../runtime/mod.ts';
import { StoreError } from '../../store/mod.ts';
import { LogFiles } from '../backup/log-files.ts';
import { Key } from '../keys/key.ts';
import type { QueueRows } from './directory.ts';
import { type FileUploadParts, type UploadPlan, uploadFile } from './file-upload.ts';
import { History } from './history.ts';
import { SharedBucket } from './shared-bucket.ts';

const NO_BYTES = Buffer.alloc(0);

export interface UploadJob {
  readonly plan: Omit<UploadPlan, 'before'>;
  /** The first and the last file that are in use. */
  readonly earlier: readonly TieredFile[];
  readonly logPath: string;
  readonly fileBytes: number;
  /** The damaged parts of the log to leave out, in their order. */
  readonly lost: readonly { readonly from: number; readonly end: number }[];
  readonly temporaryPath: string;
  /** Has only the tiered topics. */
  readonly keptMs: ReadonlyMap<string, number>;
  /** Of the key that encrypts, and of that of the last file. */
  readonly secrets: Readonly<Record<'last' | 'next', Uint8Array | undefined>>;
}

export interface UploadOutcome extends Pick<SharedBucket, 'bytes' | 'requests'> {
  /** The entry for the catalog, or the reason of a failure. */
  readonly result: TieredFile | string;
  /** Where the log could not be read. */
  readonly damage: { readonly offset: number; readonly bytes: number } | undefined;
}

/** Rejects only with the reason of the signal, or for a bug. */
export type RunUpload = (job: UploadJob, signal: AbortSignal) => Promise<UploadOutcome>;

/** For a thread that calls `runUpload` with the bucket of these settings. */
export type OpenUploads = (clock: Clock, settings: BucketSettings) => RunUpload;

export async function runUpload(
  runtime: Runtime,
  open: () => Promise<Bucket>,
  job: UploadJob,
  signal: AbortSignal,
): Promise<UploadOutcome> {
  const bucket = new SharedBucket(open);
  let damage: UploadOutcome['damage'];
  const log = intactLog(runtime, job, signal, (found) => (damage = found));
  const result = await upload({ bucket, log, runtime }, job).catch((error: unknown) => {
    signal.throwIfAborted();
    if (![BucketError, DiskError, StoreError].some((kind) => error instanceof kind)) throw error;
    return (error as Error).message;
  });
  return { result, damage, bytes: bucket.bytes, requests: bucket.requests };
}

/** The table of the last file, without the queues that have no tiered messages any more. */
export async function readLastTable(
  history: Pick<History, 'readTable'>,
  files: readonly TieredFile[],
): Promise<QueueRows> {
  const [first, last] = [files[0], files.at(-1)];
  if (first === undefined || last === undefined) return new Map();
  const rows = await history.readTable(last);
  for (const [key, { lastAt }] of rows) if (lastAt < first.start) rows.delete(key);
  return rows;
}

async function upload(
  { bucket, log, runtime }: Pick<FileUploadParts, 'bucket' | 'log'> & { readonly runtime: Runtime },
  { earlier, keptMs, plan, secrets, temporaryPath }: UploadJob,
): Promise<TieredFile> {
  const [key, lastKey] = [secrets.next, secrets.last].map((it) => it && new Key(Buffer.from(it)));
  const history = new History({ runtime, bucket, keys: { require: () => lastKey } });
  const before = await readLastTable(history, earlier);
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
