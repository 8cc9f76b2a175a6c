/** A bucket in memory, which the processes of a simulation share. */
import { type Bucket, BucketError } from '../../bucket/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';

const PAGE_OBJECTS = 3;

export class MemoryBucket {
  readonly objects = new Map<string, { bytes: Buffer; writtenMs: number }>();
  /** Every write, with the name of its writer. */
  readonly writes: { readonly by: string; readonly key: string; readonly bytes: number }[] = [];
  /** Requests for which this is true fail. */
  refuses: (verb: keyof Bucket, key: string) => boolean = () => false;

  keys(part = ''): string[] {
    return [...this.objects.keys()].filter((key) => key.includes(part)).sort();
  }

  /** Each request takes a millisecond of `clock`, so a killed process makes no more. */
  openedBy(by: string, clock: Clock, signal?: AbortSignal): Bucket {
    const { objects, writes } = this;
    const pass = async (verb: keyof Bucket, key: string): Promise<void> => {
      await sleep(clock, 1, signal);
      if (this.refuses(verb, key)) throw new BucketError(`Cannot ${verb}: the bucket is away`);
    };
    return {
      async *list(prefix) {
        await pass('list', prefix);
        const all = [...objects]
          .filter(([key]) => key.startsWith(prefix))
          .map(([key, { bytes, writtenMs }]) => ({ key, bytes: bytes.length, writtenMs }));
        while (all.length > 0) yield all.splice(0, PAGE_OBJECTS);
      },
      async find(key) {
        await pass('find', key);
        return objects.get(key)?.bytes;
      },
      async findPart(key, position, bytes) {
        await pass('findPart', key);
        return objects.get(key)?.bytes.subarray(position, position + bytes);
      },
      async write(key, bytes) {
        await pass('write', key);
        objects.set(key, { bytes: Buffer.from(bytes), writtenMs: clock.wallMs() });
        writes.push({ by, key, bytes: bytes.length });
      },
      async remove(key) {
        await pass('remove', key);
        objects.delete(key);
      },
    };
  }
}
