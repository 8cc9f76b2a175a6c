import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readText, replaceFile } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { idOf, keyLine } from '../../../test/stores/keys.ts';
import type { Key } from '../../security/keys/key.ts';
import { KeyFile } from '../../security/keys/key-file.ts';
import { backUp } from './back-up.ts';
import { decryptArchive, encryptArchive } from './encrypted-archive.ts';
import { restore } from './restore.ts';

const simulation = new Simulation(1);
const { disk, random } = simulation.host('a').boot();
const ONE = keyLine(1);
const TEXT = 'private '.repeat(70_000);
replaceFile(disk, '/data/store/gantry.json', '{}');
replaceFile(disk, '/data/store/config/large', TEXT);
let copies = 0;

function keysOf(text: string): KeyFile {
  replaceFile(disk, '/data/keys', text);
  return new KeyFile(disk, text && '/data/keys');
}

function encrypted(): Buffer[] {
  return [...encryptArchive(backUp(disk, '/data/store'), keysOf(ONE).current as Key, random)];
}

async function isRestored(parts: readonly Buffer[], keys = ONE): Promise<boolean> {
  const folder = `/data/copy${copies++}`;
  await simulation.settle(
    restore(disk, folder, decryptArchive(Readable.from(parts), keysOf(keys))),
  );
  return readText(disk, `${folder}/config/large`) === TEXT;
}

test('an archive shows nothing, and is restored only with its key', async () => {
  const parts = encrypted();
  expect(Buffer.concat(parts).includes('private')).toBe(false);
  expect(await isRestored(parts, `${keyLine(2)}\n${ONE}`)).toBe(true);
  await expect(isRestored(parts, keyLine(2))).rejects.toThrow(`key ${idOf(ONE)}, but /data/keys`);
  await expect(isRestored(parts, '')).rejects.toThrow('no key file is named');
});

test('chunks that are cut off, left out, repeated or from another archive are noticed', async () => {
  const [parts, others] = [encrypted(), encrypted()];
  for (let at = 3; at < parts.length; at += 2) {
    for (const wrong of [
      parts.slice(0, at),
      parts.toSpliced(at, 2),
      parts.toSpliced(at, 0, ...parts.slice(at - 2, at)),
      parts.toSpliced(at, 2, ...others.slice(at, at + 2)),
      parts.with(at, Buffer.alloc(4, 255)),
    ]) {
      await expect(isRestored(wrong)).rejects.toThrow(/it is (?:damaged|incomplete)/);
    }
  }
});

test('a plain archive is restored without a key file, or with one that allows it', async () => {
  const parts = [...backUp(disk, '/data/store')];
  for (const keys of ['', `${ONE}\nnone`]) expect(await isRestored(parts, keys)).toBe(true);
  await expect(isRestored(parts)).rejects.toThrow('it is not encrypted');
});
