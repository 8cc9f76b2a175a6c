/**
 * The work of tiered storage that may run on other threads: uploads, and reads of many records. TLS,
 * checksums and decryption of a record cost more than serving it. Jobs and outcomes are plain data.
 */
import { type Bucket, BucketError, type BucketSettings } from '../../bucket/mod.ts';
import type { Clock, Runtime } from '../../runtime/mod.ts';
import { Key } from '../keys/key.ts';
import { type Range, readRange, type Stream } from './packs.ts';
import { type Counts, SharedBucket } from './shared-bucket.ts';
import type { RunUpload } from './upload-job.ts';

export interface ReadJob extends Stream, Range {
  readonly secret: Uint8Array | undefined;
}

export interface ReadOutcome extends Counts {
  /** The range, which shares its memory with nothing else, or the reason of a failure. */
  readonly result: Uint8Array | string;
}

export interface TierThreads {
  readonly upload: RunUpload;
  /** Rejects only with the reason of the signal, or for a bug. */
  readonly read: (job: ReadJob, signal: AbortSignal) => Promise<ReadOutcome>;
}

/** For threads that call `runUpload` and `runRead` with the bucket of these settings. */
export type OpenTierThreads = (clock: Clock, settings: BucketSettings) => TierThreads;

export async function runRead(
  runtime: Runtime,
  open: () => Promise<Bucket>,
  job: ReadJob,
): Promise<ReadOutcome> {
  const bucket = new SharedBucket(open);
  const key = job.secret && new Key(Buffer.from(job.secret));
  const result = await readRange({ bucket, key, runtime }, job, job).catch((error: unknown) => {
    if (!(error instanceof BucketError)) throw error;
    return error.message;
  });
  return { result, bytes: bucket.bytes, requests: bucket.requests };
}
