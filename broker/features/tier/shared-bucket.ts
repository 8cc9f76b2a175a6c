/** The one bucket that uploads and readers share. It counts its requests. */

import type { Bucket } from '../../../network/bucket/mod.ts';
import { Semaphore } from '../../../runtime/mod.ts';

/** Maximum number of running requests. Each reader or searched file has at most one more waiting. */
const REQUESTS_MAX = 64;

export type Counts = Pick<SharedBucket, 'bytes' | 'requests'>;

export class SharedBucket implements Omit<Bucket, 'find'> {
  readonly requests = { list: 0, read: 0, write: 0, remove: 0 };
  readonly bytes = { read: 0, write: 0 };
  readonly #open: () => Promise<Bucket>;
  #bucket: Promise<Bucket> | undefined;
  readonly #turns = new Semaphore(REQUESTS_MAX);

  constructor(open: () => Promise<Bucket>) {
    this.#open = open;
  }

  /** Opens the bucket once. After a failure, the next call tries again. */
  open(): Promise<Bucket> {
    return (this.#bucket ??= this.#open().catch((error: unknown) => {
      this.#bucket = undefined;
      throw error;
    }));
  }

  count({ bytes, requests }: Counts): void {
    for (const verb of ['read', 'write'] as const) {
      this.requests[verb] += requests[verb];
      this.bytes[verb] += bytes[verb];
    }
  }

  /** Runs a read that another thread performs, within the request limit, and counts it. */
  async delegate<T>(read: () => Promise<Counts & { readonly result: T }>): Promise<T> {
    const outcome = await this.#turns.run(read);
    this.count(outcome);
    return outcome.result;
  }

  async *list(prefix: string): ReturnType<Bucket['list']> {
    for await (const page of (await this.open()).list(prefix)) {
      this.requests.list++;
      yield page;
    }
  }

  async findPart(key: string, position: number, bytes: number): Promise<Buffer | undefined> {
    const found = await this.#ask('read', (bucket) => bucket.findPart(key, position, bytes));
    this.bytes.read += found?.length ?? 0;
    return found;
  }

  async write(key: string, bytes: Buffer): Promise<void> {
    await this.#ask('write', (bucket) => bucket.write(key, bytes));
    this.bytes.write += bytes.length;
  }

  remove(key: string): Promise<void> {
    return this.#ask('remove', (bucket) => bucket.remove(key));
  }

  #ask<T>(verb: keyof SharedBucket['requests'], ask: (bucket: Bucket) => Promise<T>) {
    return this.#turns.run(async () => {
      this.requests[verb]++;
      return await ask(await this.open());
    });
  }
}
