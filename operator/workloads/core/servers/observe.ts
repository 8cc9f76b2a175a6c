/**
 * Observes a workload whose pods come from one StatefulSet, such as name servers: its objects in
 * Kubernetes, and the answers of its processes.
 */
import type {
  Component,
  NameServerStatus,
  Properties,
  StorageSpec,
} from '../../../../manifest/mod.ts';
import { type Context, controllerOf, type KubeObject, resources } from '../../../kube/mod.ts';
import {
  claimsOf,
  findGrowable,
  type LiveConfigMap,
  podsOfComponent,
  propertiesIn,
  withTroubles,
} from '../observe.ts';
import { type Evictions, listEvictions } from '../pod-events.ts';
import { type LivePod, type PodFacts, podFacts } from '../pod-facts.ts';
import { type LiveStatefulSet, type SetFacts, setFacts } from '../stateful-set-facts.ts';
import { isRunning, lastStatusOf, type ObservedUnit } from '../unit.ts';

/** The status fields that the next reconcile reads. */
export type ServersStatus = Pick<
  NameServerStatus,
  'conditions' | 'operation' | 'pendingRecreate' | 'phase'
>;

export interface LiveServers<Status extends ServersStatus> extends KubeObject {
  readonly status?: Status;
}

interface ServersManifest {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: { readonly replicas: number; readonly storage: StorageSpec };
}

export interface ObservedServers<Manifest, Unit extends ObservedUnit = ObservedUnit> {
  readonly manifest: Manifest;
  readonly nowMs: number;
  readonly version: string;
  /** Whether serving pods are kept although their templates have changed. See `rendered-by.ts`. */
  readonly keepsPods?: boolean | undefined;
  readonly set: SetFacts | undefined;
  readonly file: Properties | undefined;
  /** The wanted servers, and unwanted servers whose pods still exist. Each is named after its pod. */
  readonly servers: readonly Unit[];
  /** The evictions of pods that have not settled. They are read from events, not from the status. */
  readonly evictions: readonly Evictions[];
  readonly isExpandable: boolean | undefined;
  readonly was: ServersStatus | undefined;
}

export interface ServerRules<Answer> {
  readonly component: Component;
  /** Name of the StatefulSet and the ConfigMap. */
  readonly setName: string;
  /** Name of the file in the ConfigMap. */
  readonly file: string;
  readonly ask: (pod: PodFacts & { readonly ip: string }) => Promise<Answer>;
  /** The answer to assume for a server that has no running pod. */
  readonly silent: Answer;
}

type Answered = Pick<ObservedUnit, 'answers' | 'settings'>;

export async function observeServers<Manifest extends ServersManifest, Answer extends Answered>(
  object: LiveServers<ServersStatus>,
  manifest: Manifest,
  context: Context,
  rules: ServerRules<Answer>,
): Promise<ObservedServers<Manifest, ObservedUnit & Answer>> {
  const { caches, clock, version } = context;
  const { metadata, spec } = manifest;
  const key = { namespace: metadata.namespace, name: rules.setName };
  const live = caches.of<LiveStatefulSet>(resources.statefulSets).find(key);
  const isOurs = live !== undefined && controllerOf(live)?.uid === object.metadata.uid;
  const set = isOurs ? setFacts(live) : undefined;
  const found = await Promise.all(
    serverNames(manifest, rules, context).map(async (name, index) => {
      const pod = caches.of<LivePod>(resources.pods).find({ ...key, name });
      return {
        name,
        isWanted: index < spec.replicas,
        setName: key.name,
        set,
        pod: pod && podFacts(pod),
        claims: await claimsOf({ ...key, name }, context, spec),
        foreign: undefined,
        was: lastStatusOf(name, object.status),
      };
    }),
  );
  const troubled = await withTroubles(found, metadata.namespace, context);
  const servers = await Promise.all(
    troubled.map(async (server) => ({
      ...server,
      ...(isRunning(server) ? await rules.ask(server.pod) : rules.silent),
    })),
  );
  return {
    manifest,
    nowMs: clock.wallMs(),
    version,
    set,
    file: propertiesIn(caches.of<LiveConfigMap>(resources.configMaps).find(key), rules.file),
    servers,
    evictions: await evictionsOf(servers, { set, namespace: key.namespace }, context),
    isExpandable: await findGrowable(servers, spec.storage, context),
    was: object.status,
  };
}

function serverNames(
  { metadata, spec }: ServersManifest,
  { component, setName }: Pick<ServerRules<never>, 'component' | 'setName'>,
  context: Context,
): string[] {
  const wanted = Array.from({ length: spec.replicas }, (_, ordinal) => `${setName}-${ordinal}`);
  const present = podsOfComponent(component, metadata, context).map((pod) => pod.metadata.name);
  return [...new Set([...wanted, ...present])];
}

/** Time that the other processes need to find a new server and to send it all their state. */
export const SETTLE_MS = 10_000;
/** While a StatefulSet is younger than this, its pods are starting for the first time. */
const FIRST_START_MS = 60_000;

async function evictionsOf(
  servers: readonly ObservedUnit[],
  { set, namespace }: { readonly set: SetFacts | undefined; readonly namespace: string },
  context: Context,
): Promise<Evictions[]> {
  const nowMs = context.clock.wallMs();
  if (set === undefined || nowMs - set.createdAtMs < FIRST_START_MS) return [];
  const unsettled = servers.filter(({ isWanted, pod }) => {
    const isSettled = pod?.isReady === true && nowMs - pod.readinessSinceMs >= SETTLE_MS;
    return isWanted && !isSettled;
  });
  return Promise.all(unsettled.map(({ name }) => listEvictions(context, namespace, name)));
}
