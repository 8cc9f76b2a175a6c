/** Reads bytes in a guessed format. Lengths are checked against the input before any allocation. */
import { isUtf8 } from 'node:buffer';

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

/** Returns undefined unless `print` consumes exactly all bytes. */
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

export function printBytes(bytes: Buffer): string {
  return isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`;
}
