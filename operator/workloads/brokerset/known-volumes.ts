/**
 * Detects that a group has restarted with an empty volume. Its messages are then gone, although clients
 * see a healthy group. The status reports the loss until a person has acknowledged it. Pure.
 *
 * Invariant: a missing answer neither causes nor ends a report. Whenever the group is seen with its
 * messages, the status lists all its claims, whoever answers. A loss is reported only if a broker says
 * that it serves from a later claim, and has no message that is older than this claim.
 */
import { annotations, type Condition } from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import type { ClaimFacts } from '../core/claim-facts.ts';
import { listedNames } from '../core/gates.ts';
import type { VolumeProblem } from '../core/volumes/plan.ts';
import type { ObservedBroker, ObservedGroup } from './observed.ts';

export interface KnownVolumes {
  /** UIDs of the claims that the group had when it was last seen with its messages, for the status. */
  readonly uids: readonly string[];
  readonly loss?: VolumeProblem;
}

export function knownVolumes(
  { name, brokers, was }: Pick<ObservedGroup, 'name' | 'brokers' | 'was'>,
  written: Readonly<Record<string, string>>,
  before: readonly Condition[] = [],
): KnownVolumes {
  const known = was?.volumes ?? [];
  const claims = brokers.flatMap((broker) => broker.claims);
  const whole = { uids: claims.map(({ uid }) => uid) };
  const holders = brokers.filter(holdsAll);
  if (known.length === 0) return holders.some(hasMessages) ? whole : { uids: [] };
  const isKnown = ({ uid }: ClaimFacts): boolean => known.includes(uid);
  const seen = listedNames(written[annotations.lossSeen.name]);
  const isSeen = claims.some((claim) => seen.has(claim.uid) && !isKnown(claim));
  const isReported = before.some(({ message }) => message.includes(openingOf(name)));
  // One known claim is enough, because the other brokers have copied the messages from it. After a
  // loss, only the master's counts: a replica drops what its master lacks.
  const sources = holders.filter(({ membership }) => !isReported || membership?.isLeader === true);
  if (isSeen || sources.some((one) => one.claims.some(isKnown) || isRestored(one))) return whole;
  // A silent broker may be the one that has the older messages.
  const isCertain = holders.length > 0 && holders.every(({ facts }) => facts !== undefined);
  const [claim] = claims.filter((one) => !isKnown(one));
  if (claim === undefined || !(isReported || isCertain)) return { uids: known };
  return { uids: known, loss: lossOf(name, claim, claims.filter(isKnown)) };
}

function holdsAll({ membership }: ObservedBroker): boolean {
  return membership?.isLeader === true || membership?.isInSync === true;
}

function hasMessages({ facts }: ObservedBroker): boolean {
  return facts !== undefined && facts.offsetMax > facts.offsetMin;
}

/** Whether the broker's store has messages that are older than its claim, as after a restore. */
function isRestored({ claims: [claim], facts }: ObservedBroker): boolean {
  return claim !== undefined && facts !== undefined && facts.oldestMessageMs < claim.createdAtMs;
}

function openingOf(group: string): string {
  return `group ${group} began with an empty volume`;
}

function lossOf(group: string, claim: ClaimFacts, former: readonly ClaimFacts[]): VolumeProblem {
  const names = former.map(({ name }) => name).join(', ');
  const fate =
    names === ''
      ? 'all messages that it had are lost, unless you restore a backup from before that time'
      : `it does not serve its former messages, which may still be on ${names}`;
  const message = `${openingOf(group)} at ${timeText(claim.createdAtMs)}: ${fate}. When you have seen this, annotate the BrokerSet with ${annotations.lossSeen.name}=${claim.uid}`;
  return { reason: 'Emptied', message };
}
