/**
 * Makes the references of the client and the test kit from the declarations in their sources, with their
 * comments. The client's has the classes of `DOCUMENTED` and the types that they lead to.
 */
import { posix } from 'node:path';
import { parseSync } from 'rolldown/utils';
import type { Source } from './architecture.ts';
import { code, table } from './markdown.ts';
import { page } from './reference.ts';

const ENTRY = 'client/package.ts';
const DOCUMENTED = [
  'Producer',
  'TransactionProducer',
  'Consumer',
  'PopConsumer',
  'LiteConsumer',
  'Reader',
  'Admin',
  'MessageSearch',
  'UnconfirmedSend',
  'StuckMessage',
  'ClientProblem',
  'PartialChange',
  'Failure',
  'RemoteRefusal',
  'NetworkError',
];
/** Of other components, only these are explained. */
const BORROWED = new Set([...DOCUMENTED, 'ClientCredentials', 'Credentials', 'Log', 'TlsOptions']);

/** What this file reads of the nodes of a syntax tree. */
interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly name?: string;
  readonly value?: Node | string | null;
  readonly id?: Node;
  readonly key?: Node;
  readonly declaration?: Node | null;
  readonly source?: Node | null;
  readonly specifiers?: readonly Partial<Record<'exported' | 'imported' | 'local', Node>>[];
  readonly body?: (Node & { readonly body: readonly Node[] }) | null;
  readonly accessibility?: string | null;
}

interface Declared {
  readonly name: string;
  readonly file: Source;
  readonly node: Node;
  /** Where its statement begins. */
  readonly start: number;
}

interface Member {
  readonly signature: string;
  readonly comment: string;
}

/** Throws if a class of `documented` is not exported. */
export function clientPage(tree: readonly Source[], documented = DOCUMENTED): string {
  return page('Client for Node', [
    '[The guide](../guides/client.md) shows how to use it. A field with `?` may be left out.',
    '',
    documented.map(linkTo).join(' · '),
    ...sectionsOf(tree, ENTRY, 'Classes', documented),
  ]);
}

export function testKitPage(tree: readonly Source[]): string {
  return page('Test kit for Node', [
    'The exports of `gantry/testing`. [The guide](../guides/testing.md) shows how to use them. A field with `?` may be left out. Messages are [those of the client](client.md#receivedmessage).',
    ...sectionsOf(tree, 'testing/package.ts', 'Functions', ['startTestCluster']),
  ]);
}

/** The sections of `documented`, and of the types in the entry's component that they lead to. */
function sectionsOf(
  tree: readonly Source[],
  entry: string,
  heading: string,
  documented: readonly string[],
): string[] {
  const folder = `${posix.dirname(entry)}/`;
  const declarations = new Declarations(tree);
  const found = new Map<string, Declared>();
  for (const name of documented) {
    const one = declarations.find(entry, name);
    if (one === undefined) throw new Error(`Cannot document ${name}: ${entry} does not export it`);
    found.set(name, one);
  }
  // The loop also visits what it adds.
  for (const one of found.values()) {
    const signatures = [headOf(one), ...membersOf(one).map(({ signature }) => signature)];
    for (const name of namesIn(signatures.join(' '))) {
      const next = found.has(name) ? undefined : declarations.find(one.file.path, name);
      if (next === undefined) continue;
      if (next.file.path.startsWith(folder) || BORROWED.has(name)) found.set(name, next);
    }
  }
  const types = [...found.keys()].slice(documented.length).toSorted();
  const sections = (names: readonly string[]) =>
    names.flatMap((name) => sectionOf(found.get(name) as Declared, found));
  return [`\n## ${heading}`, ...sections(documented), '\n## Types', ...sections(types)];
}

/** Finds declarations through imports and exports. A file is parsed when it is first needed. */
class Declarations {
  readonly #files: ReadonlyMap<string, Source>;
  readonly #statements = new Map<string, readonly Node[]>();

  constructor(tree: readonly Source[]) {
    this.#files = new Map(tree.map((file) => [file.path, file]));
  }

  find(path: string, name: string): Declared | undefined {
    const file = this.#files.get(path);
    if (file === undefined) return undefined;
    for (const statement of this.#statementsOf(file)) {
      const node = statement.declaration ?? statement;
      if (node.id?.name === name) return { name, file, node, start: statement.start };
      const found = this.#follow(path, statement, name);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #follow(path: string, { source, specifiers, type }: Node, name: string): Declared | undefined {
    if (typeof source?.value !== 'string') return undefined;
    const isNamed = specifiers?.some(({ exported, local }) => (exported ?? local)?.name === name);
    if (!isNamed && type !== 'ExportAllDeclaration') return undefined;
    return this.find(posix.join(posix.dirname(path), source.value), name);
  }

  #statementsOf({ path, text }: Source): readonly Node[] {
    const statements =
      this.#statements.get(path) ?? (parseSync(path, text).program.body as unknown as Node[]);
    this.#statements.set(path, statements);
    return statements;
  }
}

function sectionOf(one: Declared, found: ReadonlyMap<string, Declared>): string[] {
  const linksOf = (text: string) =>
    namesIn(text).filter((name) => name !== one.name && found.has(name));
  const see = (text: string) => {
    const links = linksOf(text).map(linkTo);
    return links.length > 0 ? `See ${links.join(', ')}.` : '';
  };
  const head = headOf(one);
  const rows = membersOf(one).map(({ comment, signature }) => [
    code(signature),
    `${comment} ${see(signature)}`.trim(),
  ]);
  const parts = [
    `### ${one.name}`,
    commentBefore(one.file, one.start),
    `${code(head)} ${see(head)}`.trim(),
    rows.length > 0 ? table(['member', 'meaning'], rows).join('\n') : '',
  ];
  return parts.filter((part) => part !== '').flatMap((part) => ['', part]);
}

/** All of an alias; of a class or an interface, what stands before its members. */
function headOf({ file, node }: Declared): string {
  return oneLine(file.text.slice(node.start, node.body?.start ?? node.end));
}

/** The public members, without the overloads that take a `Runtime` and their implementations. */
function membersOf({ file, node }: Declared): Member[] {
  if (node.type === 'FunctionDeclaration') return [];
  return (node.body?.body ?? [])
    .filter(({ accessibility, key }) => !accessibility && key?.type !== 'PrivateIdentifier')
    .map(({ end, start, value }) => {
      const code = typeof value === 'object' ? value?.body?.start : undefined;
      const signature = oneLine(file.text.slice(start, code ?? end));
      return { signature, comment: commentBefore(file, start) };
    })
    .filter(
      ({ signature }) => !/^(?:\[Symbol|constructor)|\bRuntime\b|StartArguments/.test(signature),
    );
}

function commentBefore({ text }: Source, position: number): string {
  const before = text.slice(0, position).trimEnd();
  const start = before.lastIndexOf('/**');
  // The comment at the top of a file is about the file.
  if (!before.endsWith('*/') || start <= 0) return '';
  const words = before.slice(start + '/**'.length, -'*/'.length).replace(/\s*\n\s*\*?/g, ' ');
  return words.replace(/ +/g, ' ').trim();
}

function oneLine(source: string): string {
  return source
    .replace(/\/\*.*?\*\//gs, '')
    .replace(/\b(?:async|override) |\breadonly (?=\w+\??(?::| =))/g, '')
    .replace(/\s+/g, ' ')
    .replace(/([(<]) |,? ([)>])(?!=)/g, '$1$2')
    .replace('= | ', '= ')
    .replace(/\{[^{}:]*\}:/g, 'options:')
    .replace(/(\w+): ([^:=]+|\{[^{}]*\}) = (?:\{\}|[A-Z_]+)(?=[,)])/g, '$1?: $2')
    .replace(/[; ]+$/, '');
}

function namesIn(text: string): string[] {
  return [...new Set(text.match(/\b[A-Z][a-z]\w*/g))];
}

function linkTo(name: string): string {
  return `[${name}](#${name.toLowerCase()})`;
}
