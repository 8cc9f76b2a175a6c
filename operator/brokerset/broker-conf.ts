/** Computes the `broker.conf` of each broker group. Pure. */

import { brokerProperties, type KeyTable, type Properties } from '../../manifest/mod.ts';
import { checkProperties } from '../workload/settings/refused-settings.ts';
import {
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
  /** By group. */
  readonly properties: ReadonlyMap<string, Properties>;
  /** Keys that brokers would refuse, with the reason. */
  readonly refused: ReadonlyMap<string, string>;
}

/**
 * The file of every group that can have one. A group whose objects have another owner gets none,
 * and a new group gets none until the name servers and controllers are known.
 */
export function filesOf(observed: Observed, scaling: ScalingPlan, keys: KeyTable): Files {
  const { brokerSet } = observed;
  const { access, disruptive } = scaling;
  const properties = new Map<string, Properties>();
  const refused = new Map<string, string>();
  for (const group of observed.groups) {
    const { name, file } = group;
    const isRemoved = disruptive?.kind === 'RemoveGroup' && disruptive.group === name;
    const servers = serversOf(group, observed);
    if (!isRendered(group) || servers === undefined || isRemoved) continue;
    const facts = { group: name, access: access.get(name), zones: zonesOf(group), ...servers };
    const wanted = {
      ...brokerProperties({ ...brokerSet, spec: specOf(group, brokerSet.spec) }, facts),
      ...group.bucket?.properties,
      ...tierOptionsOf(group, observed, scaling),
      ...siteProperties(group, observed, scaling),
    };
    const judged = checkProperties(withReachedMin(wanted, group), file, keys);
    properties.set(name, judged.properties);
    for (const [key, why] of judged.refused) refused.set(key, why);
  }
  return { properties, refused };
}

/** The servers from the spec, or from the current file while a referenced object does not exist. */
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

/** Leaves out brokers with an unknown id or zone; consumers in their zones read from the master. */
function zonesOf({ brokers }: ObservedGroup): [id: number, zone: string][] {
  return brokers.flatMap(({ replica, zone }) => (replica && zone ? [[replica.id, zone]] : []));
}

function heartbeatIn(file: Properties | undefined): number | undefined {
  const timeout = file?.['controllerHeartBeatTimeoutMills'];
  return timeout === undefined ? undefined : Number(timeout);
}

const MIN = 'minInSyncReplicas';

/**
 * A master refuses messages while fewer replicas are in sync than its minimum, so the minimum is
 * raised only after the group has reached it. A new group has no senders to interrupt.
 */
function withReachedMin(wanted: Properties, group: ObservedGroup): Properties {
  const { file } = group;
  const min = Number(wanted[MIN] ?? 1);
  const before = Number(file?.[MIN] ?? 1);
  if (file === undefined || min <= before || (inSyncOf(group) ?? 0) >= min) return wanted;
  return { ...wanted, [MIN]: String(before) };
}

/** False for groups with another owner, and for groups that are neither wanted nor exist. */
function isRendered(group: ObservedGroup): boolean {
  return group.foreign === undefined && (group.isWanted || hasObjects(group));
}
