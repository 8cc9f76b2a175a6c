/** Asks the brokers of a cluster about its two sites, and switches over or promotes when that is due. */

import {
  activeGroups,
  annotations,
  BROKER_FILE,
  BROKER_PORT,
  type BrokerSetStatus,
  type ClusterStatus,
  type EventReason,
  type GroupStatus,
  labels,
  otherSiteAddress,
  type RocketMQCluster,
  readObject,
  type SiteSpec,
  type SiteStatus,
  writeAccessOf,
} from '../../../manifest/mod.ts';
import type { ChangeAnswer, SiteBrokers, SiteGroup } from '../../admin/mod.ts';
import { addressOf, podsWith } from '../../entities/core/cluster-view.ts';
import { type Context, type KubeObject, resources } from '../../kube/mod.ts';
import { signedIn } from '../../security/signed-in.ts';
import { report } from '../../workloads/core/events.ts';
import { listedNames } from '../../workloads/core/gates.ts';
import { type LiveConfigMap, propertiesIn } from '../../workloads/core/observe.ts';
import { splitGroupName } from '../../workloads/site/roles.ts';
import { findStranded, isSwitchoverDue, siteStatusOf, withFewWrites } from './status.ts';

/** Site roles are polled, because a change of roles changes no Kubernetes object. */
export const SITE_POLL_MS = 3000;
/** Maximum number of groups that one reconcile probes. The next reconcile finds the rest. */
const PROBES_MAX = 64;

interface LiveCluster extends KubeObject {
  readonly status?: ClusterStatus;
}

interface LiveSet extends KubeObject {
  readonly status?: BrokerSetStatus;
}

interface Keeping {
  readonly object: LiveCluster;
  readonly spec: SiteSpec;
  readonly context: Context;
  readonly brokers: SiteBrokers;
}

interface Seen {
  readonly groups: readonly SiteGroup[];
  readonly status: SiteStatus;
}

export async function keepSite(
  object: LiveCluster,
  { cluster, mayChange }: { readonly cluster: RocketMQCluster; readonly mayChange: boolean },
  unsigned: Context,
): Promise<SiteStatus | undefined> {
  const { site: spec } = cluster.spec;
  if (spec === undefined) return undefined;
  const { uid } = object.metadata;
  const context = await signedInAsServers(cluster, unsigned);
  const own = ownGroupsOf(object, context);
  const brokers = new Map(own.map((group) => [group.name, group.addresses]));
  const unopened = new Set(own.flatMap((group) => (group.isClosed ? group.name : [])));
  const isSecond = own.length === 0 && (await hasOtherLog(cluster, spec, context));
  const read = async (before: SiteStatus | undefined): Promise<Seen> => {
    const groups =
      (await context.access.siteGroups(brokers, context.signal)) ?? own.map(silentGroup);
    const nowMs = context.clock.wallMs();
    return {
      groups,
      status: siteStatusOf({ spec, uid, before, groups, unopened, isSecond, nowMs }),
    };
  };
  const keeping = { object, spec, context, brokers };
  const first = await read(object.status?.site);
  const hasActed = mayChange && (await changeRole(first, keeping));
  const seen = hasActed ? await read(first.status) : first;
  const newGroups = mayChange ? await findNewGroups(seen, keeping) : [];
  return withFewWrites({ ...seen.status, newGroups }, object.status?.site);
}

/** Records the events about the sites. Call this after the status is written. */
export function reportSite(
  object: LiveCluster,
  now: SiteStatus | undefined,
  context: Context,
): void {
  const before = object.status?.site;
  if (before === undefined || now === undefined) return;
  const events: [EventReason, boolean, string | undefined][] = [
    [
      'SiteRoleChanged',
      now.role !== before.role,
      `This site was ${before.role}, and is ${now.role}`,
    ],
    ['StandbyNotReady', before.obstacles === undefined && now.role === before.role, now.obstacles],
    ['StandbyMissedMessages', now.missed !== before.missed, now.missed],
  ];
  for (const [reason, isNew, message] of events) {
    if (isNew && message !== undefined) {
      report(context, object, { reason, action: 'Reconcile', message });
    }
  }
}

/** Signs in with the `tls` and `auth` of the name servers, which get these settings first. */
function signedInAsServers({ metadata }: RocketMQCluster, context: Context): Promise<Context> {
  const live = context.caches.of(resources.nameServers).find(metadata);
  const read = live && readObject('NameServer', live);
  return signedIn(
    context,
    metadata.namespace,
    read && 'manifest' in read ? read.manifest.spec : undefined,
  );
}

/**
 * Whether the other site has messages. If so, this site must not start as the primary. The manifest of
 * a recreated site may wrongly call it the primary.
 */
async function hasOtherLog(
  { metadata, spec }: RocketMQCluster,
  { other }: SiteSpec,
  { access, signal }: Context,
): Promise<boolean> {
  const probes = spec.brokerSets
    .flatMap(({ name, groupPrefix = `${metadata.name}-${name}`, groups = 1, retire = [] }) =>
      activeGroups({ groups, retire: [...retire] }).map((index) => `${groupPrefix}-${index}`),
    )
    .slice(0, PROBES_MAX)
    .map((group) => access.siteOfBroker(otherSiteAddress(other, group), signal));
  return (await Promise.all(probes)).some(
    (one) => typeof one === 'object' && one.own.isElected && one.own.logEnd > 0,
  );
}

/** Reads the groups from Kubernetes, because name servers forget a group that is down. */
function ownGroupsOf({ metadata }: LiveCluster, { caches }: Context) {
  const fileOf = (name: string) =>
    propertiesIn(
      caches.of<LiveConfigMap>(resources.configMaps).find({ namespace: metadata.namespace, name }),
      BROKER_FILE,
    );
  return caches
    .of<LiveSet>(resources.brokerSets)
    .ownedBy(metadata)
    .flatMap((set) => {
      const pods = new Map(
        podsWith(caches, labels.brokerSet.name, set).map((pod) => [pod.metadata.name, pod]),
      );
      return (set.status?.groupStatus ?? []).map(({ name, members = [] }: StoredGroup) => ({
        name,
        isClosed: writeAccessOf(fileOf(name) ?? {}) === 'Closed',
        addresses: members.flatMap(({ pod }) => addressOf(pods.get(pod), BROKER_PORT) ?? []),
      }));
    });
}

/** The API server drops empty lists, so `members` may be missing. */
type StoredGroup = Pick<GroupStatus, 'name'> & Partial<Pick<GroupStatus, 'members'>>;

function silentGroup({ name }: { readonly name: string }): SiteGroup {
  return { brokerName: name, role: 'unknown', obstacles: ['its brokers cannot be asked'] };
}

/** Returns whether a change of role was attempted. */
async function changeRole(
  { groups, status }: Seen,
  { object, spec, context, brokers }: Keeping,
): Promise<boolean> {
  const { access, signal } = context;
  const tell = (reason: EventReason, message: string): void =>
    report(context, object, { reason, action: 'ChangeSite', message });
  const { promotion } = status;
  const approved = listedNames(object.metadata.annotations?.[annotations.approve.name]);
  let answer: ChangeAnswer | undefined;
  if (promotion !== undefined && approved.has(promotion.approve)) {
    // Report what will be lost before promoting. After an interruption it cannot be computed again.
    tell('Promoting', `As approved, ${spec.name} is promoted and loses this. ${promotion.loses}`);
    answer = await access.promote(brokers, findStranded(groups), signal);
  } else if (isSwitchoverDue(spec, status)) {
    answer = await access.switchOver(brokers, signal);
    if (answer === 'done') {
      tell('SwitchedOver', `${spec.name} has taken over from ${spec.other.name}`);
    }
  } else return false;
  if (answer !== 'done') {
    tell(
      'ReconcileFailed',
      answer?.refused ??
        `Cannot change sites: the operator must reach the brokers of ${spec.name} and ${spec.other.name}`,
    );
  }
  return true;
}

/** Finds the groups that only the primary has. Each is queried, as the primary's list may be stale. */
async function findNewGroups(
  { groups, status }: Seen,
  { spec: { other }, context, brokers }: Keeping,
): Promise<string[]> {
  if (status.role !== 'Standby') return [];
  const probes = groups
    .map(({ brokerName }) => brokerName)
    .filter((name) => !brokers.has(name) && splitGroupName(name) !== undefined)
    .slice(0, PROBES_MAX)
    .map(async (name) => {
      const its = await context.access.brokerConfig(otherSiteAddress(other, name), context.signal);
      const isIt = its?.['brokerName'] === name && its['siteName'] === other.name;
      return isIt && its['siteGroupRemoved'] !== 'true' ? [name] : [];
    });
  return (await Promise.all(probes)).flat();
}
