/**
 * The claims of a broker set outlive it. So they remember the fields whose change can lose something, and
 * a set that is created again is judged like an edit of the former one.
 */
import { annotations, type Loss, labels, losingFieldsOf, readObject } from '../../manifest/mod.ts';
import { type Context, canonicalJson, type KubeObject, keyOf, resources } from '../kube/mod.ts';
import { lossesSince } from './accepted.ts';

const { name: REMEMBERED } = annotations.protection;

export async function rememberInClaims(object: KubeObject, context: Context): Promise<void> {
  const read = readObject('BrokerSet', object);
  if (!('manifest' in read) || read.manifest.metadata.annotations[annotations.paused.name]) return;
  const text = canonicalJson(losingFieldsOf(read.manifest));
  for (const claim of claimsOf(object, context)) {
    const { annotations: own, uid } = claim.metadata;
    if (own?.[REMEMBERED] === text) continue;
    const patch = { metadata: { annotations: { [REMEMBERED]: text } } };
    await context.client.patch(resources.claims, keyOf(claim), patch, { uid });
  }
}

export function lossesOfClaims(object: KubeObject, context: Pick<Context, 'caches'>): Loss[] {
  const read = readObject('BrokerSet', object);
  if (!('manifest' in read)) return [];
  const { spec } = read.manifest;
  const judged = losingFieldsOf(read.manifest);
  const others = Object.entries(spec).filter(([name]) => !Object.hasOwn(judged, name));
  const texts = new Set(
    claimsOf(object, context).map((one) => one.metadata.annotations?.[REMEMBERED]),
  );
  const losses = [...texts].flatMap((text) => {
    const former = parse(text);
    return former ? lossesSince({ ...Object.fromEntries(others), ...former }, object) : [];
  });
  return [...new Map(losses.map((loss) => [loss.path, loss])).values()];
}

/** The claims that have messages of the set. */
function claimsOf({ metadata }: KubeObject, { caches }: Pick<Context, 'caches'>): KubeObject[] {
  return caches
    .of(resources.claims)
    .all(metadata.namespace)
    .filter(
      ({ metadata: { labels: own, annotations: marks, deletionTimestamp } }) =>
        own?.[labels.instance.name] === metadata.name &&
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
