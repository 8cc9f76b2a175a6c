/** Finds the line and column of a path in a manifest. */
import {
  type Document,
  isMap,
  isScalar,
  isSeq,
  type LineCounter,
  type Node,
  type Pair,
  type YAMLMap,
} from 'yaml';

export interface Place {
  readonly line: number;
  readonly column: number;
}

/**
 * The position of the value at `path`, or of its key if `atKey` is true. If the field is missing, the
 * position of the innermost block that exists.
 */
export function placeOf(
  document: Document.Parsed,
  lines: LineCounter,
  path: string,
  atKey: boolean,
): Place {
  let node: unknown = document.contents;
  let offset = startOf(node) ?? 0;
  for (const step of path.match(/[^.[\]]+/g) ?? []) {
    const next = memberOf(node, step);
    if (next === undefined) break;
    node = next.value;
    // For a map or list, point to its key, because that is where a person sees the block begin.
    const valueStart = isMap(node) || isSeq(node) ? undefined : startOf(node);
    offset = (atKey ? undefined : valueStart) ?? next.keyStart ?? startOf(node) ?? offset;
  }
  const { line, col } = lines.linePos(offset);
  return { line, column: col };
}

function memberOf(
  node: unknown,
  step: string,
): { readonly value: unknown; readonly keyStart?: number | undefined } | undefined {
  if (isSeq(node)) {
    const value = node.items[Number(step)];
    return value === undefined ? undefined : { value, keyStart: startOf(value) };
  }
  if (!isMap(node)) return undefined;
  const pair = pairsOf(node).get(step);
  return pair && { value: pair.value, keyStart: startOf(pair.key) };
}

/** Cached, because each key of a large block may have a problem. */
const pairsByKey = new WeakMap<YAMLMap, ReadonlyMap<string, Pair>>();

function pairsOf(block: YAMLMap): ReadonlyMap<string, Pair> {
  const nameOf = ({ key }: Pair): string => String(isScalar(key) ? key.value : key);
  const pairs = pairsByKey.get(block) ?? new Map(block.items.map((pair) => [nameOf(pair), pair]));
  pairsByKey.set(block, pairs);
  return pairs;
}

function startOf(node: unknown): number | undefined {
  return (node as Node | null | undefined)?.range?.[0];
}
