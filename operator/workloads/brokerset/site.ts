/** Observes the second site of a broker set, and computes the site options of the set's groups. */
import {
  activeGroups,
  type BrokerSetSpec,
  type ClusterStatus,
  type GroupSiteRole,
  groupPrefix,
  otherSiteAddress,
  type Properties,
  type SiteStatus,
} from '../../../manifest/mod.ts';
import { controllerOf, type Follow, type KubeObject, keyOf, resources } from '../../kube/mod.ts';
import { findSiteRole, ROLES, splitGroupName } from '../site/roles.ts';
import type { QueriedSet } from './broker-queries.ts';
import { hasObjects, type Observed, type ObservedBroker, type ObservedGroup } from './observed.ts';
import { keptAsPrimary } from './scaling/following.ts';
import { lostAt } from './scaling/lost-messages.ts';
import type { ScalingPlan } from './scaling/plan.ts';
import { hasNeverRun, isUnopened } from './scaling/witnesses.ts';

export const FOLLOW_SITE: Follow = {
  resource: resources.rocketMQClusters,
  matter: (cluster) => {
    const { role, groups, newGroups } = siteOf(cluster) ?? {};
    return { role, groups, newGroups };
  },
  keysOf: ({ metadata }, caches) => caches.of(resources.brokerSets).ownedBy(metadata).map(keyOf),
};

export function siteRoleOf({ answers, site }: ObservedGroup): GroupSiteRole | undefined {
  return answers === true ? ROLES[site?.role ?? 'single'] : undefined;
}

export async function queryPeer(
  group: ObservedGroup,
  { context }: QueriedSet,
): Promise<ObservedGroup> {
  const { site, isWanted } = group;
  if (site?.peerAddress === undefined || (site.role !== 'standby' && isWanted)) return group;
  const settings = await context.access.brokerConfig(site.peerAddress, context.signal);
  if (settings?.['brokerName'] !== group.name) return group;
  const peer = isWanted
    ? undefined
    : await context.access.siteOfBroker(site.peerAddress, context.signal);
  return { ...group, peerSettings: settings, peerLostMessages: lostAt(peer) };
}

/** Queries the other site directly if the group has no master, as only a master contacts that site. */
export async function queryPeerSite(
  group: ObservedGroup,
  { brokerSet, context: { access, signal } }: QueriedSet,
): Promise<ObservedGroup> {
  const { other } = brokerSet.spec.site ?? {};
  if (other === undefined || group.preview === undefined) return group;
  const peerSite = await access.siteOfBroker(otherSiteAddress(other, group.name), signal);
  if (typeof peerSite !== 'object') return group;
  const { brokerName, siteName } = peerSite.own;
  return brokerName === group.name && siteName === other.name ? { ...group, peerSite } : group;
}

/** Takes the site's role from the brokers, or else from the cluster, or else from the spec. */
export function observeSite(
  groups: readonly ObservedGroup[],
  { object, brokerSet, context }: QueriedSet,
): Observed['site'] {
  const { metadata, spec } = brokerSet;
  if (spec.site === undefined) return undefined;
  const key = { namespace: metadata.namespace, name: controllerOf(object)?.name ?? '' };
  const cluster = siteOf(context.caches.of(resources.rocketMQClusters).find(key));
  const role =
    findSiteRole(groups.filter((group) => !isUnopened(group)).map(siteRoleOf)) ?? cluster?.role;
  const isFollowing =
    role === undefined ? spec.site.startAsStandby : ['Standby', 'Mixed'].includes(role);
  return {
    isFollowing,
    isInDoubt: !isFollowing && isInDoubt(groups, cluster),
    followed: object.status?.followed,
    written: writtenIn(object),
    newIndexes: cluster && indexesIn(cluster, groupPrefix(brokerSet)),
    peerGroups: groups.flatMap(({ site }) =>
      site?.peerAddress === undefined ? [] : site.peerGroups,
    ),
  };
}

export function inheritedGroups({ object, brokerSet }: QueriedSet): Observed['inherited'] {
  const { followed } = object.status ?? {};
  return followed && brokerSet.spec.site === undefined
    ? keptAsPrimary(followed, writtenIn(object))
    : undefined;
}

/** A new group starts in its site's current role. A group that ran without a site becomes primary. */
export function siteProperties(
  { file, name }: ObservedGroup,
  { site }: Observed,
  { drains }: ScalingPlan,
): Properties {
  if (site === undefined) return {};
  return {
    startAsStandby: String(
      file === undefined ? site.isFollowing : file['startAsStandby'] === 'true',
    ),
    siteGroupRemoved: String(drains.get(name)?.step === 'Stopping'),
  };
}

/**
 * Returns `file` without the second-site options if the broker has no `siteName`. Such a broker would
 * refuse those options.
 */
export function acceptedBy(
  { settings }: ObservedBroker,
  file: Properties | undefined,
): Properties | undefined {
  if (file === undefined || settings?.['siteName'] !== '') return file;
  const { otherSiteAddr: _address, startAsStandby: _start, ...rest } = file;
  return rest;
}

/** Whether the site's role is uncertain. The last known role may have changed during an outage. */
function isInDoubt(groups: readonly ObservedGroup[], cluster: SiteStatus | undefined): boolean {
  const own = groups.filter((one) => hasObjects(one) && !isUnopened(one) && !hasNeverRun(one));
  const others = (cluster?.groups ?? []).filter(
    ({ name, generation }) => generation !== undefined && !groups.some((one) => one.name === name),
  );
  const roles = own.length > 0 ? own.map(siteRoleOf) : others.map(({ role }) => role);
  return cluster?.role === 'Waiting' || (roles.length > 0 && findSiteRole(roles) !== 'Primary');
}

function writtenIn({ spec }: QueriedSet['object']): string {
  const { groups = 1, retire = [] } = spec as Partial<BrokerSetSpec>;
  return activeGroups({ groups, retire }).join();
}

function indexesIn({ newGroups = [] }: SiteStatus, prefix: string): number[] {
  return newGroups.map(splitGroupName).flatMap((one) => (one?.prefix === prefix ? one.index : []));
}

function siteOf(cluster: KubeObject | undefined): SiteStatus | undefined {
  return (cluster?.status as ClusterStatus | undefined)?.site;
}
