/** Prints a MessagePack map or array like JSON. */
import { type ByteReader, OtherFormat, printAll, printBytes } from './byte-reader.ts';

const DEPTH_MAX = 24;

type Print = (reader: ByteReader, depth: number) => string;

const lengthOf = (reader: ByteReader, bytes: number) => reader.take(bytes).readUIntBE(0, bytes);
const unsigned = (bytes: number) => (reader: ByteReader) => String(lengthOf(reader, bytes));
const signed = (bytes: number) => (reader: ByteReader) =>
  String(reader.take(bytes).readIntBE(0, bytes));
const string = (bytes: number) => (reader: ByteReader) =>
  printBytes(reader.take(lengthOf(reader, bytes)));
const extension = (reader: ByteReader, length: number) =>
  `extension(${reader.take(1).readInt8()}, 0x${reader.take(length).toString('hex')})`;

/** The types from 0xc0 to 0xdf. All other types have their value or length in the first byte. */
const TYPES: readonly (Print | undefined)[] = [
  () => 'null',
  undefined,
  () => 'false',
  () => 'true',
  ...[1, 2, 4].map(string),
  ...[1, 2, 4].map((bytes) => (reader: ByteReader) => extension(reader, lengthOf(reader, bytes))),
  (reader) => String(reader.take(4).readFloatBE()),
  (reader) => String(reader.take(8).readDoubleBE()),
  ...[1, 2, 4].map(unsigned),
  (reader) => String(reader.take(8).readBigUInt64BE()),
  ...[1, 2, 4].map(signed),
  (reader) => String(reader.take(8).readBigInt64BE()),
  ...[1, 2, 4, 8, 16].map((length) => (reader: ByteReader) => extension(reader, length)),
  ...[1, 2, 4].map(string),
  (reader, depth) => printItems(reader, depth, lengthOf(reader, 2), '[]'),
  (reader, depth) => printItems(reader, depth, lengthOf(reader, 4), '[]'),
  (reader, depth) => printItems(reader, depth, lengthOf(reader, 2), '{}'),
  (reader, depth) => printItems(reader, depth, lengthOf(reader, 4), '{}'),
];

export function printMessagePack(bytes: Buffer): string | undefined {
  const text = printAll(bytes, (reader) => printValue(reader, 0));
  return text !== undefined && /^[[{]/.test(text) ? text : undefined;
}

function printValue(reader: ByteReader, depth: number): string {
  const first = reader.byte();
  if (first < 0x80) return String(first);
  if (first < 0x90) return printItems(reader, depth, first - 0x80, '{}');
  if (first < 0xa0) return printItems(reader, depth, first - 0x90, '[]');
  if (first < 0xc0) return printBytes(reader.take(first - 0xa0));
  if (first >= 0xe0) return String(first - 0x100);
  const print = TYPES[first - 0xc0];
  if (print === undefined) throw new OtherFormat();
  return print(reader, depth);
}

function printItems(reader: ByteReader, depth: number, count: number, marks: '[]' | '{}'): string {
  if (depth >= DEPTH_MAX) throw new OtherFormat();
  if (count === 0) return marks;
  const indent = '  '.repeat(depth);
  const items = [];
  while (items.length < count) {
    const key = marks === '{}' ? `${printValue(reader, depth + 1)}: ` : '';
    items.push(`${indent}  ${key}${printValue(reader, depth + 1)}`);
  }
  return `${marks.charAt(0)}\n${items.join(',\n')}\n${indent}${marks.charAt(1)}`;
}
