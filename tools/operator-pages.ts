/**
 * The reference pages of the operator: one for each kind with all its fields, and one with all the
 * words it uses in conditions, events, annotations and labels.
 */
import {
  decisions,
  definitions,
  findPatienceMs,
  type KindName,
  kinds,
  LOSING_KEYS,
  losingPathsOf,
  vocabulary,
} from '../manifest/mod.ts';
import type { Source } from './architecture.ts';
import { code, table } from './markdown.ts';
import { page } from './reference.ts';

type Json = Readonly<Record<string, unknown>>;

export function kindPages(): Source[] {
  return Object.keys(definitions).map((kind) => ({
    path: `docs/reference/kinds/${kind.toLowerCase()}.md`,
    text: kindPage(kind as KindName),
  }));
}

function kindPage(kind: KindName): string {
  const { plural, shortName, doc, columns, scale } = definitions[kind];
  const { schema, status, rules, transitions, unimplemented } = kinds[kind];
  const { spec } = propertiesOf(schema);
  return page(kind, [
    `${doc} \`kubectl get ${plural}\`, or \`${shortName}\`; all kinds: \`kubectl get rocketmq\`.`,
    '',
    '## Spec',
    '',
    'Fields without a default are optional unless the table says otherwise. A block is shown by its fields.',
    '',
    ...table(['Field', 'Value', 'Default', 'Meaning'], fieldRows(spec, '')),
    ...(rules.length === 0 ? [] : ['', '## Rules', '', ...ruleTable(rules)]),
    ...(transitions.length === 0
      ? []
      : ['', '## What cannot change', '', ...ruleTable(transitions)]),
    ...lossesSection(kind),
    ...(unimplemented.length === 0
      ? []
      : ['', '## Refused fields', '', ...unimplementedTable(unimplemented)]),
    '',
    '## Status',
    '',
    ...table(
      ['Field', 'Value', 'Meaning'],
      fieldRows(status, '').map(([name = '', value = '', , meaning = '']) => [
        name,
        value,
        meaning,
      ]),
    ),
    '',
    '## Columns',
    '',
    ...table(
      ['Column', 'From', 'Shown'],
      columns.map(({ name, jsonPath, priority }) => [
        name.toUpperCase(),
        code(jsonPath),
        priority === 1 ? 'with `-o wide`' : 'always',
      ]),
    ),
    ...(scale === undefined
      ? []
      : ['', `\`kubectl scale\` and autoscalers set \`${scale.specReplicasPath}\`.`]),
  ]);
}

/** Blocks that another page describes completely. */
const CHILDREN: Readonly<Record<string, KindName>> = {
  nameServer: 'NameServer',
  controller: 'Controller',
  proxy: 'Proxy',
};

/** Name, value, default and meaning of every field below `schema` that has a value. */
function fieldRows(schema: unknown, path: string): string[][] {
  const required = record(schema)['required'];
  return Object.entries(propertiesOf(schema)).flatMap(([name, field]) => {
    const here = path === '' ? name : `${path}.${name}`;
    const child = path === '' ? CHILDREN[name] : undefined;
    const isWanted = Array.isArray(required) && required.includes(name);
    const { type, items, 'x-kubernetes-preserve-unknown-fields': isOpaque } = record(field);
    const { name: setName } = here === 'brokerSets' ? propertiesOf(items) : {};
    const told = child ?? (setName === undefined ? undefined : 'BrokerSet');
    const own = [code(here), valueOf(field), defaultOf(field, isWanted), meaningOf(field, told)];
    if (child !== undefined || isOpaque === true) return [own];
    if (type === 'array') {
      const inner = setName === undefined ? items : { properties: { name: setName } };
      return [own, ...fieldRows(inner, `${here}[]`)];
    }
    const below = fieldRows(field, here);
    return below.length === 0 ? [own, ...entryRows(field, here)] : below;
  });
}

function entryRows(map: unknown, path: string): string[][] {
  return fieldRows(record(map)['additionalProperties'], `${path}.NAME`);
}

function valueOf(field: unknown): string {
  const { type, enum: words, minimum, maximum, expected, items, maxLength } = record(field);
  if (Array.isArray(words)) return words.map((word) => code(String(word))).join(' ');
  if (type === 'array') return `list of ${valueOf(items)}`;
  if (type === 'integer' && maximum !== undefined && Number(maximum) < 2 ** 31 - 1) {
    return `${Number(minimum)} to ${Number(maximum)}`;
  }
  if (typeof expected === 'string') return expected;
  if (type === 'string' && maxLength !== undefined) return `text, at most ${Number(maxLength)}`;
  const noun = NOUNS[String(type)];
  if (noun === undefined) throw new Error(`There is no word for a field of type ${String(type)}`);
  return noun;
}

const NOUNS: Readonly<Record<string, string>> = {
  string: 'text',
  integer: 'a whole number',
  boolean: 'true or false',
  object: 'a block',
};

function defaultOf(field: unknown, isWanted: boolean): string {
  const { default: usual } = record(field);
  if (usual === undefined) return isWanted ? 'must be written' : '';
  return code(typeof usual === 'string' ? usual : JSON.stringify(usual));
}

function meaningOf(field: unknown, child: KindName | undefined): string {
  const { description: said } = record(field);
  const description = typeof said === 'string' ? said : '';
  if (child === undefined) return description;
  const link = `[${child}](${child.toLowerCase()}.md)`;
  return `${description} Fields of a ${link}, without those that say where it belongs.`.trim();
}

interface Told {
  readonly path: string;
  readonly message: unknown;
  readonly stated?: string | undefined;
}

function lossesSection(kind: KindName): string[] {
  const paths = losingPathsOf(decisions[kind]);
  if (paths.length === 0) return [];
  const list = (names: readonly string[]): string => names.map(code).join(', ');
  const components = ', the fields of its components, and the list of its broker sets';
  return [
    '',
    '## Changes that wait for an approval',
    '',
    `A change of these fields [waits](../../guides/editing.md) if it loses something: ${list(paths)}${kind === 'RocketMQCluster' ? components : ''}.`,
    ...(kind === 'BrokerSet'
      ? ['', `In \`config\` of any kind, these keys count: ${list(Object.keys(LOSING_KEYS))}.`]
      : []),
  ];
}

function ruleTable(rules: readonly Told[]): readonly string[] {
  return table(
    ['Field', 'Rule'],
    rules.map(({ path, message, stated }) => [
      code(path.replace(/^spec\./, '')),
      stated ?? String(message),
    ]),
  );
}

/** Fields that are not implemented yet and are refused with the reason. */
function unimplementedTable(rows: (typeof kinds)[KindName]['unimplemented']): readonly string[] {
  return table(
    ['Field', 'By', 'Works', 'Why'],
    rows.map(({ path, reason, works, onlyIn }) => [
      code(path.replace(/^spec\./, '')),
      onlyIn === undefined ? 'everything' : '`gantry up`',
      works === undefined ? 'the default' : works.map((value) => code(String(value))).join(' '),
      `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`,
    ]),
  );
}

function reasonTable(type: string, reasons: Readonly<Record<string, string>>): readonly string[] {
  const rows = Object.entries(reasons).map(([reason, meaning]) => {
    return [code(reason), meaning, whenPersonIsNeeded(type, reason)];
  });
  return table(['Reason', 'Meaning', 'Needs a person'], rows);
}

function whenPersonIsNeeded(type: string, reason: string): string {
  const patienceMs = findPatienceMs(type, reason);
  if (patienceMs === undefined) return '';
  return patienceMs === 0 ? 'yes' : `after ${patienceMs / 60_000} minutes`;
}

export function operatorPage(): string {
  const { conditionTypes, eventReasons, annotations, labels, finalizers, fieldManagers, gates } =
    vocabulary;
  const named = (rows: Readonly<Record<string, { name: string; doc: string }>>) =>
    Object.values(rows).map(({ name, doc }) => [code(name), doc]);
  return page('Conditions, events and annotations of the operator', [
    'Everything that the operator writes into statuses, events and objects. The fields of its kinds',
    'are in [kinds/](kinds/).',
    '',
    '## Conditions',
    '',
    '`Reconciling` and `Stalled` exist only while they are true.',
    '',
    'What Kubernetes reports is in a condition within a second or two. Servers are asked every ten',
    'seconds, for topics and consumer groups every five minutes, and more often while something is not',
    'as it should be. If the operator that acts fails, another replica looks at everything within',
    '20 seconds.',
    ...Object.entries(conditionTypes).flatMap(([type, { doc, isAsked, reasons }]) => [
      '',
      `### ${type}`,
      '',
      isAsked ? `${doc} The operator asks the servers for this.` : doc,
      '',
      ...reasonTable(type, reasons),
    ]),
    '',
    '## Events',
    '',
    ...table(
      ['Reason', 'Type', 'Meaning'],
      Object.entries(eventReasons).map(([reason, { type, doc }]) => [code(reason), type, doc]),
    ),
    '',
    '## Gates',
    '',
    'What a step that disturbs clients waits for; the message of `Reconciling` names the one that',
    'holds.',
    '',
    ...table(
      ['Gate', 'Opens when'],
      Object.entries(gates).map(([gate, { doc }]) => [code(gate), doc]),
    ),
    '',
    '## Annotations',
    '',
    ...table(
      ['Annotation', 'Set by', 'Meaning'],
      Object.values(annotations).map(({ name, by, doc }) => [code(name), by, doc]),
    ),
    '',
    '## Labels',
    '',
    ...table(['Label', 'Meaning'], named(labels)),
    '',
    '## Finalizers',
    '',
    ...table(
      ['Finalizer', 'Kind', 'What it waits for'],
      Object.values(finalizers).map(({ name, kind, doc }) => [code(name), kind, doc]),
    ),
    '',
    '## Field managers',
    '',
    ...table(['Manager', 'Owns'], named(fieldManagers)),
  ]);
}

function propertiesOf(schema: unknown): Json {
  return record(record(schema)['properties']);
}

function record(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}
