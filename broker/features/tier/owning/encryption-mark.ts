/**
 * An object that tells new broker groups that their cluster encrypts its tiered messages:
 * `CLUSTER/encrypted-tier/ID`, with the id of a key. The names of tiered objects do not show that.
 */
import { BucketError } from '../../../../network/bucket/mod.ts';
import { StoreError } from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { KEY_ID_LENGTH, NO_KEY } from '../../../security/keys/key.ts';
import type { KeyFile } from '../../../security/keys/key-file.ts';
import type { TierCatalog } from '../catalog.ts';
import type { SharedBucket } from '../shared-bucket.ts';

interface MarkParts {
  readonly config: BrokerConfig;
  readonly catalog: TierCatalog;
  readonly keys: KeyFile;
  readonly bucket: Pick<SharedBucket, 'findPart' | 'remove' | 'write'>;
}

export class EncryptionMark {
  readonly #parts: MarkParts;
  readonly #name: string;
  /** The first line of the key file, when this process last wrote or removed the mark. */
  #markedId: string | undefined;

  constructor(parts: MarkParts) {
    this.#parts = parts;
    this.#name = `${parts.config.brokerClusterName}/encrypted-tier/${parts.config.tierId}`;
  }

  /** Call before an upload. Rejects with a `StoreError` if the upload would wrongly be plain text. */
  async check(): Promise<void> {
    try {
      await (this.#parts.keys.path === '' ? this.#requireUnmarked() : this.#update());
    } catch (error) {
      // The broker may have rights only in its own folder.
      if (!(error instanceof BucketError && error.isRefusal)) throw error;
    }
  }

  async #update(): Promise<void> {
    const { bucket, keys } = this.#parts;
    const [id = NO_KEY] = keys.ids;
    if (id === this.#markedId) return;
    await (id === NO_KEY ? bucket.remove(this.#name) : bucket.write(this.#name, Buffer.from(id)));
    this.#markedId = id;
  }

  /** Only a group's first upload asks. Later ones follow the last file of the group. */
  async #requireUnmarked(): Promise<void> {
    const { bucket, catalog, keys } = this.#parts;
    if (catalog.files.length > 0) return;
    const id = (await bucket.findPart(this.#name, 0, KEY_ID_LENGTH))?.toString();
    if (id === undefined) return;
    const refusal = keys.findRefusal([id], []) ?? '';
    throw new StoreError('Backup', `Cannot upload the log: ${refusal}, or delete ${this.#name}`);
  }
}
