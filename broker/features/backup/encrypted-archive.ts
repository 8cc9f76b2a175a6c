/**
 * The encrypted form of the archive of `gantry backup`. This is a storage format.
 *
 * The file begins with the line `gantry encrypted 1 KEY RANDOM`. Chunks follow, each with a four-byte
 * size and the encrypted bytes. Decryption fails if a chunk is moved, or copied from another archive.
 * The plain archive has an end mark, so its reader notices if the last chunks are missing.
 */
import type { Random } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import {
  ADDED_BYTES,
  KEY_ID,
  KEY_ID_LENGTH,
  type Key,
  NO_KEY,
  withoutPauses,
} from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import { Input } from './restore.ts';

const MAGIC = 'gantry encrypted 1 ';
const RANDOM_BYTES = 16;
const HEAD = new RegExp(`^${MAGIC}(${KEY_ID}) `);
const HEAD_BYTES = MAGIC.length + KEY_ID_LENGTH + 2 * RANDOM_BYTES + 2;
const SIZE_BYTES = 4;
const CHUNK_BYTES = 256 * 1024;
const REFUSAL = 'Cannot restore this archive: it';

export function* encryptArchive(
  archive: Iterable<Buffer>,
  key: Key,
  random: Random,
): Generator<Buffer> {
  const head = `${MAGIC}${key.id} ${random.bytes(RANDOM_BYTES).toString('hex')}\n`;
  let index = 0;
  for (const part of archive) {
    for (let at = 0; at < part.length; at += CHUNK_BYTES) {
      if (index === 0) yield Buffer.from(head);
      const plain = part.subarray(at, at + CHUNK_BYTES);
      const size = Buffer.alloc(SIZE_BYTES);
      size.writeUInt32BE(plain.length + ADDED_BYTES);
      yield size;
      yield withoutPauses(key.encrypt(`${head}${index++}`, plain, random));
    }
  }
}

/** Also accepts a plain archive, if `keys` allow that. Throws `StoreError` if the input ends early. */
export async function* decryptArchive(
  archive: AsyncIterable<Buffer>,
  keys: KeyFile,
): AsyncGenerator<Buffer> {
  const input = new Input(archive);
  const first = await input.take(HEAD_BYTES);
  const head = first.toString('latin1');
  const key = keys.require(HEAD.exec(head)?.[1] ?? NO_KEY, REFUSAL);
  if (key === undefined) {
    yield first;
    for (;;) yield await input.some(CHUNK_BYTES);
  }
  for (let index = 0; ; index++) {
    const size = (await input.take(SIZE_BYTES)).readUInt32BE();
    const bytes = await input.take(size <= CHUNK_BYTES + ADDED_BYTES ? size : 0);
    const plain = withoutPauses(key.decrypt(`${head}${index}`, bytes));
    if (plain === undefined) {
      throw new StoreError('Backup', `${REFUSAL} is damaged. Use another one, or copy it again`);
    }
    yield plain;
  }
}
