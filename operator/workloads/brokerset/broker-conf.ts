/** Computes the `broker.conf` of each broker group. Pure. */
import {
  type BrokerSetSpec,
  brokerProperties,
  flushOf,
  type KeyTable,
  type Properties,
  usersInEnvironment,
} from '../../../manifest/mod.ts';
import { checkProperties } from '../core/settings/live-settings.ts';
import {
  brokerCount,
  hasObjects,
  type Observed,
  type ObservedGroup,
  specOf,
  waitsForLeader,
} from './observed.ts';
import { inSyncOf } from './replication.ts';
import type { ScalingPlan } from './scaling/plan.ts';
import { siteProperties } from './site.ts';
import { tierOptionsOf } from './tiering/options.ts';

export interface Files {
  /** The options of each group, by group name. */
  readonly properties: ReadonlyMap<string, Properties>;
  /** Keys that brokers would refuse, with the reason. */
  readonly refused: ReadonlyMap<string, string>;
  readonly whyUnstartable: string | undefined;
}

/**
 * Computes each group's `broker.conf`. Skips a group whose objects have another owner. Also skips a new
 * group until the addresses of the name servers and controllers are known.
 */
export function filesOf(observed: Observed, scaling: ScalingPlan, keys: KeyTable): Files {
  const { brokerSet } = observed;
  const { access, disruptive } = scaling;
  const properties = new Map<string, Properties>();
  const refused = new Map<string, string>();
  const users = usersInEnvironment(brokerSet.spec);
  const judge = { ...keys, refusals: (file: Properties) => keys.refusals({ ...users, ...file }) };
  let whyUnstartable: string | undefined;
  for (const group of observed.groups) {
    const { name, file } = group;
    const isRemoved = disruptive?.kind === 'RemoveGroup' && disruptive.group === name;
    const servers = serversOf(group, observed);
    if (!isRendered(group) || servers === undefined || isRemoved) continue;
    const facts = { group: name, access: access.get(name), zones: zonesOf(group), ...servers };
    const spec = { ...specOf(group, brokerSet.spec), flush: flushFor(group, brokerSet.spec) };
    const wanted = {
      ...brokerProperties({ ...brokerSet, spec }, facts),
      ...group.bucket?.properties,
      ...tierOptionsOf(group, observed, scaling),
      ...siteProperties(group, observed, scaling),
    };
    const judged = checkProperties(asFarAsReached(wanted, group), file, judge);
    whyUnstartable ??= judged.whyUnstartable;
    properties.set(name, judged.properties);
    for (const [key, why] of judged.refused) refused.set(key, why);
  }
  return { properties, refused, whyUnstartable };
}

/** Takes server addresses from the spec, or from `broker.conf` if a referenced object is missing. */
function serversOf(group: ObservedGroup, observed: Observed) {
  const { file } = group;
  const nameServers = observed.nameServers ?? file?.['namesrvAddr']?.split(';');
  const controllers = observed.controllers ?? file?.['controllerAddr']?.split(';');
  if (nameServers === undefined || controllers === undefined) return undefined;
  return {
    nameServers,
    controllers: waitsForLeader(group, observed) ? [] : controllers,
    heartbeatMs: observed.controllers === undefined ? heartbeatIn(file) : observed.heartbeatMs,
  };
}

/** The zone by broker id. If a broker is missing here, consumers in its zone read from the master. */
function zonesOf({ brokers }: ObservedGroup): [id: number, zone: string][] {
  return brokers.flatMap(({ replica, zone }) => (replica && zone ? [[replica.id, zone]] : []));
}

function heartbeatIn(file: Properties | undefined): number | undefined {
  const timeout = file?.['controllerHeartBeatTimeoutMills'];
  return timeout === undefined ? undefined : Number(timeout);
}

function isRendered(group: ObservedGroup): boolean {
  return group.foreign === undefined && (group.isWanted || hasObjects(group));
}

// Some options rely on the number of copies. While a group grows, they follow the copies that it has,
// and not those that its spec asks for.

const MIN = 'minInSyncReplicas';
const TOTAL = 'totalReplicas';

function asFarAsReached(wanted: Properties, group: ObservedGroup): Properties {
  return {
    ...wanted,
    ...(MIN in wanted && { [MIN]: String(reachedMin(Number(wanted[MIN]), group)) }),
    ...(TOTAL in wanted && { [TOTAL]: String(reachedTotal(group)) }),
  };
}

/** If `flush` is left out, a single broker keeps waiting for its disk until it has a replica. */
function flushFor(group: ObservedGroup, spec: BrokerSetSpec): ReturnType<typeof flushOf> {
  const { file } = group;
  const hasHadReplica = Number(file?.[TOTAL] ?? 1) > 1 || (inSyncOf(group) ?? 0) > 1;
  const staysSync = file?.['flushDiskType'] === 'SYNC_FLUSH' && !hasHadReplica;
  return spec.flush ?? (staysSync ? 'Sync' : flushOf(spec));
}

/**
 * Raises `minInSyncReplicas` only after enough replicas are in sync, because the master would refuse
 * messages until then. A new group gets the wanted value at once, because it has no senders.
 */
function reachedMin(min: number, group: ObservedGroup): number {
  const { file } = group;
  const before = Number(file?.[MIN] ?? 1);
  return file === undefined || min <= before || (inSyncOf(group) ?? 0) >= min ? min : before;
}

/**
 * Controllers that have lost their data wait for `totalReplicas` brokers. It counts only brokers that
 * have been in sync, so that a new or restored group waits for none that has no messages. It falls when
 * a broker has been removed.
 */
function reachedTotal(group: ObservedGroup): number {
  const before = Number(group.file?.[TOTAL] ?? 1);
  // A broker of a former version refuses a change of the option while it runs.
  if (group.brokers.some(({ facts }) => facts?.former !== undefined)) return before;
  const answering = group.brokers.filter(({ facts }) => facts !== undefined);
  const inSync = Math.min(answering.length, inSyncOf(group) ?? 0);
  return Math.min(Math.max(before, inSync), brokerCount(group) ?? before);
}
