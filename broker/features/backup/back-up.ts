/**
 * Copies the store of a broker, which may be running, into a tar archive. A broker that starts on the
 * copy recovers as after a crash.
 *
 * The copy has the log and whatever cannot be derived from the log. Recovery rebuilds queues and index.
 * The copy has an empty `gantry-light/table`, which makes recovery rebuild the light queues too. The
 * order of copying keeps the copy consistent:
 *
 * - The log comes after the other files. So it has every message that they refer to.
 * - A compacted queue's records and state are taken at the same moment. Recovery rebuilds the rest.
 * - The newest file of the log comes first, because retention removes the oldest files meanwhile.
 * - The files with the changes of a table come before the table. A table saved meanwhile includes them.
 *
 * The log only grows, unless a replica truncates it to match a new master. If that happens, the copy
 * fails, because its files may not match.
 */
import { type Disk, DiskError, type OpenFile } from '../../../runtime/mod.ts';
import { compactedQueuesIn, hasSeveralLogFolders, StoreError } from '../../../store/mod.ts';
import { KEY_ID, PASSWORD_KEY_MARK, PASSWORD_PREFIX } from '../../security/keys/key.ts';
import { BLOCK_BYTES, paddingAfter, tarHeader } from './tar.ts';

const CHUNK_BYTES = 256 * 1024;
/** Copied in this order, because recovery needs `gantry-extents` at least as new as `checkpoint`. */
const ROOT_FILES = ['gantry.json', 'checkpoint', 'gantry-extents', 'epochFileCheckpoint'];
const ZEROS = Buffer.alloc(CHUNK_BYTES);
const READS_MAX = 100;

/**
 * Yields the archive in buffers. Each buffer is valid until the next one is taken. Throws `StoreError`
 * or `DiskError`; the archive is then incomplete, and `restore` refuses it.
 */
export function* backUp(disk: Disk, folder: string): Generator<Buffer> {
  requireStore(disk, folder);
  const history = historyOf(disk, folder);
  for (const name of [...ROOT_FILES, ...configFiles(disk, folder)]) {
    const bytes = readUnchanged(disk, `${folder}/${name}`);
    if (bytes.length > 0) yield* small(name, bytes);
  }
  // Look for the folder of the light queues only after copying the checkpoint. The broker creates the
  // folder before it advances the checkpoint, so a folder that this checkpoint needs exists by now.
  if (disk.exists(`${folder}/gantry-light`)) yield* small('gantry-light/table', Buffer.alloc(0));
  for (const path of compactedQueuesIn(disk, folder)) yield* compacted(disk, folder, path);
  yield* log(disk, folder);
  if (historyOf(disk, folder) !== history) {
    throw new StoreError(
      'Backup',
      `Cannot copy ${folder}: its broker got another master meanwhile. Run the command again`,
    );
  }
  // The file `abort` tells the broker that the store was not closed cleanly. It is the last file of the
  // archive, so its presence shows that the archive is complete.
  yield* small('abort', Buffer.from('0'));
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

/** The keys of `encryptionKeyPath` that passwords need. During a save, only the `.bak` file may exist. */
export function keyIdsOfStore(disk: Disk, folder: string): string[] {
  requireStore(disk, folder);
  const paths = ['-0', '-1', '.json', '.json.bak'].map(
    (end) => `${folder}/config/gantry-users${end}`,
  );
  return paths.flatMap((path) => keyIdsIn(readIfThere(disk, path).toString()));
}

function keyIdsIn(text: string): string[] {
  const found = text.matchAll(
    new RegExp(
      `[pP]assword":\\s*"${PASSWORD_PREFIX}(${KEY_ID}):[^"]{255,}[^"${PASSWORD_KEY_MARK}]"`,
      'g',
    ),
  );
  return Array.from(found, ([, id = '']) => id);
}

function requireStore(disk: Disk, folder: string): void {
  if (!disk.exists(`${folder}/gantry.json`)) {
    throw new StoreError(
      'Backup',
      `Cannot copy ${folder}: it is no store of a broker. Name its storePathRootDir`,
    );
  }
  if (hasSeveralLogFolders(disk, folder)) {
    throw new StoreError(
      'Backup',
      `Cannot copy ${folder}: its log is in several folders (storePathCommitLog), or a DLedger log. Copy all of them while the broker is stopped`,
    );
  }
  const hasMessages = disk.exists(`${folder}/gantry-extents`);
  if (hasMessages && !disk.exists(`${folder}/commitlog`)) {
    throw new StoreError(
      'Backup',
      `Cannot copy ${folder}: its log is elsewhere (storePathCommitLog). Copy both folders while the broker is stopped`,
    );
  }
}

/** Returns a text that changes whenever the log is truncated. */
function historyOf(disk: Disk, folder: string): string {
  const cut = disk.list(`${folder}/gantry-cut`).map(({ name }) => name);
  return [readIfThere(disk, `${folder}/epochFileCheckpoint`).toString('latin1'), ...cut].join('\n');
}

/** Sorted, so that lines such as `gantry-topics-0` come before their table, `topics.json`. */
function configFiles(disk: Disk, folder: string): string[] {
  return disk
    .list(`${folder}/config`)
    .filter(({ kind, name }) => kind === 'file' && !name.endsWith('.tmp'))
    .map(({ name }) => `config/${name}`);
}

/** Some files are written in place, so this reads until two reads agree. Empty for a missing file. */
function readUnchanged(disk: Disk, path: string): Buffer {
  let bytes = readIfThere(disk, path);
  for (let reads = 1; reads < READS_MAX; reads++) {
    const again = readIfThere(disk, path);
    if (again.equals(bytes)) return bytes;
    bytes = again;
  }
  throw new StoreError(
    'Backup',
    `Cannot copy ${path}: it changes all the time. Run the command again`,
  );
}

function readIfThere(disk: Disk, path: string): Buffer {
  const file = openIfThere(disk, path);
  if (file === undefined) return Buffer.alloc(0);
  try {
    const bytes = Buffer.alloc(file.size());
    return bytes.subarray(0, file.read(bytes, 0));
  } finally {
    file.close();
  }
}

/** Undefined if the file is missing. A running broker may rename or remove a file at any time. */
function openIfThere(disk: Disk, path: string): OpenFile | undefined {
  try {
    return disk.open(path, 'existing');
  } catch (error) {
    if (error instanceof DiskError && error.code === 'NotFound') return undefined;
    throw error;
  }
}

function* small(name: string, bytes: Buffer): Generator<Buffer> {
  yield tarHeader({ name, bytes: bytes.length });
  yield bytes;
  yield Buffer.alloc(paddingAfter(bytes.length));
}

function* large(name: string, file: OpenFile, bytes: number): Generator<Buffer> {
  const buffer = Buffer.alloc(CHUNK_BYTES);
  yield tarHeader({ name, bytes });
  for (let at = 0; at < bytes; at += CHUNK_BYTES) {
    const chunk = buffer.subarray(0, Math.min(CHUNK_BYTES, bytes - at));
    const read = file.read(chunk, at);
    yield chunk.fill(0, read);
  }
  yield Buffer.alloc(paddingAfter(bytes));
}

/** `path` is `TOPIC/QUEUE`. Opens all files first, so that they stay readable if a compaction runs. */
function* compacted(disk: Disk, folder: string, path: string): Generator<Buffer> {
  const own = `compaction/gantry/${path}`;
  const records = `compaction/compactionLog/${path}`;
  const readState = (): Buffer | undefined =>
    disk.exists(`${folder}/${own}/ready`)
      ? undefined
      : readIfThere(disk, `${folder}/${own}/state.json`);
  const state = readState();
  const names = disk.list(`${folder}/${records}`).filter(({ kind }) => kind === 'file');
  const files = names.map(({ name }) => openIfThere(disk, `${folder}/${records}/${name}`));
  try {
    if (state === undefined || files.includes(undefined) || readState()?.equals(state) !== true) {
      const reason = `queue ${path} is being compacted. Run the command again, with its broker running`;
      throw new StoreError('Backup', `Cannot copy ${folder}: ${reason}`);
    }
    if (state.length > 0) yield* small(`${own}/state.json`, state);
    for (const [index, file] of (files as OpenFile[]).entries()) {
      // `endOfData` skips trailing zeros, but the last record may end with zeros. So copy 8 more bytes.
      const bytes = Math.min(file.size(), endOfData(file) + 8);
      yield* large(`${records}/${names[index]?.name}`, file, bytes);
    }
  } finally {
    for (const file of files) file?.close();
  }
}

function* log(disk: Disk, folder: string): Generator<Buffer> {
  let isEnd = true;
  const names = disk.list(`${folder}/commitlog`).filter(({ kind }) => kind === 'file');
  for (const { name } of names.reverse()) {
    const file = openIfThere(disk, `${folder}/commitlog/${name}`);
    // Retention has removed this file and all older ones. The newer files are already copied.
    if (file === undefined) return;
    try {
      const bytes = isEnd ? endOfData(file) : file.size();
      if (bytes === 0) continue;
      isEnd = false;
      yield* large(`commitlog/${name}`, file, bytes);
    } finally {
      file.close();
    }
  }
}

/** Finds where the written data ends. A log file is preallocated, and its unused rest is zeros. */
function endOfData(file: OpenFile): number {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  for (let end = file.size(); end > 0;) {
    const start = Math.max(0, end - CHUNK_BYTES);
    const read = chunk.subarray(0, file.read(chunk.subarray(0, end - start), start));
    if (!read.equals(ZEROS.subarray(0, read.length))) {
      return start + read.findLastIndex((byte) => byte !== 0) + 1;
    }
    end = start;
  }
  return 0;
}
