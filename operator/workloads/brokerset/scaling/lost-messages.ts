/**
 * Decides which brokers must stay because they hold *lost messages*: messages that the other site
 * lacked when it was promoted (ADR 67). Each broker may hold different ones, even if the brokers are in
 * sync. Pure.
 *
 * Invariant: every step that removes a broker or a readable volume checks here first. The step waits
 * while the broker reports lost messages, even with an approval. If a broker might hold some and does
 * not answer, the step waits until a person approves.
 */
import type { BrokerSite, Found } from '../../../admin/mod.ts';
import { approvalCommand, isApproved } from '../../core/gates.ts';
import type { KeptData } from '../../core/volumes/last-copies.ts';
import { LOST_ADVICE } from '../../site/roles.ts';
import {
  brokerCount,
  type Observed,
  type ObservedBroker,
  type ObservedGroup,
} from '../observed.ts';
import { hasNeverRun } from './witnesses.ts';

export interface LostMessageHolder {
  readonly name: string;
  /** Undefined if the broker does not report the number. */
  readonly count: number | undefined;
}

type Sites = Pick<Observed, 'site'>;

export function lostAt(site: Found<BrokerSite>): number {
  return typeof site === 'object' ? (site.lostMessages ?? 0) : 0;
}

/**
 * The brokers that hold or may hold lost messages. If the set has no second site, the last status lists
 * the brokers that may hold them.
 */
export function holdersOfLostMessages(group: ObservedGroup, { site }: Sites): LostMessageHolder[] {
  const { brokers, was } = group;
  // Add the brokers that are unwanted and have no pod. `brokers` omits them, but they may have volumes.
  const counted = Array.from({ length: brokerCount(group) ?? 0 }, (_, at) => `${group.name}-${at}`);
  const names = new Set([...brokers.map(({ name }) => name), ...counted]);
  return [...names].flatMap((name): LostMessageHolder[] => {
    const broker = brokers.find((one) => one.name === name);
    const count = broker?.lostMessages;
    if (count !== undefined) return count > 0 ? [{ name, count }] : [];
    const mayKeep = site !== undefined || was?.mayKeepLostMessages?.includes(name) === true;
    return mayKeep && !waitsForVolume(broker) && !hasNeverRun(group) ? [{ name, count }] : [];
  });
}

/** By broker name, the lost messages that prevent the removal of a broker or its volume. */
export function keptBrokers(observed: Observed): ReadonlyMap<string, KeptData> {
  const { metadata } = observed.brokerSet;
  const kept = new Map<string, KeptData>();
  for (const group of observed.groups) {
    for (const { name, count } of holdersOfLostMessages(group, observed)) {
      const step = giveUpStep(name, group);
      if (count !== undefined) {
        kept.set(name, { isKnown: true, why: keepsText(name, count), advice: LOST_ADVICE });
      } else if (!isApproved(step, metadata)) {
        const why = `${name} does not answer, and may keep lost messages`;
        const advice = `To go on without them, run ${approvalCommand(step, metadata)}`;
        kept.set(name, { isKnown: false, why, advice });
      }
    }
  }
  return kept;
}

/** Describes the group's brokers, at either site, that are known to hold lost messages. */
export function findLost(group: ObservedGroup): string | undefined {
  const other = { name: 'the other site', count: group.peerLostMessages };
  const { name = '', count } =
    [...holdersOfLostMessages(group, {}), other].find((one) => one.count) ?? {};
  return count === undefined ? undefined : `${keepsText(name, count)}. ${LOST_ADVICE}`;
}

export function findSilentBroker(group: ObservedGroup, sites: Sites): string | undefined {
  return holdersOfLostMessages(group, sites).find(({ count }) => count === undefined)?.name;
}

function waitsForVolume(broker: ObservedBroker | undefined): boolean {
  const [claim] = broker?.claims ?? [];
  return claim?.phase === 'Pending' && claim.volume === undefined;
}

function keepsText(name: string, count: number): string {
  return `${name} keeps ${count} lost messages`;
}

/** The approval's name. It includes the epoch, because each election can cause new lost messages. */
function giveUpStep(broker: string, { replicas, set, was }: ObservedGroup): string {
  const epoch = replicas?.masterEpoch ?? was?.masterEpoch ?? 0;
  return `give-up-${broker}-${set?.uid.slice(0, 8) ?? 'stopped'}-epoch-${epoch}`;
}
