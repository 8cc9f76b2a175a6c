/**
 * Unescapes the text of a JSON string directly from bytes to bytes, so that properties get from a
 * JSON header into the log without becoming a string. `HeaderScan` has checked the span: every
 * escape in it is complete and valid.
 */
const BACKSLASH = 0x5c;
const U = 0x75;

/** Maps the byte after a backslash to the character that the short escape stands for. */
const shortEscapes = new Uint8Array(256);
for (const [name, byte] of Object.entries({
  '"': 0x22,
  '\\': 0x5c,
  '/': 0x2f,
  b: 0x08,
  f: 0x0c,
  n: 0x0a,
  r: 0x0d,
  t: 0x09,
})) {
  shortEscapes[name.charCodeAt(0)] = byte;
}

/** Maps a byte to its value as a hexadecimal digit, or to 255 if it is not a digit. */
export const HEX_VALUES: Uint8Array = new Uint8Array(256).fill(255);
for (let digit = 0; digit < 16; digit++) {
  HEX_VALUES[digit.toString(16).charCodeAt(0)] = digit;
  HEX_VALUES[digit.toString(16).toUpperCase().charCodeAt(0)] = digit;
}

export function isShortEscape(byte: number): boolean {
  return shortEscapes[byte] !== 0;
}

/**
 * Unescapes the JSON string in `source[start, end)` and writes it as UTF-8 to `target` at `at`. Returns
 * the position after the result, which is never longer than the source. A lone surrogate becomes
 * U+FFFD, as when a JavaScript string is encoded.
 */
export function copyUnescaped(
  target: Buffer,
  at: number,
  source: Buffer,
  start: number,
  end: number,
): number {
  let to = at;
  let from = start;
  while (from < end) {
    const byte = source[from++] as number;
    if (byte !== BACKSLASH) {
      target[to++] = byte;
      continue;
    }
    const kind = source[from++] as number;
    if (kind !== U) {
      target[to++] = shortEscapes[kind] as number;
      continue;
    }
    const unit = hexUnit(source, from);
    from += 4;
    if (unit < 0x80) {
      target[to++] = unit;
      continue;
    }
    const isPair = isHighSurrogate(unit) && isLowSurrogateAt(source, from, end);
    to = writeUtf8(target, to, isPair ? pairAt(source, from - 4) : wholeUnit(unit));
    if (isPair) from += 6;
  }
  return to;
}

function hexUnit(source: Buffer, position: number): number {
  return (
    ((HEX_VALUES[source[position] as number] as number) << 12) |
    ((HEX_VALUES[source[position + 1] as number] as number) << 8) |
    ((HEX_VALUES[source[position + 2] as number] as number) << 4) |
    (HEX_VALUES[source[position + 3] as number] as number)
  );
}

/** The code point of an escaped surrogate pair. The digits of the first escape start at `position`. */
function pairAt(source: Buffer, position: number): number {
  const high = hexUnit(source, position) - 0xd800;
  return 0x1_0000 + (high << 10) + (hexUnit(source, position + 6) - 0xdc00);
}

function wholeUnit(unit: number): number {
  return (unit & 0xf800) === 0xd800 ? 0xfffd : unit;
}

function isHighSurrogate(unit: number): boolean {
  return (unit & 0xfc00) === 0xd800;
}

function isLowSurrogateAt(source: Buffer, position: number, end: number): boolean {
  if (position + 6 > end) return false;
  if (source[position] !== BACKSLASH || source[position + 1] !== U) return false;
  return (hexUnit(source, position + 2) & 0xfc00) === 0xdc00;
}

function writeUtf8(target: Buffer, at: number, point: number): number {
  let to = at;
  if (point < 0x800) {
    target[to++] = 0xc0 | (point >> 6);
  } else {
    if (point < 0x1_0000) {
      target[to++] = 0xe0 | (point >> 12);
    } else {
      target[to++] = 0xf0 | (point >> 18);
      target[to++] = 0x80 | ((point >> 12) & 63);
    }
    target[to++] = 0x80 | ((point >> 6) & 63);
  }
  target[to++] = 0x80 | (point & 63);
  return to;
}
