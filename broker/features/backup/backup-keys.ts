/** Tracks which encryption keys the backups need, and whether the key file still has those keys. */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import type { AppendStore } from '../../../store/mod.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import { type Backup, keyIdOfObject, listBackups, neededKeyIds, type Origin } from './catalog.ts';

interface Users {
  readonly passwords: { readonly keys: KeyFile };
  readonly keyIds: readonly string[];
  readonly keyLeftListeners: ((id: string) => void)[];
}

export class BackupKeys {
  readonly file: KeyFile;
  readonly #users: Users;
  readonly #store: AppendStore;
  /** For each key, the log offset up to which passwords were encrypted with it. */
  readonly #usedUntil = new Map<string, number>();

  constructor(users: Users, store: AppendStore) {
    this.file = users.passwords.keys;
    this.#users = users;
    this.#store = store;
    users.keyLeftListeners.push((id) => {
      if (id !== NO_KEY) this.#usedUntil.set(id, store.appendedEnd);
    });
  }

  /** Keys that were in use after backup `last`, and are now out of use. A restore may need them. */
  usedSince(last: Backup | undefined): string[] {
    if (last === undefined) return [];
    const ids: string[] = [];
    for (const [id, offset] of this.#usedUntil) {
      // Limit the offset to the end of the log, which may have been truncated.
      const end = Math.min(offset, this.#store.appendedEnd);
      this.#usedUntil.set(id, end);
      if (end >= last.end && !neededKeyIds(last).includes(id)) ids.push(id);
    }
    return ids.filter((id) => !this.#users.keyIds.includes(id));
  }

  /**
   * For the first backup of a group without a key file: the key of the cluster's last backup, or else
   * of a first backup that is not finished yet.
   */
  async findIdOfCluster(bucket: Bucket, { cluster, id }: Origin): Promise<string | undefined> {
    if (this.file.path !== '') return undefined;
    try {
      const last = (await listBackups(bucket, cluster)).findLast((one) => one.id === id);
      if (last !== undefined) return last.keyId;
      for await (const page of bucket.list(`${cluster}/log/${id}/`)) {
        const keyId = page.map(({ key }) => keyIdOfObject(key)).find((one) => one !== NO_KEY);
        if (keyId !== undefined) return keyId;
      }
    } catch (error) {
      // The broker may have the right to list only its own folders.
      if (!(error instanceof BucketError && error.isRefusal)) throw error;
    }
    return undefined;
  }

  callsForBackup(last: Backup | undefined): boolean {
    // A new backup is needed in two cases:
    // - The last backup needs a key that has left the key file, and a new backup would not need that
    //   key.
    // - `usedSince` returns keys. A backup must record them.
    if (last === undefined) return false;
    const avoidable = (last.otherKeyIds ?? []).filter((id) => !this.#users.keyIds.includes(id));
    const hasDropped = [last.keyId, ...avoidable].some((id) => this.isDropped(id));
    return hasDropped || this.usedSince(last).length > 0;
  }

  /** Whether the key was removed from the key file. Always false if no key file is configured. */
  isDropped(id = NO_KEY): boolean {
    return id !== NO_KEY && this.file.path !== '' && !this.file.ids.includes(id);
  }

  explainMissing(neededIds: readonly string[]): string | undefined {
    const { lostIds, remedy } = this.file;
    const id = neededIds.find((one) => this.isDropped(one) && !lostIds.includes(one));
    return (
      id && `Some backups need the key ${id}, ${remedy}, or give them up with the line "lost ${id}"`
    );
  }
}
