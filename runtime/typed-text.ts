/**
 * Turns a file that a person has saved into text, as the Encoding Standard does: UTF-8, or UTF-16 with a
 * byte order mark. Other encodings, such as Latin-1 and GBK, leave marks in the text. Readers accept
 * those in comments and refuse them elsewhere, because a guess could change a path or a password.
 */
import { isUtf8 } from 'node:buffer';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { type Disk, DiskError } from './disk.ts';
import { readBytes } from './durable-file.ts';

export const NOT_UTF8 = 'this is not text in UTF-8: save the file as UTF-8';

export function decodeFile(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

/** Whether the text has a byte that could not be decoded, or a zero, as UTF-16 without its mark has. */
export function isMisread(text: string): boolean {
  return text.includes('\ufffd') || text.includes('\0');
}

/** The number of the first line that `isMisread`. */
export function findMisreadLine(text: string): number | undefined {
  return text.split(/\r\n|\r|\n/).findIndex(isMisread) + 1 || undefined;
}

/**
 * For files without comments, such as passwords and JSON. Throws `DiskError`, like any file that cannot
 * be read. `name` says where the bytes come from.
 */
export function requireTypedText(bytes: Uint8Array, name: string): string {
  const text = decodeFile(bytes);
  // A password may itself contain the mark for a byte that could not be decoded.
  const isWrong = isUtf8(bytes) ? text.includes('\0') : isMisread(text);
  if (isWrong) throw new DiskError('Other', `Cannot read ${name}: ${NOT_UTF8}`);
  return text;
}

/** Returns an empty string if the file is missing. */
export function readTypedText(disk: Disk, path: string): string {
  return requireTypedText(readBytes(disk, path), path);
}

/** A file with one value, without what editors add: a byte order mark and line breaks at the end. */
export function typedValueOf(text: string): string {
  return text.replace(/^\uFEFF|(?<![\r\n])[\r\n]+$/g, '');
}

/**
 * For files that tools write: PEM, keys and tokens. Their values are ASCII, so they need no decoder, and
 * their comments may be in any code page. The client reads only such files, and so needs no library.
 */
export function requireAsciiValues(bytes: Buffer, name: string): string {
  if (bytes.includes(0)) throw new DiskError('Other', `Cannot read ${name}: ${NOT_UTF8}`);
  return bytes.toString().replace(/^\uFEFF/, '');
}
