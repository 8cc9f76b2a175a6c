/** Prints Protocol Buffers without a schema, showing each field by its number. */
import { isUtf8 } from 'node:buffer';
import { type ByteReader, OtherFormat, printAll, printBytes } from './byte-reader.ts';

const DEPTH_MAX = 12;
const FIELD_NUMBER_MAX = 2n ** 29n - 1n;

export function printProtobuf(bytes: Buffer, depth = 0): string | undefined {
  return printAll(bytes, (reader) => {
    const lines = [];
    while (!reader.isAtEnd) {
      const tag = readVarint(reader);
      const field = tag >> 3n;
      if (field === 0n || field > FIELD_NUMBER_MAX) throw new OtherFormat();
      lines.push(`${'  '.repeat(depth)}${field}: ${printValue(reader, Number(tag & 7n), depth)}`);
    }
    return lines.join('\n');
  });
}

function printValue(reader: ByteReader, wireType: number, depth: number): string {
  if (wireType === 0) return String(BigInt.asIntN(64, readVarint(reader)));
  if (wireType === 1) {
    const bytes = reader.take(8);
    return `${bytes.readBigInt64LE()} (double ${bytes.readDoubleLE()})`;
  }
  if (wireType === 5) {
    const bytes = reader.take(4);
    return `${bytes.readInt32LE()} (float ${bytes.readFloatLE()})`;
  }
  if (wireType !== 2) throw new OtherFormat();
  const bytes = reader.take(Number(readVarint(reader)));
  const isText = isUtf8(bytes) && bytes.every((byte) => byte >= 0x20);
  const inner = isText || depth >= DEPTH_MAX ? undefined : printProtobuf(bytes, depth + 1);
  return inner === undefined ? printBytes(bytes) : `{\n${inner}\n${'  '.repeat(depth)}}`;
}

function readVarint(reader: ByteReader): bigint {
  let value = 0n;
  for (let shift = 0n; shift < 70n; shift += 7n) {
    const byte = reader.byte();
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  throw new OtherFormat();
}
