/** Runs a large read on another thread, because TLS and decryption cost more than serving the data. */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import { Key } from '../../security/keys/key.ts';
import { type Range, readRange, type Stream } from './packs.ts';
import { type Counts, SharedBucket } from './shared-bucket.ts';

export interface ReadJob extends Stream, Range {
  readonly secret: Uint8Array | undefined;
}

export interface ReadOutcome extends Counts {
  /** The bytes that were read, in a buffer that nothing else uses; or the reason of a failure. */
  readonly result: Uint8Array | string;
}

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
