/** The `broker.conf` of a group, from the fields of its BrokerSet. */

import { environmentName } from '../../runtime/config/mod.ts';
import { hasServerUser } from '../fields/access.ts';
import type { SiteSpec } from '../fields/site.ts';
import {
  type BrokerSet,
  type BrokerSetSpec,
  clusterName,
  flushOf,
  isDledger,
} from '../kinds/broker-set.ts';
import { requireBytes } from '../schema/quantity.ts';
import { peerId } from './controller-conf.ts';
import { BROKER_STORE } from './role-file.ts';
import { securityProperties } from './security.ts';
import { telemetryProperties } from './telemetry.ts';

interface GroupFacts {
  readonly group: string;
  readonly nameServers: readonly string[];
  /** host:port of each controller; empty if the group has no controllers. */
  readonly controllers?: readonly string[];
  /** How long the controllers wait for a broker's heartbeat. */
  readonly heartbeatMs?: number | undefined;
  /** The known zones of the group's brokers, by broker id. */
  readonly zones?: readonly (readonly [id: number, zone: string])[];
  /** `Open` by default. */
  readonly access?: WriteAccess | undefined;
}

export const BROKER_PORT = 10_911;
/** On this port, every broker of a group accepts clients that want the master. */
export const GROUP_PORT = 10_913;
/** Time for the operator to notice an election, and for the Service's change to reach all nodes. */
const RECONNECT_MS = 20_000;

/** The brokers of a DLedger group elect their master through this port. */
export const DLEDGER_PORT = 40_911;

export function masterServiceName(group: string): string {
  return `${group}-master`;
}

/** Renders a group's options. `config` cannot conflict with them: a rule forbids their keys there. */
export function brokerProperties(
  brokerSet: BrokerSet,
  { group, nameServers, controllers = [], heartbeatMs, zones, access = 'Open' }: GroupFacts,
): Record<string, string> {
  const { spec } = brokerSet;
  const permission = PERMISSIONS[access];
  return {
    ...((controllers.length > 0 || isDledger(spec)) && groupAddressOf(brokerSet, group)),
    ...(controllers.length > 0 && heartbeatsOf(spec, heartbeatMs)),
    ...zonesOf(spec, zones),
    ...(controllers.length > 0 && siteOf(brokerSet, group)),
    ...telemetryProperties(spec.telemetry),
    ...opennessOf(spec),
    ...spec.config,
    ...securityProperties(spec),
    ...(wouldTellPasswords(spec) && { innerClientAuthenticationCredentials: '{}' }),
    ...(permission !== undefined && { brokerPermission: permission }),
    brokerClusterName: clusterName(brokerSet),
    brokerName: group,
    namesrvAddr: nameServers.join(';'),
    ...(controllers.length > 0 && replicationOf(spec, controllers)),
    ...(isDledger(spec) && dledgerOf(brokerSet, group)),
    storePathRootDir: BROKER_STORE,
    flushDiskType: flushOf(spec) === 'Sync' ? 'SYNC_FLUSH' : 'ASYNC_FLUSH',
    fileReservedTime: String(spec.retentionHours),
    diskMaxUsedSpaceRatio: String(spec.diskWatermarks.cleanAt),
    diskSpaceCleanForciblyRatio: String(spec.diskWatermarks.forceCleanAt),
    diskSpaceWarningLevelRatio: String(spec.diskWatermarks.rejectAt),
  };
}

/** The number of brokers that must be in sync for a group to take messages. */
export function inSyncReplicas({ durability, replicas }: BrokerSetSpec): number {
  return { Async: 1, Quorum: Math.floor(replicas / 2) + 1, All: replicas }[durability];
}

/** host:port of a group at the other site. */
export function otherSiteAddress(
  { host, namespace, ports }: SiteSpec['other'],
  group: string,
): string {
  if (host === undefined) return `${masterServiceName(group)}.${namespace}.svc:${GROUP_PORT}`;
  const port = ports?.find(({ name }) => name === group)?.port ?? BROKER_PORT;
  return `${host.replaceAll('{name}', group)}:${port}`;
}

/** Values in the form of the options that define users. */
const STAND_INS = {
  initAuthenticationUser: '{"username":"any","password":"any"}',
  innerClientAuthenticationCredentials: '{"accessKey":"any","secretKey":"any"}',
  adminUserPath: '/any',
  serverUserPath: '/any',
};

/** Stand-ins for the users that `pod.env` defines, because only the pod can read their values. */
export function usersInEnvironment({ pod }: BrokerSetSpec): Record<string, string> {
  const isSet = ([key]: [string, string]): boolean =>
    pod.env.some((one) => one['name'] === environmentName('broker', key));
  return Object.fromEntries(Object.entries(STAND_INS).filter(isSet));
}

/** A broker serves a store with users to everybody only if that is written. */
function opennessOf({ auth }: BrokerSetSpec): Record<string, string> {
  return auth.enabled === false ? { authenticationEnabled: 'false' } : {};
}

/** Before 0.4.0, a broker with an initial user hides passwords only if it has credentials, even empty ones. */
function wouldTellPasswords(spec: BrokerSetSpec): boolean {
  const { auth, config, image, version } = spec;
  const has = (key: string): boolean =>
    Boolean(config[key]?.trim()) || key in usersInEnvironment(spec);
  const isOld = [version, image].some((text) => /(?:^|:)0\.[0-3]\./.test(text ?? ''));
  const hasCredentials =
    hasServerUser(auth) || has('serverUserPath') || has('innerClientAuthenticationCredentials');
  return isOld && has('initAuthenticationUser') && !hasCredentials;
}

function siteOf(
  { metadata: { namespace }, spec: { site } }: BrokerSet,
  group: string,
): Record<string, string> {
  if (site === undefined) return {};
  return {
    groupListenPort: String(GROUP_PORT),
    siteName: site.name,
    otherSiteAddr: otherSiteAddress({ namespace, ...site.other }, group),
    startAsStandby: String(site.startAsStandby),
    otherSiteBytesPerSecond: String(Math.ceil(requireBytes(site.bytesPerSecond ?? '0'))),
  };
}

function replicationOf(
  spec: BrokerSetSpec,
  controllers: readonly string[],
): Record<string, string> {
  return {
    enableControllerMode: 'true',
    controllerAddr: controllers.join(';'),
    allAckInSyncStateSet: String(spec.durability !== 'Async'),
    minInSyncReplicas: String(inSyncReplicas(spec)),
    totalReplicas: String(spec.replicas),
  };
}

function dledgerOf({ metadata, spec }: BrokerSet, group: string): Record<string, string> {
  const peers = Array.from({ length: spec.replicas }, (_, ordinal) => {
    const host = `${group}-${ordinal}.${group}.${metadata.namespace}.svc`;
    return `${peerId(ordinal)}-${host}:${DLEDGER_PORT}`;
  });
  return {
    enableDLegerCommitLog: 'true',
    dLegerGroup: group,
    dLegerPeers: peers.join(';'),
    // A placeholder that keeps the file valid. Each pod gets its real id as an argument.
    dLegerSelfId: peerId(0),
    // Informational only: the operator reads this key to learn how many brokers a send needs.
    minInSyncReplicas: String(inSyncReplicas(spec)),
  };
}

function zonesOf({ readFrom }: BrokerSetSpec, zones: GroupFacts['zones'] = []) {
  return readFrom === 'SameZone'
    ? { brokerZones: zones.map((pair) => pair.join(':')).join(';') }
    : {};
}

/** The brokers' default heartbeat settings. */
const HEARTBEAT = { timeoutMs: 1200, intervalMs: 250 };

/** The options for a heartbeat timeout. Brokers send at least four heartbeats within the timeout. */
function heartbeatsOf({ config }: BrokerSetSpec, timeoutMs = HEARTBEAT.timeoutMs) {
  const isGiven =
    'controllerHeartBeatTimeoutMills' in config || 'brokerHeartbeatInterval' in config;
  if (isGiven || timeoutMs === HEARTBEAT.timeoutMs) return {};
  const intervalMs = Math.floor(timeoutMs / 4);
  return {
    controllerHeartBeatTimeoutMills: String(timeoutMs),
    ...(intervalMs < HEARTBEAT.intervalMs && { brokerHeartbeatInterval: String(intervalMs) }),
  };
}

/** Sets no group address in the mode `PodIP`, because clients may be unable to resolve names. */
function groupAddressOf({ metadata, spec }: BrokerSet, group: string): Record<string, string> {
  if (spec.advertise.mode === 'PodIP') return {};
  return {
    groupAddress: `${masterServiceName(group)}.${metadata.namespace}.svc:${GROUP_PORT}`,
    groupListenPort: String(GROUP_PORT),
    ...(spec.advertise.target === 'Master' && { groupReconnectMillis: String(RECONNECT_MS) }),
  };
}

/**
 * - `Closed`: a new group that lacks the other groups' topics. Name servers have no route to it.
 * - `ReadOnly`: a group that is being removed. It serves consumers, but accepts no new messages.
 */
export type WriteAccess = 'Open' | 'ReadOnly' | 'Closed';

/** The value of `brokerPermission`; left out for `Open`, the default of brokers. */
export const PERMISSIONS: Readonly<Record<WriteAccess, string | undefined>> = {
  Open: undefined,
  ReadOnly: '4',
  Closed: '0',
};

export function writeAccessOf(properties: Readonly<Record<string, string>>): WriteAccess {
  const permission = properties['brokerPermission'];
  if (permission === undefined) return 'Open';
  return permission === PERMISSIONS.Closed ? 'Closed' : 'ReadOnly';
}
