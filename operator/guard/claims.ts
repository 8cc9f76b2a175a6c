/**
 * The claims of brokers outlive their set and their cluster. So they remember the fields whose change can
 * lose something, and an object that is created again is judged like an edit of the former one.
 */
import {
  annotations,
  CLUSTER_LABEL,
  type KindName,
  type Loss,
  labels,
  losingFieldsOf,
  readObject,
} from '../../manifest/mod.ts';
import { type Context, canonicalJson, type KubeObject, keyOf, resources } from '../kube/mod.ts';
import { lossesSince } from './accepted.ts';

interface Memory {
  readonly annotation: string;
  /** The label by which claims name the object. */
  readonly label: string;
  /** If absent, all losing fields are remembered. */
  readonly fields?: readonly string[];
}

const MEMORIES: Readonly<Record<string, Memory>> = {
  BrokerSet: { annotation: annotations.protection.name, label: labels.instance.name },
  // Its sets remember all that they inherit.
  RocketMQCluster: {
    annotation: annotations.clusterProtection.name,
    label: CLUSTER_LABEL,
    fields: ['deletionProtection', 'external', 'networkPolicy'],
  },
};

export function isRemembered({ kind, metadata }: KubeObject): boolean {
  return Object.hasOwn(MEMORIES, kind) && metadata.deletionTimestamp === undefined;
}

export async function rememberInClaims(object: KubeObject, context: Context): Promise<void> {
  const found = findRemembered(object);
  if (found === undefined || object.metadata.annotations?.[annotations.paused.name]) return;
  const { memory, judged } = found;
  const text = canonicalJson(judged);
  for (const claim of claimsOf(object, memory, context)) {
    const { annotations: own, uid } = claim.metadata;
    if ((own?.[memory.annotation] ?? '{}') === text) continue;
    const patch = { metadata: { annotations: { [memory.annotation]: text } } };
    await context.client.patch(resources.claims, keyOf(claim), patch, { uid });
  }
}

export function lossesOfClaims(object: KubeObject, context: Pick<Context, 'caches'>): Loss[] {
  const found = findRemembered(object);
  if (found === undefined) return [];
  const { memory, judged, spec } = found;
  const others = Object.entries(spec).filter(([name]) => !Object.hasOwn(judged, name));
  const claims = claimsOf(object, memory, context);
  const texts = new Set(claims.map(({ metadata }) => metadata.annotations?.[memory.annotation]));
  const losses = [...texts].flatMap((text) => {
    const former = parse(text);
    return former ? lossesSince({ ...Object.fromEntries(others), ...former }, object) : [];
  });
  return [...new Map(losses.map((loss) => [loss.path, loss])).values()];
}

/** Undefined if the spec is invalid. */
function findRemembered(object: KubeObject) {
  const memory = MEMORIES[object.kind];
  const read = readObject(object.kind as KindName, object);
  if (memory === undefined || !('manifest' in read)) return undefined;
  const losing = Object.entries(losingFieldsOf(read.manifest));
  const judged = Object.fromEntries(
    losing.filter(([name]) => memory.fields?.includes(name) ?? true),
  );
  return { memory, judged, spec: read.manifest.spec };
}

/** The claims that have messages of the object. */
function claimsOf(
  { metadata }: KubeObject,
  { label }: Memory,
  { caches }: Pick<Context, 'caches'>,
): KubeObject[] {
  return caches
    .of(resources.claims)
    .all(metadata.namespace)
    .filter(
      ({ metadata: { labels: own, annotations: marks, deletionTimestamp } }) =>
        own?.[label] === metadata.name &&
        own[labels.component.name] === 'broker' &&
        marks?.[annotations.drainedAt.name] === undefined &&
        deletionTimestamp === undefined,
    );
}

/** People can edit the annotation, and a broken one must not end the operator. */
function parse(text: string | undefined): object | undefined {
  try {
    const value: unknown = JSON.parse(text ?? '');
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
