/**
 * The disruption budget of a replicated group counts the pods that are labelled as in sync. This file
 * keeps the labels current, and explains why evictions are blocked. Pure.
 */
import { type BrokerSetSpec, isDledger, keptInSync } from '../../../manifest/mod.ts';
import type { Eviction } from '../core/risks.ts';
import { isNew } from '../core/unit.ts';
import { type Observed, type ObservedBroker, type ObservedGroup, specOf } from './observed.ts';

export interface MarkInSync {
  readonly kind: 'MarkInSync';
  readonly pod: string;
  readonly uid: string;
  readonly isInSync: boolean;
}

/** Plans changes of the in-sync labels. Plans none while the controllers do not answer. */
export function inSyncMarks({ groups }: Observed): MarkInSync[] {
  return groups
    .filter(({ replicas, foreign }) => replicas !== undefined && foreign === undefined)
    .flatMap(({ brokers }) => brokers)
    .flatMap((broker) => {
      const { pod } = broker;
      const isInSync = counts(broker);
      if (pod?.isDeleting !== false || isInSync === (pod.hasInSyncLabel === true)) return [];
      return [{ kind: 'MarkInSync', pod: pod.name, uid: pod.uid, isInSync } as const];
    });
}

/** Why the budget allows no eviction at all. `busy` lists the pods that are being replaced. */
export function findFullBlock(
  group: ObservedGroup,
  observed: Observed,
  busy: ReadonlySet<string>,
): Eviction | undefined {
  const { brokers, replicas } = group;
  const spec = specOf(group, observed.brokerSet.spec);
  if (brokers.some(({ name }) => busy.has(name))) {
    return { reason: 'Busy', message: 'its pods are being replaced' };
  }
  if (spec.replicas === 1 || spec.suspend || replicas !== undefined) return undefined;
  return { reason: 'TooFewLeft', message: whyUnknown(observed) };
}

function whyUnknown({ brokerSet, leader }: Observed): string {
  if (isDledger(brokerSet.spec)) return 'no master says which brokers are in sync';
  if (leader !== undefined) return 'the controllers do not know its brokers yet';
  // Senders wait for an evicted broker until the controllers remove it from the SyncStateSet.
  return 'no controller answers, so senders would wait for it. If the only controller was evicted, uncordon its node and evict the brokers first';
}

/** Why none of the group's in-sync brokers may be evicted. */
export function findEvictionBlock(
  group: ObservedGroup,
  observed: Observed,
  busy: ReadonlySet<string>,
): Eviction | undefined {
  const spec = specOf(group, observed.brokerSet.spec);
  const block = findFullBlock(group, observed, busy) ?? findShortage(group, spec);
  if (block === undefined) return undefined;
  const message = `no broker of ${group.name} may be evicted: ${block.message}`;
  return { reason: isNew(group) ? 'Busy' : block.reason, message };
}

/** The pods that are not both in sync and ready. Empty while the controllers do not answer. */
export function latePods({ brokers, replicas }: ObservedGroup): string[] {
  const late = replicas === undefined ? [] : brokers.filter((broker) => !counts(broker));
  return late.map(({ name }) => name);
}

function findShortage(group: ObservedGroup, spec: BrokerSetSpec): Eviction | undefined {
  const { brokers } = group;
  const late = latePods(group);
  const kept = keptInSync(spec);
  if (spec.replicas === 1 || spec.suspend || brokers.length - late.length > kept) return undefined;
  const message = `${kept} must stay in sync, and it waits for ${late.join(', ')}`;
  return { reason: 'TooFewLeft', message };
}

/** Whether a broker counts as in sync. Its pod must be ready, or the state may be the old pod's. */
function counts({ membership, pod }: ObservedBroker): boolean {
  return membership?.isInSync === true && pod?.isReady === true;
}
