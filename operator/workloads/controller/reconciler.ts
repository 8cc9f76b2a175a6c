/**
 * `Controller`: one StatefulSet whose pods form a Raft group. A pod is replaced only while all
 * others answer and have a leader, and the leader is replaced last. Without controllers brokers
 * keep serving, but cannot change roles.
 */
import {
  CONTROLLER_FILE,
  CONTROLLER_PORT,
  type Controller,
  type ControllerStatus,
  controllerAddresses,
  controllerName,
  controllerObjects,
  controllerProperties,
  type KeyTable,
  peerId,
  readObject,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import type { ControllerFacts } from '../../admin/mod.ts';
import { type Context, type Reconciler, resources } from '../../kube/mod.ts';
import type { PodFacts } from '../core/pod-facts.ts';
import {
  followUnits,
  reconcileWorkload,
  UNIT_STEPS,
  type WorkloadKind,
} from '../core/reconciler.ts';
import { type LiveServers, type ObservedServers, observeServers } from '../core/servers/observe.ts';
import { planServers, type ServersPlan } from '../core/servers/plan.ts';
import { type ServersFacts, serversStatus } from '../core/servers/status.ts';
import type { ObservedUnit } from '../core/unit.ts';
import { actOnUnit, type UnitAction } from '../core/unit-actions.ts';
import { planQuorum, type QuorumPlan } from './quorum.ts';

type LiveController = LiveServers<ControllerStatus>;

interface ObservedController extends ObservedUnit {
  readonly facts: ControllerFacts | undefined;
}

type Observed = ObservedServers<Controller, ObservedController>;

const component = 'controller';

export function controllerReconciler(
  keys: KeyTable,
  images = 'gantry',
): Reconciler<LiveController> {
  return {
    name: component,
    resource: resources.controllers,
    owns: [
      resources.statefulSets,
      resources.services,
      resources.configMaps,
      resources.disruptionBudgets,
      resources.serviceAccounts,
    ],
    follows: followUnits(component),
    reconcile: async (object, context) =>
      object.metadata.deletionTimestamp === undefined
        ? reconcileWorkload(kind, object, context, { keys, images })
        : {},
  };
}

const kind: WorkloadKind<
  LiveController,
  Controller,
  Observed,
  ServersPlan,
  UnitAction,
  ControllerStatus
> = {
  ...UNIT_STEPS,
  read: (object) => readObject('Controller', object),
  observe: async (object, manifest, context) => {
    const observed = await observeServers(object, manifest, context, {
      component,
      setName: controllerName(manifest),
      file: CONTROLLER_FILE,
      ask: (pod) => askController(pod, context),
      silent: { answers: undefined, settings: undefined, facts: undefined },
    });
    return { ...observed, servers: withMemberships(observed) };
  },
  plan: (observed, keys) => {
    const { manifest } = observed;
    const addresses = controllerAddresses(withReplicas(manifest, quorumOf(observed).peers));
    return planServers(observed, keys, {
      component,
      port: CONTROLLER_PORT,
      properties: controllerProperties(manifest, addresses),
      othersGate: 'ReplicasInSync',
      mustAnswer: 'Another',
      isRisky: false,
    });
  },
  objects: ({ manifest, observed, plan: { shape }, context }) =>
    controllerObjects(withReplicas(manifest, quorumOf(observed).pods), context.version, shape),
  act: (action, { object, observed: { servers: units }, context }) => {
    const { access, signal } = context;
    return actOnUnit(action, {
      object,
      context,
      units,
      processAt: (address) => ({
        update: (some) => access.updateControllerConfig(address, some, signal),
        show: () => access.controllerConfig(address, signal),
      }),
    });
  },
  statusOf,
};

function quorumOf({ manifest, set, servers }: Observed): QuorumPlan {
  return planQuorum({
    wanted: manifest.spec.replicas,
    set,
    present: servers.filter(({ pod }) => pod !== undefined).length,
    voters: leaderOf(servers)?.facts?.members,
  });
}

/** The cast allows 2 and 4 replicas. The schema forbids them, but they occur while scaling. */
function withReplicas(manifest: Controller, replicas: number): Controller {
  return { ...manifest, spec: { ...manifest.spec, replicas: replicas as 1 | 3 | 5 } };
}

async function askController(
  { ip }: PodFacts & { readonly ip: string },
  { access, signal }: Context,
): Promise<Pick<ObservedController, 'answers' | 'settings' | 'facts'>> {
  const address = formatAddress({ host: ip, port: CONTROLLER_PORT });
  const facts = await access.controllerFacts(address, signal);
  if (facts === undefined) return { answers: undefined, settings: undefined, facts };
  return { answers: true, settings: await access.controllerConfig(address, signal), facts };
}

function withMemberships({ manifest, servers }: Observed): ObservedController[] {
  const leader = leaderOf(servers)?.name;
  const group = controllerName(manifest);
  return servers.map((server) => ({
    ...server,
    membership: {
      group,
      isInSync: server.facts === undefined ? undefined : server.facts.leader !== undefined,
      isLeader: server.name === leader,
    },
  }));
}

/** The leader of the newest term. An isolated controller may name an older leader. */
function leaderOf(servers: readonly ObservedController[]): ObservedController | undefined {
  const [newest] = servers
    .flatMap(({ facts }) => (facts?.leader === undefined ? [] : [facts]))
    .toSorted((one, other) => (other.term ?? 0) - (one.term ?? 0));
  return servers.find(({ name }) => newest !== undefined && idOf(name) === newest.leader);
}

function idOf(pod: string): string {
  return peerId(pod.slice(pod.lastIndexOf('-') + 1));
}

function statusOf(facts: ServersFacts<Observed>): ControllerStatus {
  const { servers } = facts.observed;
  const leader = leaderOf(servers);
  const terms = servers.flatMap((server) => server.facts?.term ?? []);
  const present = servers.filter(({ pod }) => pod !== undefined);
  const members = present.map(({ name, pod }) => {
    const isMember = leader?.facts?.members.includes(idOf(name));
    return {
      pod: name,
      peerId: idOf(name),
      ...(isMember !== undefined && { voter: isMember }),
      ready: pod?.isReady === true,
    };
  });
  return {
    ...serversStatus(facts, {
      component,
      noun: 'controllers',
      needed: Math.floor(facts.observed.manifest.spec.replicas / 2) + 1,
      isRisky: false,
      lacks: leader === undefined ? 'the controllers have no leader' : undefined,
      joining: joiningNote(members),
    }),
    ...(leader !== undefined && { leader: leader.name }),
    ...(terms.length > 0 && { term: Math.max(...terms) }),
    ...(members.length > 0 && { members }),
  };
}

/** Names the controllers that are still catching up, and so are learners without a vote. */
function joiningNote(members: ControllerStatus['members'] = []): string | undefined {
  const joining = members.filter(({ voter }) => voter === false).map(({ pod }) => pod);
  return joining.length === 0 ? undefined : `without a vote yet: ${joining.join(', ')}`;
}
