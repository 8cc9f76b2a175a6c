/**
 * A bucket that encrypts each object with the key given in the object's name (`catalog.ts`). Callers
 * see plain bytes and their sizes. An object that was renamed or moved cannot be decrypted.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import { type Clock, endOfTurn, type Runtime } from '../../../runtime/mod.ts';
import { ADDED_BYTES, NO_KEY, type Steps } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import { keyIdOfObject, unusableObject } from './catalog.ts';

export function encryptedBucket(
  { clock, random }: Pick<Runtime, 'clock' | 'random'>,
  bucket: Bucket,
  keys: KeyFile,
): Bucket {
  const requireKey = (name: string) => keys.require(keyIdOfObject(name), `the object ${name}`);
  const find: Bucket['find'] = async (name) => {
    const key = requireKey(name);
    const bytes = await bucket.find(name);
    if (key === undefined || bytes === undefined) return bytes;
    const plain = await inTurns(clock, key.decrypt(`object ${name}`, bytes));
    if (plain === undefined) throw unusableObject(name, bytes);
    return plain;
  };
  return {
    find,
    findPart: async (name, at, bytes) => (await find(name))?.subarray(at, at + bytes),
    async *list(prefix) {
      for await (const page of bucket.list(prefix)) {
        yield page.map((one) =>
          keyIdOfObject(one.key) === NO_KEY
            ? one
            : { ...one, bytes: Math.max(0, one.bytes - ADDED_BYTES) },
        );
      }
    },
    async write(name, plain) {
      const steps = requireKey(name)?.encrypt(`object ${name}`, plain, random);
      try {
        await bucket.write(name, steps ? await inTurns(clock, steps) : plain);
      } catch (error) {
        // An interrupted backup may have written this object already, and a bucket with object locks
        // refuses to overwrite it. Ignore the error if the stored content is the same.
        const found = error instanceof BucketError && (await find(name).catch(() => undefined));
        if (!(found && found.equals(plain))) throw error;
      }
    },
    remove: (name) => bucket.remove(name),
    versions: bucket.versions,
  };
}

async function inTurns<T>(clock: Clock, steps: Steps<T>): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    await endOfTurn(clock);
  }
}
