/**
 * Uploads converted files. The catalog is saved after each file, so an interrupted run can continue.
 *
 * `gantry-conversion` names the folder of the upload in progress. Only that folder is ever removed:
 * other objects may belong to a replica that was converted earlier and is already running.
 */
import type { Bucket } from '../../../../network/bucket/mod.ts';
import { type TierCatalogTable, tierCatalogTable } from '../../../../protocol/bodies/mod.ts';
import { type Runtime, readText, replaceFile } from '../../../../runtime/mod.ts';
import { StoreError } from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { KeyFile } from '../../../security/keys/key-file.ts';
import { MetadataFile } from '../../../tables/files/metadata-file.ts';
import { folderOf, offsetName } from '../../backup/catalog.ts';
import { TierCatalog } from '../catalog.ts';
import type { QueueRows } from '../directory.ts';
import { type FileUploadParts, uploadFile } from '../file-upload.ts';
import { History } from '../history.ts';
import { PACK_PAGES } from '../uploads.ts';

const ATTEMPT = /_0_[\da-f]{16}\/$/;
const NO_LOG = { appendedEnd: 0, confirmOffset: 0, flushedEnd: 0, minOffset: 0 };

export interface ConvertedFilesParts extends Pick<FileUploadParts, 'keptMsOf'> {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly bucket: Bucket;
}

export type ConvertedLog = FileUploadParts['log'] & Readonly<Record<'start' | 'end', number>>;

/** Its methods reject with a `BucketError`, a `DiskError` or a `StoreError`. */
export class ConvertedFiles implements AsyncDisposable {
  readonly #parts: ConvertedFilesParts;
  readonly #catalog = new TierCatalog(NO_LOG);
  readonly #file: MetadataFile<TierCatalogTable>;
  readonly #keys: KeyFile;
  readonly #history: History;
  readonly #folder: string;
  readonly #notePath: string;
  readonly #sortPath: string;

  constructor(parts: ConvertedFilesParts) {
    const { bucket, config, runtime } = parts;
    const { brokerClusterName, brokerName, storePathRootDir: root, tierId } = config;
    this.#parts = parts;
    this.#file = new MetadataFile(runtime, `${root}/config/gantry-tier.json`, tierCatalogTable);
    this.#catalog.load(this.#file.load() ?? { files: [] });
    this.#keys = new KeyFile(runtime.disk, config.encryptionKeyPath);
    this.#history = new History({ runtime, bucket, keys: this.#keys });
    this.#folder = folderOf('tier', { cluster: brokerClusterName, id: tierId, group: brokerName });
    this.#notePath = `${root}/gantry-conversion`;
    this.#sortPath = `${root}/gantry-tier.tmp`;
  }

  get end(): number {
    return this.#catalog.end;
  }

  async removeUnfinished(): Promise<void> {
    const { bucket, runtime } = this.#parts;
    const noted = readText(runtime.disk, this.#notePath);
    if (ATTEMPT.test(noted) && !this.#catalog.files.some(({ folder }) => folder === noted)) {
      for await (const page of bucket.list(noted)) {
        for (const { key } of page) await bucket.remove(key);
      }
    }
    await runtime.disk.remove(this.#notePath);
  }

  /** Throws if another catalog uses the folder, because the two would remove each other's objects. */
  async requireOwnFolder(): Promise<void> {
    if (this.#catalog.files.length > 0) return;
    for await (const [object] of this.#parts.bucket.list(this.#folder)) {
      if (object === undefined) continue;
      throw new StoreError(
        'BadOption',
        `the bucket already has ${object.key}. If another store of this group was converted, copy its config/gantry-tier.json into this one. Otherwise choose another tierId`,
      );
    }
  }

  async readLastTable(): Promise<QueueRows> {
    const last = this.#catalog.filesInUse.at(-1);
    return last === undefined ? new Map() : await this.#history.readTable(last);
  }

  async add(log: ConvertedLog): Promise<void> {
    const { bucket, keptMsOf, runtime } = this.#parts;
    const { disk, random } = runtime;
    const { end, start } = log;
    const before = await this.readLastTable();
    // Use epoch 0, which precedes the epoch of any master.
    const folder = `${this.#folder}${offsetName(start)}_0_${random.bytes(8).toString('hex')}/`;
    replaceFile(disk, this.#notePath, folder);
    const temporary = disk.open(this.#sortPath, 'create');
    using _ = { [Symbol.dispose]: () => temporary.close() };
    temporary.resize(0);
    const file = await uploadFile(
      { bucket, keptMsOf, key: this.#keys.current, log, runtime, temporary },
      { start, end, folder, packPages: PACK_PAGES, before },
    );
    this.#catalog.put(file);
    this.#file.saveNow(this.#catalog.toBody());
    this.#file.copyToFallback();
    await disk.remove(this.#notePath);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.runtime.disk.remove(this.#sortPath);
  }
}
