/**
 * A file of JSON lines that only grows until it is emptied. It has no fallback copy. Instead, each line
 * has a checksum and is written twice. An empty line separates the copies, so that one damaged byte
 * cannot spoil both.
 */
import { Failure } from '../../../protocol/mod.ts';
import { type Disk, type OpenFile, readBytes } from '../../../runtime/mod.ts';
import { verifyChecksum, withChecksum } from '../../../store/mod.ts';
import { settled } from './metadata-file.ts';

/** A fixed time for the checksums of lines, because the file's time changes with each line. */
const NO_TIME = 0;

export interface LineCodec<L> {
  decode(bytes: Buffer): L;
  encode(line: NoInfer<L>, form: 'standard'): Buffer;
}

export class LineFile<L> {
  bytes = 0;
  readonly #disk: Disk;
  readonly #codec: LineCodec<L>;
  readonly #tablePath: string;
  readonly #folder: string;
  readonly #path: string;
  #file: OpenFile | undefined;
  /** Whether the file's directory entry has been synced. */
  #isNamed = false;

  /** The file is next to the file of its table, and no more readable than that. */
  constructor(disk: Disk, name: string, tablePath: string, codec: LineCodec<L>) {
    this.#disk = disk;
    this.#codec = codec;
    this.#tablePath = tablePath;
    this.#folder = tablePath.slice(0, tablePath.lastIndexOf('/'));
    this.#path = `${this.#folder}/${name}`;
  }

  /** Both copies of each line. A copy that is damaged or incomplete is undefined. */
  load(): (L | undefined)[] {
    const text = readBytes(this.#disk, this.#path).toString('latin1');
    this.bytes = text.length;
    const lines = text.split('\n').filter((line) => line !== '');
    return lines.map((line) => this.#read(Buffer.from(line, 'latin1')));
  }

  /** Resolves when the line survives a power failure; rejects with a `DiskError`. */
  async append(line: L): Promise<void> {
    const once = withChecksum(this.#codec.encode(line, 'standard'), NO_TIME);
    const twice = Buffer.concat([once, Buffer.from('\n\n'), once, Buffer.from('\n')]);
    const file = this.#open();
    const at = this.bytes;
    // Count first, so that `clear` also removes what a failed write has left.
    this.bytes += twice.length;
    file.write(twice, at);
    await settled((done) => file.sync(done));
    if (this.#isNamed) return;
    await settled((done) => this.#disk.syncFolderLater(this.#folder, done));
    this.#isNamed = true;
  }

  clear(): void {
    if (this.bytes === 0) return;
    this.#open().resize(0);
    this.bytes = 0;
  }

  #open(): OpenFile {
    return (this.#file ??= this.#disk.open(this.#path, 'create', this.#tablePath));
  }

  /** Older Gantry versions wrote no checksum. */
  #read(line: Buffer): L | undefined {
    try {
      return verifyChecksum(line, NO_TIME) === 'damaged' ? undefined : this.#codec.decode(line);
    } catch (error) {
      if (error instanceof Failure) return undefined;
      throw error;
    }
  }
}
