/**
 * Collects the bytes of a page of metrics. Joining and encoding 30 MB of strings instead would cost
 * several times as much, mostly for garbage collection.
 */
const INITIAL_BYTES = 16 * 1024;
const ASCII_END = 0x80;
const NEWLINE = 0x0a;
const QUOTE = 0x22;
const ZERO = 0x30;
const BACKSLASH = 0x5c;
/** A UTF-16 unit takes at most three bytes in UTF-8, or two bytes as an escape. */
const BYTES_PER_UNIT_MAX = 3;

const WORD_BYTES = 8;

/** A text that many lines repeat. Stored as doubles, so that V8 copies 8 bytes at a time inline. */
export class FixedText {
  readonly words: number[] = [];
  readonly bytes: number;

  constructor(text: string) {
    this.bytes = Buffer.byteLength(text);
    const padded = Buffer.alloc(this.bytes + WORD_BYTES);
    padded.write(text);
    // A NaN might change its bits when copied, but UTF-8 text never forms a NaN in this byte order.
    for (let at = 0; at < this.bytes; at += WORD_BYTES) this.words.push(padded.readDoubleLE(at));
  }
}

export class PageBuffer {
  #buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  #view = new DataView(this.#buffer.buffer);
  #capacity = INITIAL_BYTES;
  length = 0;

  addFixed({ words, bytes }: FixedText): void {
    this.#reserve(bytes);
    const view = this.#view;
    for (let index = 0, at = this.length; index < words.length; index++, at += WORD_BYTES) {
      view.setFloat64(at, words[index] as number, true);
    }
    this.length += bytes;
  }

  /** Adds a short text. For short texts, a loop is faster than a call into Node. */
  addText(text: string): void {
    this.#reserve(BYTES_PER_UNIT_MAX * text.length);
    const buffer = this.#buffer;
    const start = this.length;
    let all = 0;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      buffer[start + at] = code;
      all |= code;
    }
    this.length += all < ASCII_END ? text.length : buffer.write(text, start);
  }

  addLabel(labelStart: FixedText, value: string): void {
    this.addFixed(labelStart);
    this.#reserve(BYTES_PER_UNIT_MAX * value.length + 1);
    const buffer = this.#buffer;
    const start = this.length;
    let end = start;
    for (let at = 0; at < value.length; at++) {
      const code = value.charCodeAt(at);
      if (code <= QUOTE || code === BACKSLASH || code >= ASCII_END) {
        end = start + buffer.write(escaped(value), start);
        break;
      }
      buffer[end++] = code;
    }
    buffer[end++] = QUOTE;
    this.length = end;
  }

  /** Adds the value of a series, and ends the line. */
  addValue(value: number): void {
    if (value >>> 0 !== value) {
      this.addText(`${numberOf(value)}\n`);
      return;
    }
    let digits = 1;
    for (let limit = 10; limit <= value; limit *= 10) digits++;
    this.#reserve(digits + 1);
    const buffer = this.#buffer;
    for (let at = this.length + digits - 1, rest = value; at >= this.length; at--) {
      buffer[at] = ZERO + (rest % 10);
      rest = (rest / 10) >>> 0;
    }
    this.length += digits;
    buffer[this.length++] = NEWLINE;
  }

  repeat(start: number, end: number): void {
    this.#reserve(end - start);
    this.#buffer.copyWithin(this.length, start, end);
    this.length += end - start;
  }

  /** Returns the content and empties the buffer. The result is valid until more is added. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(0, this.length);
    this.length = 0;
    return bytes;
  }

  /** Makes room for `bytes`, plus one word, because fixed texts are copied in whole words. */
  #reserve(bytes: number): void {
    if (this.length + bytes + WORD_BYTES > this.#capacity) this.#grow(bytes);
  }

  #grow(bytes: number): void {
    this.#capacity = 2 * (this.length + bytes);
    const larger = Buffer.allocUnsafeSlow(this.#capacity);
    this.#buffer.copy(larger, 0, 0, this.length);
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer);
  }
}

export function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');
}

function numberOf(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}
