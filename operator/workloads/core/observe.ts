/** Observes the objects of units in Kubernetes, and why their pods do not run. */
import {
  type Component,
  DATA_VOLUME,
  labels,
  nameServerAddresses,
  type Properties,
  parseRoleFile,
  type Reference,
  readObject,
  requireBytes,
  type StorageSpec,
} from '../../../manifest/mod.ts';
import { type Context, type KubeObject, resources } from '../../kube/mod.ts';
import { type ClaimFacts, claimFacts, type LiveClaim } from './claim-facts.ts';
import { findZone, nodeState } from './node-state.ts';
import { findCreationFailure, withWarning } from './pod-events.ts';
import type { LivePod } from './pod-facts.ts';
import { findExpandable, withClass } from './storage-class.ts';
import type { ObservedUnit } from './unit.ts';
import { findVolumeLoss } from './volumes/reach.ts';

type Troubles = Pick<ObservedUnit, 'creationFailure' | 'node' | 'volumeLoss' | 'zone'>;
type UnitObjects = Pick<ObservedUnit, 'name' | 'set' | 'pod' | 'claims' | 'was'>;

/** Adds to each unit why it has no pod, or what is known about the unit's node and volume. */
export function withTroubles<Unit extends UnitObjects>(
  units: readonly Unit[],
  namespace: string,
  context: Context,
): Promise<(Unit & Troubles)[]> {
  // Several units may belong to one StatefulSet, whose events are read once.
  const failures = new Map<string, Promise<string | undefined>>();
  const failureOf = async (unit: UnitObjects): Promise<string | undefined> => {
    const { name, set } = unit;
    if (set === undefined || set.replicas === 0) return undefined;
    if (set.hasUntriedChange || wasJustDeleted(unit, context.clock.wallMs())) return undefined;
    const failure = failures.get(set.uid) ?? findCreationFailure(context, namespace, set);
    failures.set(set.uid, failure);
    if ((await failure) === undefined) return undefined;
    // Both the failure and the cache may be outdated. Ask the API server whether the pod exists.
    const pod = await context.client.find(resources.pods, { namespace, name });
    return pod === undefined ? failure : undefined;
  };
  const pods = context.caches.of<LivePod>(resources.pods);
  const zoneOf = ({ name, set }: UnitObjects): Promise<string | undefined> =>
    findZone(context, (set?.replicas ?? 0) > 1 ? pods.find({ namespace, name }) : undefined);
  return Promise.all(
    units.map(async (unit) => ({
      ...unit,
      pod: unit.pod && (await withWarning(context, namespace, unit.pod)),
      creationFailure: unit.pod === undefined ? await failureOf(unit) : undefined,
      node: unit.pod === undefined ? 'Unknown' : await nodeState(context, unit.pod),
      zone: await zoneOf(unit),
      volumeLoss: await findVolumeLoss(context, unit),
    })),
  );
}

const REPLACEMENT_MS = 5000;

/** Whether the pod was just deleted. The last creation failure may then concern an earlier pod. */
function wasJustDeleted({ was }: UnitObjects, nowMs: number): boolean {
  return (
    was?.operation !== undefined && nowMs - Date.parse(was.operation.startedAt) < REPLACEMENT_MS
  );
}

interface ClaimOptions {
  readonly storage: StorageSpec;
  /** Whether a claim may exist that is not in the cache yet. */
  readonly isNew?: boolean;
}

export async function claimsOf(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  context: Context,
  { storage, isNew = false }: ClaimOptions,
): Promise<ClaimFacts[]> {
  if (storage.ephemeral !== undefined) return [];
  const key = { namespace, name: `${DATA_VOLUME}-${name}` };
  const cached = context.caches.of<LiveClaim>(resources.claims).find(key);
  const live =
    cached ?? (isNew ? await context.client.find<LiveClaim>(resources.claims, key) : undefined);
  return live === undefined ? [] : [await withClass(context, claimFacts(live), storage)];
}

/** Whether the storage class lets volumes grow; looked up only if a volume may have to grow. */
export async function findGrowable(
  units: readonly Pick<ObservedUnit, 'claims'>[],
  { autoGrow, size }: StorageSpec & { readonly autoGrow?: object },
  context: Context,
): Promise<boolean | undefined> {
  const small = units
    .flatMap(({ claims }) => claims)
    .find(({ requestedBytes }) => autoGrow !== undefined || requestedBytes < requireBytes(size));
  return small && findExpandable(context, small.storageClass);
}

export interface LiveConfigMap extends KubeObject {
  readonly data?: Readonly<Record<string, string>>;
}

export function propertiesIn(map: LiveConfigMap | undefined, file: string): Properties | undefined {
  const text = map?.data?.[file];
  return text === undefined ? undefined : parseRoleFile(text, file);
}

export function podsOfComponent(
  component: Component,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  { caches }: Pick<Context, 'caches'>,
): LivePod[] {
  return caches
    .of<LivePod>(resources.pods)
    .labelled(labels.instance.name, name)
    .filter(({ metadata }) => metadata.namespace === namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.component.name] === component);
}

/** The addresses of the name servers; undefined while the NameServer is missing or invalid. */
export function findNameServers(
  { ref, addresses = [] }: Reference,
  namespace: string,
  { caches }: Pick<Context, 'caches'>,
): string[] | undefined {
  if (ref === undefined) return [...addresses];
  const live = caches.of(resources.nameServers).find({ namespace, name: ref.name });
  if (live === undefined) return undefined;
  const read = readObject('NameServer', live);
  return 'manifest' in read ? nameServerAddresses(read.manifest) : undefined;
}
