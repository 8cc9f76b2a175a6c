/**
 * Reads Topic, ConsumerGroup, User and Tenant manifests for a cluster without an operator, and the
 * Secrets with their passwords. No message quotes a value of a Secret.
 */
import { decodeFile, findNearest, isMisread, NOT_UTF8 } from '../../runtime/mod.ts';
import { type ConsumerGroup, consumerGroupName } from '../kinds/consumer-group.ts';
import { kinds } from '../kinds/kinds.ts';
import { type Tenant, tenantName } from '../kinds/tenant.ts';
import { type Topic, topicName } from '../kinds/topic.ts';
import { type User, userName } from '../kinds/user.ts';
import { ManifestError, member, type Report, readDocuments } from './documents.ts';
import { readKind } from './read-object.ts';

export type Entity = Topic | ConsumerGroup | User | Tenant;

/** `place` is where the manifest begins, such as `topics.yaml:12:1`. */
export type Placed<Manifest> = Manifest & { readonly place: string };

export interface Secret {
  readonly kind: 'Secret';
  readonly metadata: { readonly name: string; readonly namespace: string };
  /** Only the passwords, decoded. */
  readonly data: Readonly<Record<string, string>>;
}

export interface Entities {
  readonly all: readonly Placed<Entity>[];
  readonly secrets: readonly Placed<Secret>[];
  /** The manifests of other kinds, such as `Pod web`. */
  readonly others: readonly string[];
  /** The cluster that `clusterRef` names; undefined if no manifest has that field. */
  readonly cluster: string | undefined;
}

export interface ManifestText {
  readonly file: string;
  readonly text: string;
}

type Read = Entity | Secret | { readonly kind: 'Other'; readonly label: string };

export const ENTITY_KINDS = ['Topic', 'ConsumerGroup', 'User', 'Tenant'] as const;

/** Stands for a `clusterRef` that is left out. */
const NO_CLUSTER = 'left-out-of-the-manifest';
const PASSWORD_KEYS = ['password', 'otherPassword'];
/** What the API server adds, so that the output of `kubectl get -o yaml` can be read. */
const SERVER_FIELDS = [
  'creationTimestamp',
  'finalizers',
  'generation',
  'managedFields',
  'ownerReferences',
  'resourceVersion',
  'uid',
];

/** Throws a `ManifestError` with every problem of all files. */
export function readEntities(files: readonly ManifestText[]): Entities {
  const opened = files.map(({ file, text }) =>
    readDocuments(text, file, (document, report, place) =>
      readValue(document.toJS(), report).map((one) => ({ ...one, place })),
    ),
  );
  const read = opened.flatMap((one) => one.read);
  const all = read.filter((one) => one.kind !== 'Secret' && one.kind !== 'Other');
  const secrets = read.filter((one) => one.kind === 'Secret');
  const referring = all.filter(({ spec }) => spec.clusterRef.name !== NO_CLUSTER);
  const problems = [
    ...opened.flatMap((one) => one.problems),
    ...duplicatesIn([...all, ...secrets]),
    ...otherClustersIn(referring),
  ];
  if (problems.length > 0) {
    throw new ManifestError(files.length === 1 ? (files[0]?.file ?? '') : 'the files', problems);
  }
  const others = read.flatMap((one) => (one.kind === 'Other' ? one.label : []));
  return { all, secrets, others, cluster: referring[0]?.spec.clusterRef.name };
}

/** The name on the brokers. */
export function entityName(entity: Entity): string {
  switch (entity.kind) {
    case 'Topic':
      return topicName(entity);
    case 'ConsumerGroup':
      return consumerGroupName(entity);
    case 'User':
      return userName(entity);
    case 'Tenant':
      return tenantName(entity);
  }
}

function readValue(value: unknown, report: Report): Read[] {
  const [kind, items] = [member(value, 'kind'), member(value, 'items')];
  if (kind === 'List' && Array.isArray(items)) {
    return items.flatMap((item, at) =>
      readObjectOf(item, (one) =>
        report({ ...one, path: `items[${at}].${one.path}`.replace(/\.$/, '') }),
      ),
    );
  }
  return readObjectOf(value, report);
}

function readObjectOf(value: unknown, report: Report): Read[] {
  const kind = member(value, 'kind');
  if (kind === 'Secret') return [readSecret(value, report)];
  const entityKind = ENTITY_KINDS.find((one) => one === kind);
  if (entityKind !== undefined) return readEntity(entityKind, value as object, report);
  const apiVersion = member(value, 'apiVersion');
  const isForeign = typeof apiVersion === 'string' && !apiVersion.startsWith('gantrymq.io');
  if (typeof kind === 'string' && (isForeign || Object.hasOwn(kinds, kind))) {
    const name = member(member(value, 'metadata'), 'name');
    return [{ kind: 'Other', label: typeof name === 'string' ? `${kind} ${name}` : kind }];
  }
  report(wrongKind(kind));
  return [];
}

function wrongKind(kind: unknown): Parameters<Report>[0] {
  const expected = `expected ${ENTITY_KINDS.join(', ')}`;
  if (typeof kind !== 'string') return { path: '', message: `this has no kind: ${expected}` };
  const nearest = findNearest(kind, [...Object.keys(kinds), 'Secret']);
  const hint = nearest === undefined ? expected : `did you mean ${nearest}?`;
  return { path: 'kind', message: `there is no kind "${kind}": ${hint}` };
}

function readEntity(kind: Entity['kind'], value: object, report: Report): Entity[] {
  const [metadata, spec] = [member(value, 'metadata'), member(value, 'spec') ?? {}];
  const written = {
    ...without(value, ['status']),
    ...(isBlock(metadata) && { metadata: without(metadata, SERVER_FIELDS) }),
    spec: isBlock(spec) ? { clusterRef: { name: NO_CLUSTER }, ...spec } : spec,
  };
  const read = readKind(kind, written, 'gantry up');
  if ('manifest' in read) return [read.manifest];
  const field = `${kind === 'ConsumerGroup' ? 'group' : kind.toLowerCase()}Name`;
  for (const problem of read.problems) {
    const isName = problem.path === 'metadata.name' && problem.message.includes('lower-case');
    const advice = isName ? `; other names belong in spec.${field}` : '';
    report({ ...problem, message: problem.message + advice });
  }
  return [];
}

function readSecret(value: unknown, report: Report): Secret {
  const metadata = member(value, 'metadata');
  const [name, namespace = 'default'] = ['name', 'namespace'].map((key) => member(metadata, key));
  if (typeof name !== 'string') report({ path: 'metadata.name', message: 'expected a name' });
  const data: Record<string, string> = {};
  // As in Kubernetes, `stringData` wins.
  for (const field of ['data', 'stringData']) {
    for (const key of PASSWORD_KEYS) {
      const given = member(member(value, field), key) ?? undefined;
      if (given === undefined) continue;
      const read = readPassword(given, field === 'data');
      if ('text' in read) data[key] = read.text;
      else report({ path: `${field}.${key}`, message: read.problem });
    }
  }
  return { kind: 'Secret', metadata: { name: String(name), namespace: String(namespace) }, data };
}

function readPassword(given: unknown, isBase64: boolean): { text: string } | { problem: string } {
  if (typeof given !== 'string') return { problem: 'expected a text: put it in quotes' };
  if (!isBase64) return isMisread(given) ? { problem: NOT_UTF8 } : { text: given };
  const [bytes, compact] = [Buffer.from(given, 'base64'), given.replaceAll(/\s/g, '')];
  const text = decodeFile(bytes);
  return bytes.toString('base64') === compact && !isMisread(text)
    ? { text }
    : { problem: 'expected base64 of a text in UTF-8; a plain password belongs in stringData' };
}

function duplicatesIn(all: readonly Placed<Entity | Secret>[]) {
  const labelOf = (one: Entity | Secret) =>
    `${one.kind} "${one.kind === 'Secret' ? `${one.metadata.namespace}/${one.metadata.name}` : entityName(one)}"`;
  return [...Map.groupBy(all, labelOf)].flatMap(([label, [first, ...more]]) =>
    more.map(({ place }) => ({ place, path: '', message: `${label} is also at ${first?.place}` })),
  );
}

function otherClustersIn(referring: readonly Placed<Entity>[]) {
  const [first, ...more] = referring.map(({ place, spec }) => ({ place, ...spec.clusterRef }));
  const other = more.find(({ name }) => name !== first?.name);
  if (other === undefined) return [];
  const message = `this is for "${other.name}", and ${first?.place} for "${first?.name}": apply the manifests of one cluster at a time`;
  return [{ place: other.place, path: 'spec.clusterRef.name', message }];
}

function without(block: object, keys: readonly string[]): object {
  return Object.fromEntries(Object.entries(block).filter(([key]) => !keys.includes(key)));
}

function isBlock(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
