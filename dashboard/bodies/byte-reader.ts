/** Reads bytes whose format is only guessed. Nothing is allocated for a length that the bytes lack. */
import { isUtf8 } from 'node:buffer';

/** The bytes do not have the format. */
export class OtherFormat extends Error {}

export class ByteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  take(count: number): Buffer {
    if (count > this.#bytes.length - this.#at) throw new OtherFormat();
    this.#at += count;
    return this.#bytes.subarray(this.#at - count, this.#at);
  }

  byte(): number {
    return this.take(1).readUInt8();
  }
}

/** Undefined unless `print` reads exactly all bytes. */
export function printAll(bytes: Buffer, print: (reader: ByteReader) => string): string | undefined {
  const reader = new ByteReader(bytes);
  try {
    const text = print(reader);
    return reader.isAtEnd && bytes.length > 0 ? text : undefined;
  } catch (error) {
    if (error instanceof OtherFormat) return undefined;
    throw error;
  }
}

/** A string in quotes, or else hexadecimal digits. */
export function printBytes(bytes: Buffer): string {
  return isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`;
}
