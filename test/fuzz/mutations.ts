/** Makes new inputs from known ones: by small changes, and by repeating slices. */
import { Prng } from '../simulation/mod.ts';
import type { Outcome } from './parser.ts';

export interface Material {
  readonly random: Prng;
  readonly inputs: readonly Buffer[];
  /** Texts that mean something to the parser. */
  readonly words: readonly string[];
}

const SHORT_BYTES = 64;
const NUMBERS = [0, 1, -1, -2, 127, 128, 255, 256, 2 ** 15, 2 ** 16, 2 ** 24, 2 ** 30, 2 ** 31 - 1];
const WORDS = [
  ['__proto__', 'constructor', 'toString', 'null', 'true', '[]', '{}', '""', '[null]', ''],
  ['0', '-1', '0.5', '1e999', '2147483647', '9007199254740993', '9223372036854775807'],
  ['\n', ' ', '\\', '%', '../', '\0', 'é', '😀', '\\ud800'],
].flat();
const WORD = /"[^"]*"|[\w.-]+/g;
const VALUE = /(?<=: ?)(?:"[^"]*"|[\w.-]+)/g;
const TOKEN = /\w+|[^]/g;
const CLOSING: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' };

/** One to four small changes. */
export function mutate(input: Buffer, material: Material): Buffer {
  const { random } = material;
  let changed: Buffer = Buffer.from(input);
  for (let left = random.pick([1, 1, 2, 4]); left > 0; left--) {
    changed = random.pick(changes)(changed, random.below(changed.length + 1), material);
  }
  return changed;
}

/** Large inputs are costly, so most are tried only if the parser accepts their short form. */
export async function tryEnlarged(
  attempt: (input: Buffer) => Promise<Outcome | undefined>,
  input: Buffer,
  bytes: number,
  random: Prng,
): Promise<void> {
  const seed = random.next();
  const isValid = (await attempt(enlarge(input, SHORT_BYTES, new Prng(seed)))) === 'result';
  if (isValid || random.chance(1, 4)) await attempt(enlarge(input, bytes, new Prng(seed)));
}

/**
 * Repeats a slice until the input has about `bytes`, which makes a value long or a list of many.
 * Or repeats what stands before and after a slice, which makes nesting deep.
 */
function enlarge(input: Buffer, bytes: number, random: Prng): Buffer {
  if (random.chance(1, 8)) {
    const lists = '['.repeat(bytes / 2) + ']'.repeat(bytes / 2);
    return replaceNext(VALUE, input, random.below(input.length + 1), lists);
  }
  const tokens = input.toString('latin1').match(TOKEN) ?? [' '];
  const start = random.chance(1, 8) ? 0 : random.below(tokens.length);
  // From one separator to the next, or from one bracket to the next, the syntax stays valid.
  const same = random.chance(1, 2) ? tokens.indexOf(tokens[start] as string, start + 1) : -1;
  const end =
    same > 0 ? same : start + random.pick([1, 2, 4, 6, 8, random.between(1, tokens.length)]);
  const [after, afterEnd] = findClosing(tokens, start, end);
  const text = (from: number, to?: number): string => tokens.slice(from, to).join('');
  const [opening, closing] = [text(start, end), text(after, afterEnd)];
  const most = Math.ceil(bytes / (opening.length + closing.length));
  // Work that doubles with each level shows only below the limit of nesting.
  const times = closing !== '' && random.chance(1, 3) ? Math.min(most, 40) : most;
  const repeated = random.chance(1, 4) ? numbered(opening, times) : opening.repeat(times);
  const all = text(0, start) + repeated + text(end, after) + closing.repeat(times) + text(afterEnd);
  return Buffer.from(all, 'latin1');
}

/** The tokens that close what [start, end) leaves open, from the end of the value that follows. */
function findClosing(tokens: readonly string[], start: number, end: number): [number, number] {
  const open: string[] = [];
  let depthAtEnd = 0;
  let from: number | undefined;
  for (let at = start; at < tokens.length; at++) {
    if (at === end) depthAtEnd = open.length;
    if (at >= end && depthAtEnd === 0) break;
    const token = tokens[at] as string;
    if (Object.hasOwn(CLOSING, token)) open.push(CLOSING[token] as string);
    if (token !== open.at(-1)) continue;
    open.pop();
    if (at < end) continue;
    if (open.length <= depthAtEnd) from ??= open.length === depthAtEnd ? at + 1 : at;
    if (open.length === 0) return [from as number, at + 1];
  }
  return [end, end];
}

/** Each copy has another first name, so that tables grow. */
function numbered(text: string, times: number): string {
  const { index = 0 } = /(?<=\w)\b/.exec(text) ?? {};
  const length = Math.ceil((times * text.length) / (text.length + 5));
  return Array.from({ length }, (_, copy) => text.slice(0, index) + copy + text.slice(index)).join(
    '',
  );
}

type Change = (input: Buffer, at: number, material: Material) => Buffer;

const changes: readonly Change[] = [
  (input, at, { random }) => overwrite(input, at, [(input[at] ?? 0) ^ (1 << random.below(8))]),
  (input, at, { random }) => overwrite(input, at, [(input[at] ?? 0) + random.between(-8, 8)]),
  (input, at, { random }) => overwrite(input, at, [random.below(256)]),
  (input, at, { random }) => overwrite(input, at, binaryNumber(random)),
  (input, at, material) => overwrite(input, at, slice(material)),
  (input, at, { random }) => replace(input, at, 0, Buffer.of(random.below(256))),
  (input, at, { random }) => replace(input, at, 1 + random.below(random.pick([1, 16, 4096])), ''),
  (input, at, material) => replace(input, at, 0, slice(material)),
  (input, at, material) => replace(input, at, 0, word(material)),
  (input, at, material) => replaceNext(WORD, input, at, word(material)),
  (input, at, material) => replaceNext(/\b\w+/g, input, at, word(material)),
  (input, _at, { random, inputs }) => Buffer.concat([input, random.pick(inputs)]),
];

function overwrite(input: Buffer, at: number, bytes: Buffer | number[]): Buffer {
  Buffer.from(bytes).copy(input, at);
  return input;
}

function replace(input: Buffer, at: number, bytes: number, other: Buffer | string): Buffer {
  return Buffer.concat([input.subarray(0, at), Buffer.from(other), input.subarray(at + bytes)]);
}

function replaceNext(pattern: RegExp, input: Buffer, at: number, other: string): Buffer {
  pattern.lastIndex = at;
  const found = pattern.exec(input.toString('latin1'));
  return replace(input, found?.index ?? at, found?.[0].length ?? 0, other);
}

function binaryNumber(random: Prng): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(random.pick(NUMBERS)));
  const cut = bytes.subarray(random.pick([0, 4, 4, 6, 7]));
  return random.chance(1, 5) ? cut.reverse() : cut;
}

function slice({ random, inputs }: Material): Buffer {
  const other = random.pick(inputs);
  const start = random.below(other.length + 1);
  return other.subarray(start, start + random.between(1, random.pick([8, 64, 512])));
}

function word({ random, words }: Material): string {
  return random.pick(words.length > 0 && random.chance(1, 2) ? words : WORDS);
}
