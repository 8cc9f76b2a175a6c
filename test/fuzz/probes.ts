/**
 * Puts a counter before each statement and into each branch of a source, and tells from the counts
 * whether an input did something new. Lines keep their numbers.
 */
import { parseAst } from 'rolldown/parseAst';

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [member: string]: unknown;
}

/** The members of a node that run only sometimes. */
const BRANCHES: Readonly<Record<string, readonly string[]>> = {
  BlockStatement: ['body'],
  SwitchCase: ['consequent'],
  IfStatement: ['consequent', 'alternate'],
  ForStatement: ['body'],
  ForInStatement: ['body'],
  ForOfStatement: ['body'],
  WhileStatement: ['body'],
  ArrowFunctionExpression: ['body'],
  ConditionalExpression: ['consequent', 'alternate'],
  LogicalExpression: ['right'],
};
const PROBES_MAX = 65_536;
const WORD_CHARACTERS_MAX = 40;

export class Probes {
  /** Changed sources expect it as the global `fuzzCounts`. */
  readonly counts = new Uint32Array(PROBES_MAX);
  /** The short texts and the names of members in the sources. */
  readonly words = new Set<string>();
  /** `path:line` of each probe. */
  readonly #places: string[] = [];
  /** For each probe, one bit for each power of two that its count has had. */
  readonly #seen = new Uint8Array(PROBES_MAX);

  addTo(path: string, source: string): string {
    let changed = '';
    let copied = 0;
    let line = 1;
    const copyTo = (at: number): void => {
      const text = source.slice(copied, at);
      line += text.split('\n').length - 1;
      changed += text;
      copied = at;
    };
    const visit = (node: Node): void => {
      this.#noteWord(node);
      for (const { child, member } of childrenOf(node)) {
        const marks = marksFor(node, member, child);
        if (marks === undefined) {
          visit(child);
          continue;
        }
        copyTo(child.start);
        changed += `${marks[0]}fuzzCounts[${this.#places.push(`${path}:${line}`) - 1}]++${marks[1]}`;
        visit(child);
        copyTo(child.end);
        changed += marks[2];
      }
    };
    visit(parseAst(source, { lang: 'ts' }) as unknown as Node);
    return changed + source.slice(copied);
  }

  /** Whether the counts since the last call are new. Sets them to 0. */
  collect(): boolean {
    let isNew = false;
    for (let probe = this.#places.length - 1; probe >= 0; probe--) {
      const count = this.counts[probe] as number;
      if (count === 0) continue;
      const seen = this.#seen[probe] as number;
      const bit = 1 << Math.min(31 - Math.clz32(count), 7);
      isNew ||= (seen & bit) === 0;
      this.#seen[probe] = seen | bit;
      this.counts[probe] = 0;
    }
    return isNew;
  }

  /** Only lines count on which a statement or a branch of a function begins. */
  coverage(): { readonly lines: number; readonly missed: readonly string[] } {
    const reached = new Set(this.#places.filter((_, probe) => this.#seen[probe] !== 0));
    const all = [...new Set(this.#places)];
    return { lines: all.length, missed: all.filter((place) => !reached.has(place)) };
  }

  #noteWord({ type, value, key }: Node): void {
    const word = type === 'Property' ? (key as Node)['name'] : value;
    if (typeof word === 'string' && word.length <= WORD_CHARACTERS_MAX) this.words.add(word);
  }
}

function childrenOf(node: Node): { child: Node; member: string }[] {
  return Object.entries(node)
    .flatMap(([member, value]) =>
      [value]
        .flat()
        .filter(isNode)
        .map((child) => ({ child, member })),
    )
    .sort((one, other) => one.child.start - other.child.start);
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && 'type' in value;
}

/** What to write before the counter, after it, and after `child`; undefined if it gets none. */
function marksFor(node: Node, member: string, child: Node): readonly string[] | undefined {
  if (!BRANCHES[node.type]?.includes(member) || child.type === 'BlockStatement') return undefined;
  if (Array.isArray(node[member])) return ['', ';', ''];
  return node.type.endsWith('Statement') ? ['{', ';', '}'] : ['(', ',', ')'];
}
