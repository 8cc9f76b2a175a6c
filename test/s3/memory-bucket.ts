/** A bucket in memory, which the processes of a simulation share. */
import { type Bucket, BucketError, type Versions } from '../../network/bucket/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';

const PAGE_OBJECTS = 3;
const SLOW_MS = 400;
/** After this time, the effect of a request arrives that its client has given up. */
const LATE_MS = 3000;

/** Each kind does nothing to a request for which it has no meaning. */
export const BUCKET_FAULTS = [
  'refused',
  'slow',
  'unanswered',
  'late',
  'cut',
  'changed',
  'hidden',
] as const;
export type BucketFault = (typeof BUCKET_FAULTS)[number];

export class MemoryBucket {
  readonly objects = new Map<string, { bytes: Buffer; writtenMs: number }>();
  /** If set, the bucket has versions and no lifecycle rule, and keeps removed objects here. */
  hidden: Map<string, { bytes: Buffer; writtenMs: number; hiddenMs: number }> | undefined;
  /** Every write, with the name of its writer. */
  readonly writes: { readonly by: string; readonly key: string; readonly bytes: number }[] = [];
  /** Requests for which this is true fail. */
  refuses: (verb: keyof Bucket, key: string) => boolean = () => false;
  faultOf: (key: string) => BucketFault | undefined = () => undefined;
  /** How long each request takes. */
  requestMs = 1;

  keys(part = ''): string[] {
    return [...this.objects.keys()].filter((key) => key.includes(part)).sort();
  }

  /** Each request takes time on `clock`, so a killed process makes no more. */
  openedBy(by: string, clock: Clock, signal?: AbortSignal): Bucket {
    const { objects, writes } = this;
    const pass = async (verb: keyof Bucket, key: string): Promise<BucketFault | undefined> => {
      const fault = this.faultOf(key);
      await sleep(clock, fault === 'slow' ? SLOW_MS : this.requestMs, signal);
      if (fault !== 'refused' && !this.refuses(verb, key)) return fault;
      throw new BucketError(`Cannot ${verb}: the bucket is away`);
    };
    const change = async (verb: keyof Bucket, key: string, apply: () => void): Promise<void> => {
      const fault = await pass(verb, key);
      if (fault === 'late') clock.after(LATE_MS, apply);
      else apply();
      if (fault === 'late' || fault === 'unanswered') {
        throw new BucketError(`Cannot ${verb}: no answer`);
      }
    };
    return {
      async *list(prefix) {
        if ((await pass('list', prefix)) === 'cut') {
          throw new BucketError('Cannot list: the answer is cut');
        }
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
        const fault = await pass('findPart', key);
        const part = objects.get(key)?.bytes.subarray(position, position + bytes);
        return part && spoiled(Buffer.from(part), fault);
      },
      write(key, bytes) {
        const copy = Buffer.from(bytes);
        return change('write', key, () => {
          objects.set(key, { bytes: copy, writtenMs: clock.wallMs() });
          writes.push({ by, key, bytes: copy.length });
        });
      },
      remove: (key) => change('remove', key, () => this.remove(key, clock.wallMs())),
      versions: versionsOf(this, pass),
    };
  }

  remove(key: string, hiddenMs: number): void {
    const object = this.objects.get(key);
    if (object !== undefined) this.hidden?.set(key, { ...object, hiddenMs });
    this.objects.delete(key);
  }
}

function versionsOf(
  bucket: MemoryBucket,
  pass: (verb: keyof Bucket, key: string) => Promise<unknown>,
): Versions {
  const listHidden = (prefix: string) =>
    [...(bucket.hidden ?? [])]
      .filter(([key]) => key.startsWith(prefix) && !bucket.objects.has(key))
      .map(([key, { bytes, ...times }]) => ({
        key,
        bytes: bytes.length,
        ...times,
        versionIds: [],
      }));
  return {
    keepsHidden: () => Promise.resolve(bucket.hidden !== undefined),
    async *listHidden(prefix) {
      await pass('list', prefix);
      const all = listHidden(prefix);
      while (all.length > 0) yield all.splice(0, PAGE_OBJECTS);
    },
    destroy: async ({ key }) => {
      await pass('versions', key);
      bucket.hidden?.delete(key);
    },
  };
}

function spoiled(part: Buffer, fault: BucketFault | undefined): Buffer | undefined {
  const middle = Math.floor(part.length / 2);
  if (fault === 'hidden') return undefined;
  if (fault === 'cut') return part.subarray(0, middle);
  return fault === 'changed' ? part.fill(~(part[middle] ?? 0) & 0xff, middle, middle + 1) : part;
}
