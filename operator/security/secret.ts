/**
 * Reads and writes Secrets. The state of a rotation is in the annotations of its Secret, so that both
 * change in one write.
 */
import { annotations, labels, MANAGED_BY } from '../../manifest/mod.ts';
import {
  type Context,
  controllerOf,
  controllerReference,
  type Desired,
  ForeignObjectError,
  type Key,
  type KubeObject,
  keyOf,
  resources,
} from '../kube/mod.ts';
import { formatRotation, parseRotation, type Rotation } from './rotation.ts';

export interface SecretContent {
  readonly data: Readonly<Record<string, string>>;
  readonly rotation?: Rotation | undefined;
  /** The value of the annotation that last asked to replace the content. */
  readonly replacedFor?: string | undefined;
}

interface LiveSecret extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

type Reader = Pick<Context, 'caches' | 'client' | 'expectations'>;

export async function findSecret(context: Reader, key: Key): Promise<SecretContent | undefined> {
  const live = await findLive(context, key);
  return live && contentOf(live);
}

/**
 * Computes the new content of a Secret of `owner` with `next`, writes it and returns it. Throws a
 * `ForeignObjectError` if somebody else has made a Secret of this name.
 */
export async function updateSecret<Next extends SecretContent | undefined>(
  context: Reader & Pick<Context, 'events'>,
  owner: KubeObject,
  metadata: Desired['metadata'],
  next: (present: SecretContent | undefined) => Next,
): Promise<Next> {
  const head = { apiVersion: 'v1', kind: 'Secret', metadata };
  const live = await findLive(context, keyOf(head));
  if (live !== undefined) refuseForeign(owner, live);
  const present = live && contentOf(live);
  const wanted = next(present);
  if (wanted === undefined) return wanted;
  const isOwned = live !== undefined && controllerOf(live)?.uid === owner.metadata.uid;
  if (isOwned && present !== undefined && isSame(present, wanted)) return wanted;
  const ownerReferences = [controllerReference(owner)];
  const desired = {
    ...head,
    metadata: { ...metadata, ownerReferences, annotations: annotationsOf(wanted) },
    data: recoded(wanted.data, 'utf8', 'base64'),
  };
  await context.client.apply(resources.secrets, desired, { mustBeNew: live === undefined });
  const step = wanted.rotation === undefined ? '' : `: ${wanted.rotation.step}`;
  const message = `${live === undefined ? 'Made' : 'Changed'} Secret ${metadata.name}${step}`;
  context.events.record(owner, {
    type: 'Normal',
    reason: 'SecretChanged',
    action: 'Reconcile',
    message,
  });
  return wanted;
}

/**
 * Like `updateSecret`, but keeps a copy in a second Secret, because running servers depend on the
 * content. A deleted Secret is restored from the copy, even in the middle of a rotation.
 */
export async function updateSecretWithCopy<Next extends SecretContent | undefined>(
  context: Reader & Pick<Context, 'events'>,
  owner: KubeObject,
  metadata: Desired['metadata'],
  next: (present: SecretContent | undefined) => Next | Promise<Next>,
): Promise<Next> {
  const copy = { ...metadata, name: `${metadata.name}-last-known` };
  const find = ({ namespace, name }: Key) => findSecret(context, { namespace, name });
  const wanted = await next((await find(metadata)) ?? (await find(copy)));
  for (const place of [metadata, copy]) await updateSecret(context, owner, place, () => wanted);
  return wanted;
}

/** Writes a Secret that has no owner, so that it stays when its cluster is deleted. */
export async function writeLastingSecret(
  { client }: Pick<Context, 'client'>,
  metadata: Desired['metadata'],
  data: SecretContent['data'],
): Promise<void> {
  const desired = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    data: recoded(data, 'utf8', 'base64'),
  };
  await client.apply(resources.secrets, desired);
}

/** Finds a Secret in the cache, or else in the API server. Only our own Secrets are cached. */
async function findLive(
  { caches, client, expectations }: Reader,
  key: Key,
): Promise<LiveSecret | undefined> {
  expectations.requireSeen(resources.secrets, key);
  return (
    caches.of<LiveSecret>(resources.secrets).find(key) ??
    client.find<LiveSecret>(resources.secrets, key)
  );
}

/** Throws if the Secret is somebody else's. An ownerless Secret with our label is adopted. */
function refuseForeign(owner: KubeObject, live: KubeObject): void {
  const other = controllerOf(live);
  const isOfOther =
    other !== undefined && (other.kind !== owner.kind || other.name !== owner.metadata.name);
  if (live.metadata.labels?.[labels.managedBy.name] === MANAGED_BY && !isOfOther) return;
  const message = `Cannot make Secret "${live.metadata.name}": it exists and belongs to somebody else. Rename or remove it`;
  throw new ForeignObjectError(message, other);
}

function contentOf({ data = {}, metadata }: LiveSecret): SecretContent {
  return {
    data: recoded(data, 'base64', 'utf8'),
    rotation: parseRotation(metadata.annotations?.[annotations.rotation.name]),
    replacedFor: metadata.annotations?.[annotations.replacedFor.name],
  };
}

function annotationsOf({ rotation, replacedFor }: SecretContent): Record<string, string> {
  return {
    ...(rotation !== undefined && { [annotations.rotation.name]: formatRotation(rotation) }),
    ...(replacedFor !== undefined && { [annotations.replacedFor.name]: replacedFor }),
  };
}

/** Whether `present` has all of `wanted`. Other keys are ignored, so clear a key by writing it empty. */
function isSame(present: SecretContent, wanted: SecretContent): boolean {
  return (
    JSON.stringify(annotationsOf(present)) === JSON.stringify(annotationsOf(wanted)) &&
    Object.entries(wanted.data).every(([key, text]) => present.data[key] === text)
  );
}

function recoded(
  data: SecretContent['data'],
  from: BufferEncoding,
  to: BufferEncoding,
): Record<string, string> {
  const entries = Object.entries(data).map(
    ([key, text]) => [key, Buffer.from(text, from).toString(to)] as const,
  );
  return Object.fromEntries(entries);
}
