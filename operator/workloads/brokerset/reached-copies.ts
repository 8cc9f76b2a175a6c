/**
 * Some options rely on the number of copies. While a group grows, they follow the copies that it has,
 * and not those that its spec asks for. Pure.
 */
import { type BrokerSetSpec, flushOf, type Properties } from '../../../manifest/mod.ts';
import { brokerCount, type ObservedGroup } from './observed.ts';
import { inSyncOf } from './replication.ts';

const MIN = 'minInSyncReplicas';
const TOTAL = 'totalReplicas';

export function asFarAsReached(wanted: Properties, group: ObservedGroup): Properties {
  return {
    ...wanted,
    ...(MIN in wanted && { [MIN]: String(reachedMin(Number(wanted[MIN]), group)) }),
    ...(TOTAL in wanted && { [TOTAL]: String(reachedTotal(group)) }),
  };
}

/** If `flush` is left out, a single broker keeps waiting for its disk until it has a replica. */
export function flushFor(group: ObservedGroup, spec: BrokerSetSpec): ReturnType<typeof flushOf> {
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
