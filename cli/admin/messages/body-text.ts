/**
 * Formats the body of a message for a terminal: text keeps its line breaks, anything else becomes a
 * hex dump. Control characters are escaped. A long body is cut, and a last line says so.
 */
import { isUtf8 } from 'node:buffer';
import { showText } from '../../../runtime/mod.ts';

const CHARACTERS_MAX = 4000;
const LINES_MAX = 60;
const BYTES_MAX = 256;
const LINE_BYTES = 16;

export function bodyText(body: Buffer): string {
  return isText(body) ? textOf(body.toString()) : bytesOf(body);
}

function isText(body: Buffer): boolean {
  return isUtf8(body) && !body.some((byte) => byte < 0x20 && !LAYOUT.has(byte));
}

const LAYOUT: ReadonlySet<number> = new Set([0x09, 0x0a, 0x0d]);

function textOf(text: string): string {
  const lines = text.slice(0, CHARACTERS_MAX).split(/\r?\n/);
  const isCut = text.length > CHARACTERS_MAX || lines.length > LINES_MAX;
  const end = isCut ? [`… cut, ${text.length} characters in all: --save FILE writes them`] : [];
  return [...lines.slice(0, LINES_MAX).map(showLine), ...end].join('\n');
}

/** Escapes control characters, except tabs, which keep tables readable. */
function showLine(line: string): string {
  return line.split('\t').map(showText).join('\t');
}

function bytesOf(body: Buffer): string {
  const lines = [];
  for (let at = 0; at < Math.min(body.length, BYTES_MAX); at += LINE_BYTES) {
    const part = body.subarray(at, at + LINE_BYTES);
    const hex = (part.toString('hex').match(/../g) ?? []).join(' ').padEnd(LINE_BYTES * 3);
    const letters = part.toString('latin1').replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hex} ${letters}`);
  }
  if (body.length > BYTES_MAX) {
    lines.push(`… cut, ${body.length} bytes in all: --save FILE writes them`);
  }
  return lines.join('\n');
}
