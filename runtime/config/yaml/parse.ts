/**
 * Parses all YAML from users. The library does not limit nesting and aliases well, and it needs
 * quadratic time for keys and aliases. So this file checks keys and expands aliases itself, in one
 * pass.
 */

import {
  type Alias,
  type Document,
  type ErrorCode,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  LineCounter,
  type Pair,
  parseAllDocuments,
  type Scalar,
  type YAMLError,
  YAMLParseError,
} from 'yaml';
import { isMisread, NOT_UTF8 } from '../../mod.ts';

/** Maximum nesting depth. The deepest common value is a pod template, with about 15 levels. */
const LEVELS_MAX = 64;
/** Maximum number of values per character of the document's text, after aliases are expanded. */
const GROWTH_MAX = 100;
/** In a long string, this many characters count as one value. */
const CHARACTERS_PER_VALUE = 64;
const TOO_DEEP = `this is nested deeper than the ${LEVELS_MAX} levels that it may have`;
const TOO_LARGE = `its aliases make the document more than ${GROWTH_MAX} times as large`;
const MISREAD = 'UNEXPECTED_TOKEN';
/** What editors and web pages leave in a file. The library's errors for them name other places. */
const CAUSES = new Map([
  [NOT_UTF8, /\0/],
  ['this is a fence of Markdown: remove the line', /^```/m],
  ['this has a no-break space, as from a web page: type a plain one', /(?:^ *|[:-])\u00a0/m],
]);
const KINDS: Partial<Record<ErrorCode, string>> = {
  BAD_ALIAS: 'a value that begins with * needs quotes',
  RESOURCE_EXHAUSTION: 'nested too deep, or too many aliases',
};

interface ParsedYaml {
  /** Do not use a document that has `errors`. Show only error codes: messages may quote a password. */
  readonly documents: readonly Document.Parsed[];
  readonly lines: LineCounter;
}

export function parseYaml(
  text: string,
  options?: Parameters<typeof parseAllDocuments>[1],
): ParsedYaml {
  const lines = new LineCounter();
  const own = {
    lineCounter: lines,
    prettyErrors: false,
    uniqueKeys: false,
    logLevel: 'error',
  } as const;
  // YAML treats a single CR as a line end, but the library does not.
  const source = text.replaceAll(/\r(?!\n)/g, '\n');
  let documents: Document.Parsed[];
  try {
    documents = [...parseAllDocuments(source, { ...options, ...own })];
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    documents = [...parseAllDocuments('~')];
    documents[0]?.errors.push(errorAt(undefined, 'RESOURCE_EXHAUSTION', TOO_DEEP));
  }
  nameCause(documents, source);
  for (const document of documents) check(document, source);
  return { documents, lines };
}

/** Describes an error by line and kind only, because the file may contain passwords. */
export function describeYamlError({ code, message, pos }: YAMLError, lines: LineCounter): string {
  const kind = KINDS[code] ?? code.toLowerCase().replaceAll('_', ' ');
  return `line ${lines.linePos(pos[0]).line} (${CAUSES.has(message) ? message : kind})`;
}

function nameCause(documents: readonly Document.Parsed[], source: string): void {
  const failed = documents.find(({ errors }) => errors.length > 0);
  // UTF-16 without its mark may happen to be valid YAML.
  const errors = (failed ?? (source.includes('\0') ? documents[0] : undefined))?.errors;
  for (const [message, pattern] of errors ? CAUSES : []) {
    const at = source.search(pattern);
    if (at >= 0) return void errors?.unshift(new YAMLParseError([at, at + 1], MISREAD, message));
  }
}

function check(document: Document.Parsed, source: string): void {
  const { contents, errors, range } = document;
  for (const error of errors) if (error.code === 'RESOURCE_EXHAUSTION') error.message = TOO_DEEP;
  if (errors.length > 0) return;
  try {
    const { size } = new Walk(source).measure(contents, 0);
    if (size > GROWTH_MAX * (range[2] - range[0] + 1)) {
      throw errorAt(contents, 'RESOURCE_EXHAUSTION', TOO_LARGE);
    }
    // The library detects an invalid merge key only in `toJS`.
    document.toJS();
  } catch (error) {
    const isOurs = error instanceof YAMLParseError;
    errors.push(
      isOurs ? error : errorAt(contents, 'BAD_COLLECTION_TYPE', (error as Error).message),
    );
  }
}

interface Measured {
  readonly node: unknown;
  size: number;
  levels: number;
}

class Walk {
  readonly #anchors = new Map<string, Measured>();
  /** The nodes that enclose the current node of the walk. */
  readonly #open = new Set<Measured>();
  readonly #source: string;

  constructor(source: string) {
    this.#source = source;
  }

  measure(node: unknown, level: number): Measured {
    if (level > LEVELS_MAX) throw errorAt(node, 'RESOURCE_EXHAUSTION', TOO_DEEP);
    if (isAlias(node)) return this.#follow(node, level);
    const whole = { node, size: 1, levels: 0 };
    if (!isScalar(node) && !isCollection(node)) return whole;
    if (isScalar(node)) this.#requireText(node);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, whole);
    if (isScalar(node)) whole.size += (node.source?.length ?? 0) / CHARACTERS_PER_VALUE;
    else this.#addItems(whole, node.items, level + 1);
    if (isMap(node)) requireUniqueKeys(node.items);
    return whole;
  }

  #requireText(node: Scalar): void {
    const [start = 0, end = 0] = node.range ?? [];
    if (isMisread(this.#source.slice(start, end))) throw errorAt(node, MISREAD, NOT_UTF8);
  }

  #addItems(whole: Measured, items: unknown[], level: number): void {
    const add = (item: unknown): unknown => {
      const { node, size, levels } = this.measure(item, level);
      whole.size += size;
      whole.levels = Math.max(whole.levels, levels + 1);
      return node;
    };
    this.#open.add(whole);
    for (const [index, item] of items.entries()) {
      if (isPair(item)) {
        item.key = requirePlainKey(add(item.key));
        item.value = add(item.value);
      } else items[index] = add(item);
    }
    this.#open.delete(whole);
  }

  #follow(alias: Alias, level: number): Measured {
    const found = this.#anchors.get(alias.source);
    if (found === undefined) {
      throw errorAt(alias, 'BAD_ALIAS', 'this alias has no anchor: put a text with * in quotes');
    }
    if (this.#open.has(found) || level + found.levels > LEVELS_MAX) {
      throw errorAt(alias, 'RESOURCE_EXHAUSTION', TOO_DEEP);
    }
    return found;
  }
}

/** Refuses a list or map as a key. The library would stringify it, doubling the size per level. */
function requirePlainKey(key: unknown): unknown {
  if (!isCollection(key)) return key;
  throw errorAt(key, 'NON_STRING_KEY', 'a key is a list or a block: put a text with { in quotes');
}

function requireUniqueKeys(pairs: readonly Pair[]): void {
  const seen = new Set<unknown>();
  for (const { key } of pairs) {
    const name = isScalar(key) ? key.value : key;
    if (seen.has(name)) throw errorAt(key, 'DUPLICATE_KEY', 'Map keys must be unique');
    seen.add(name);
  }
}

function errorAt(node: unknown, code: ErrorCode, message: string): YAMLParseError {
  const start = (isNode(node) && node.range?.[0]) || 0;
  return new YAMLParseError([start, start + 1], code, message);
}
