/** Reconciles a `BrokerSet`, with one StatefulSet per group. `deletion.ts` handles its deletion. */
import {
  type BrokerSet,
  type BrokerSetStatus,
  brokerAccount,
  groupObjects,
  type KeyTable,
  POD_NAME_LABEL,
  readObject,
} from '../../../manifest/mod.ts';
import {
  type Context,
  type Follow,
  type KubeObject,
  type Outcome,
  type Reconciler,
  resources,
} from '../../kube/mod.ts';
import { keepChecks } from '../backup/check/keep.ts';
import { findRestoreHold, withRestoredGroups } from '../backup/restored-groups.ts';
import { report } from '../core/events.ts';
import {
  BUSY_MS,
  followUnits,
  polledOutcome,
  reconcileWorkload,
  UNIT_STEPS,
  type WorkloadKind,
  type WorkloadOptions,
} from '../core/reconciler.ts';
import { act } from './act.ts';
import type { Action } from './actions.ts';
import {
  awaitsDiscard,
  holdForDrain,
  isHeldForDrain,
  mayDeleteAtOnce,
  releaseFromDrain,
  reportKeptObjects,
  withoutGroups,
} from './deletion.ts';
import { observe } from './observe.ts';
import type { Observed } from './observed.ts';
import type { LiveBrokerSet } from './other-sets.ts';
import { type Plan, plan } from './plan.ts';
import { withFollowedGroups } from './scaling/following.ts';
import { FOLLOW_SITE } from './site.ts';
import { eventsOf, statusOf } from './status.ts';

/** How often to check whether consumers have read a group whose removal is blocked. */
const BLOCKED_MS = 10_000;

/** `images` is the image repository to use if a manifest names no image. */
export function brokerSetReconciler(keys: KeyTable, images = 'gantry'): Reconciler<LiveBrokerSet> {
  return {
    name: 'brokerset',
    resource: resources.brokerSets,
    owns: [
      resources.statefulSets,
      resources.services,
      resources.configMaps,
      resources.disruptionBudgets,
      resources.serviceAccounts,
      resources.pods,
    ],
    follows: FOLLOWS,
    reconcile: (object, context) => reconcile(object, context, { keys, images }),
  };
}

const FOLLOWS: readonly Follow[] = [
  ...followUnits('broker'),
  followReferred('nameServers'),
  followReferred('controllers'),
  FOLLOW_SITE,
];

type Servers = 'nameServers' | 'controllers';

interface Referring extends KubeObject {
  readonly spec?: Partial<Record<Servers, { readonly ref?: { readonly name?: string } }>>;
}

/** Watches name servers or controllers, because `broker.conf` contains their addresses. */
function followReferred(servers: Servers): Follow {
  return {
    resource: resources[servers],
    keysOf: ({ metadata: { name, namespace } }, caches) =>
      caches
        .of<Referring>(resources.brokerSets)
        .all(namespace)
        .filter(({ spec }) => spec?.[servers]?.ref?.name === name)
        .map(({ metadata }) => ({ namespace: metadata.namespace, name: metadata.name })),
  };
}

async function reconcile(
  object: LiveBrokerSet,
  context: Context,
  options: WorkloadOptions,
): Promise<Outcome> {
  // The garbage collector deletes the set's objects afterwards; claims follow their retention policy.
  const isDeleting = object.metadata.deletionTimestamp !== undefined;
  if (isDeleting && !isHeldForDrain(object)) return {};
  const read = readObject('BrokerSet', object);
  const written = 'manifest' in read ? read.manifest : undefined;
  const skipsDrain = isDeleting && (await mayDeleteAtOnce(object, written, context));
  if (skipsDrain && !(await awaitsDiscard(object, written, context))) {
    reportKeptObjects(object, written, context);
    await releaseFromDrain(object, context);
    return {};
  }
  if (!isDeleting && written !== undefined) await holdForDrain(object, written, context);
  const applied = new Set<string>();
  const objects: typeof kind.objects = (pass) => {
    const desired = kind.objects(pass);
    if (!pass.plan.isPaused) for (const { metadata } of desired) applied.add(metadata.name);
    return desired;
  };
  const observeSet: typeof observe = async (...given) => {
    const observed = await observe(...given);
    return { ...observed, groups: await keepChecks(observed.groups, ...given), skipsDrain };
  };
  try {
    return await reconcileWorkload(
      { ...kind, objects, observe: observeSet },
      object,
      context,
      options,
    );
  } finally {
    await widenOtherServices(object, applied, context);
  }
}

const kind: WorkloadKind<LiveBrokerSet, BrokerSet, Observed, Plan, Action, BrokerSetStatus> = {
  ...UNIT_STEPS,
  read: (object) => {
    const read = readObject('BrokerSet', object);
    const isDeleting = object.metadata.deletionTimestamp !== undefined;
    if (!('manifest' in read)) return read;
    const hold = isDeleting ? undefined : findRestoreHold(read.manifest, object.status);
    if (hold !== undefined) return hold;
    const manifest = withFollowedGroups(
      withRestoredGroups(read.manifest, object.status),
      object.status?.followed,
    );
    return { manifest: isDeleting ? withoutGroups(manifest) : manifest };
  },
  observe,
  referred: ({ nameServers, controllers }) => ({ nameServers, controllers }),
  plan,
  objects: ({ manifest, plan: { groups }, keys, context: { version } }) => [
    brokerAccount(manifest, version),
    ...groups.flatMap((shape) => groupObjects(manifest, shape, { version, keys })),
  ],
  act,
  statusOf,
  reportMore: ({ object, context }, status) => {
    for (const event of eventsOf(object.status, status)) report(context, object, event);
  },
  outcome: (status, planned, { spec }) => {
    // Poll, because the Service must follow elections, and an election may change no watched object.
    const pollMs = spec.advertise.target === 'Master' ? BUSY_MS : undefined;
    return polledOutcome(status, planned, scalingDelayMs(planned), pollMs);
  },
};

function scalingDelayMs({ scaling: { blocked, waiting } }: Plan): number | undefined {
  if (blocked !== undefined) return BLOCKED_MS;
  return waiting.length > 0 ? BUSY_MS : undefined;
}

// A Service that selects only the master's pod must be updated after each election. If a reconcile does
// not apply the Service (e.g. the set is paused), the Service is reset to select all brokers.

interface LiveService extends KubeObject {
  readonly spec?: { readonly selector?: Readonly<Record<string, string>> };
}

/** Makes the set's Services select all brokers, except those that this reconcile has `applied`. */
async function widenOtherServices(
  set: KubeObject,
  applied: ReadonlySet<string>,
  { caches, client }: Context,
): Promise<void> {
  const services = caches.of<LiveService>(resources.services).ownedBy(set.metadata);
  for (const { metadata, spec } of services) {
    const { name, namespace, uid } = metadata;
    if (spec?.selector?.[POD_NAME_LABEL] === undefined || applied.has(name)) continue;
    const patch = { spec: { selector: { [POD_NAME_LABEL]: null } } };
    await client.patch(resources.services, { name, namespace }, patch, { uid });
  }
}
