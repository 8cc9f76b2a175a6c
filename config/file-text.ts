/**
 * Turns a settings file into text, as the Encoding Standard does: UTF-8, or UTF-16 with a byte order
 * mark. Other encodings, such as Latin-1 and GBK, leave marks in the text. Readers accept those in
 * comments and refuse them elsewhere, because a guess could change a path or a password.
 */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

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
