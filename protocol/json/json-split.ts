/** Splits a JSON body with a large table into small bodies, without parsing it. */

const [QUOTE, APOSTROPHE, BACKSLASH, COMMA, OPEN, CLOSE] = Buffer.from('"\'\\,{}');
/** Setting this bit turns a square bracket into a brace. */
const BRACE_BIT = 0x20;
/** The nesting depth of the table's entries. */
const IN_TABLE = 2;

/**
 * Splits the table `name` into several bodies. Each body except the last contains only that table, with
 * at least `partBytes` of entries. The last body has the remaining entries and all other members. If
 * white space follows the table's name (brokers write none), the body is not split.
 */
export function splitTable(bytes: Buffer, name: string, partBytes: number): Generator<Buffer> {
  return split(bytes, Buffer.from(`"${name}":{`), Buffer.from('}}'), partBytes);
}

export function splitList(bytes: Buffer, name: string, partBytes: number): Generator<Buffer> {
  return split(bytes, Buffer.from(`"${name}":[`), Buffer.from(']}'), partBytes);
}

function* split(bytes: Buffer, opening: Buffer, end: Buffer, partBytes: number): Generator<Buffer> {
  const start = findTable(bytes, opening);
  const head = Buffer.concat([Buffer.from('{'), opening]);
  let from = start;
  for (let cut = findCut(bytes, from, partBytes); cut >= 0; cut = findCut(bytes, from, partBytes)) {
    yield Buffer.concat([head, bytes.subarray(from, cut), end]);
    from = cut + 1;
  }
  yield from === start ? bytes : Buffer.concat([bytes.subarray(0, start), bytes.subarray(from)]);
}

/** The position after `opening` in the outermost object, or the end of `bytes` if it is not found. */
function findTable(bytes: Buffer, opening: Buffer): number {
  let depth = 0;
  for (let at = 0; at < bytes.length; at = skip(bytes, at)) {
    const end = at + opening.length;
    if (depth === 1 && bytes[at] === QUOTE && opening.equals(bytes.subarray(at, end))) return end;
    depth += depthChange(bytes[at] as number);
  }
  return bytes.length;
}

/** Finds the first comma between entries at least `partBytes` after `from`; -1 if there is none. */
function findCut(bytes: Buffer, from: number, partBytes: number): number {
  let depth = IN_TABLE;
  for (let at = from; at < bytes.length && depth >= IN_TABLE; at = skip(bytes, at)) {
    if (depth === IN_TABLE && bytes[at] === COMMA && at - from >= partBytes) return at;
    depth += depthChange(bytes[at] as number);
  }
  return -1;
}

function depthChange(byte: number): number {
  if ((byte | BRACE_BIT) === OPEN) return 1;
  return (byte | BRACE_BIT) === CLOSE ? -1 : 0;
}

/** The position after the byte at `start`, or after the whole string that begins there. */
function skip(bytes: Buffer, start: number): number {
  const quote = bytes[start];
  let at = start + 1;
  if (quote !== QUOTE && quote !== APOSTROPHE) return at;
  while (at < bytes.length && bytes[at] !== quote) at += bytes[at] === BACKSLASH ? 2 : 1;
  return at + 1;
}
