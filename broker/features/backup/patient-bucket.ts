/**
 * A bucket whose reads outlast an outage, however long it takes. Two failures are passed on, because
 * they need a person: a refusal by the store itself, and a failure before the first answer, which
 * usually comes from wrong settings.
 */
import { type Bucket, BucketError, type ListedObject } from '../../../network/bucket/mod.ts';
import { backOffMs, type Runtime, sleep } from '../../../runtime/mod.ts';

const PAUSES = { firstMs: 1000, maxMs: 30_000 };

export function patientBucket(
  { clock, log }: Pick<Runtime, 'clock' | 'log'>,
  bucket: Bucket,
): Bucket {
  let hasAnswered = false;
  const repeat = async <T>(read: () => Promise<T>): Promise<T> => {
    for (let repeats = 0; ; repeats++) {
      try {
        const result = await read();
        hasAnswered = true;
        return result;
      } catch (error) {
        if (!(error instanceof BucketError) || error.isRefusal || !hasAnswered) throw error;
        log.warn('The restore waits for the bucket', { reason: error.message });
      }
      await sleep(clock, backOffMs(PAUSES, repeats));
    }
  };
  return {
    async *list(prefix) {
      // Collect the pages first, so that a repeated listing yields no object twice.
      yield* await repeat(() => listPages(bucket, prefix));
    },
    find: (key) => repeat(() => bucket.find(key)),
    findPart: (key, position, bytes) => repeat(() => bucket.findPart(key, position, bytes)),
    write: (key, bytes) => bucket.write(key, bytes),
    remove: (key) => bucket.remove(key),
  };
}

async function listPages(bucket: Bucket, prefix: string): Promise<(readonly ListedObject[])[]> {
  const pages = [];
  for await (const page of bucket.list(prefix)) pages.push(page);
  return pages;
}
