/**
 * The interface to a folder of objects in a bucket. An object appears as a whole or not at all.
 * Every method rejects with a `BucketError`.
 */

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  /** When the object was written, by the clock of the storage. */
  readonly writtenMs: number;
}

export interface Bucket {
  /** Lists the objects whose keys begin with `prefix`, in pages, so that each step is short. */
  list(prefix: string): AsyncIterable<readonly ListedObject[]>;
  /** Undefined only if the store itself says that it has no such object. */
  find(key: string): Promise<Buffer | undefined>;
  /**
   * Like `find`, for a range. The result is shorter, or empty, if the object ends earlier.
   * The caller may change and free the bytes.
   */
  findPart(key: string, position: number, bytes: number): Promise<Buffer | undefined>;
  /**
   * Resolves only with proof that the store has these bytes. The caller may reuse `bytes` once the
   * promise has settled.
   */
  write(key: string, bytes: Buffer): Promise<void>;
  /** A missing object is not an error. */
  remove(key: string): Promise<void>;
  /** Absent if the storage cannot have versions. */
  readonly versions?: Versions | undefined;
}

/** An object that was removed from a bucket with versions. It is only hidden, and can be brought back. */
export interface HiddenObject extends ListedObject {
  readonly hiddenMs: number;
  /** The marker that hides the object comes last. If it went first, the object would be back. */
  readonly versionIds: readonly string[];
}

export interface Versions {
  /** Whether hidden objects stay: the bucket has versions, and no lifecycle rule removes these. */
  keepsHidden(prefix: string): Promise<boolean>;
  listHidden(prefix: string): AsyncIterable<readonly HiddenObject[]>;
  /** Removes the listed versions for good. It never overrides an object lock. */
  destroy(object: HiddenObject): Promise<void>;
}

/** The storage cannot be used. The message is shown in logs and statuses, so it has no credentials. */
export class BucketError extends Error {
  override readonly name = 'BucketError';
  /** Whether the store itself refused the request, so that waiting does not help. */
  readonly isRefusal: boolean;

  constructor(message: string, options: ErrorOptions & { readonly isRefusal?: boolean } = {}) {
    super(message, options);
    this.isRefusal = options.isRefusal ?? false;
  }
}
