/**
 * Handles a group in which no running broker is known to have every acknowledged message. The
 * controllers then elect nobody, or keep the master from accepting messages. The status shows what
 * could be lost, and only a person may accept the loss. A standby with empty disks needs no approval,
 * because it loses nothing while its primary has the log. Pure.
 */
import { type ElectionPreview, generationOf } from '../../admin/mod.ts';
import { type Stall, timeText } from '../../kube/mod.ts';
import { approvalCommand, isApproved } from '../core/gates.ts';
import { isNew, isServing } from '../core/unit.ts';
import type { Observed, ObservedGroup } from './observed.ts';
import { isHeldByControllers } from './replication.ts';

export interface ForceElection {
  readonly kind: 'ForceElection';
  readonly group: string;
  readonly brokerId: number;
  readonly masterEpoch: number;
  readonly message: string;
}

export interface ElectionPlan {
  readonly action: ForceElection | undefined;
  readonly stall: Stall | undefined;
}

/** How long to wait for an election if all brokers run. Controllers may need ten seconds for it. */
const ALL_RUNNING_MS = 15_000;
/** How long to wait if some brokers are down. A restarting pod or node should be back by then. */
const SOME_DOWN_MS = 60_000;

/** Since when the group has no serving master. Keeps the last value while nobody knows better. */
export function noMasterSince(group: ObservedGroup, observed: Observed): string | undefined {
  const { replicas, was } = group;
  if (observed.brokerSet.spec.suspend || isNew(group)) return undefined;
  const isServed = isServing(group) && !isHeldByControllers(group);
  if (replicas === undefined) return isServed ? undefined : was?.noMasterSince;
  if (replicas.masterId !== undefined && !isHeldByControllers(group)) return undefined;
  return was?.noMasterSince ?? timeText(observed.nowMs);
}

export function planElections(observed: Observed): ElectionPlan {
  const { metadata, spec } = observed.brokerSet;
  const isAllowed = spec.uncleanElection === 'Manual';
  const waiting = observed.groups.flatMap((group) => {
    const { name, preview } = group;
    const since = noMasterSince(group, observed);
    if (preview === undefined || since === undefined) return [];
    const isSettled = downOf(group).length === 0 && !isHeldByControllers(group);
    const waitMs = isSettled ? ALL_RUNNING_MS : SOME_DOWN_MS;
    if (observed.nowMs - Date.parse(since) < waitMs) return [];
    const step = `elect-${name}-epoch-${preview.masterEpoch}-broker-${preview.brokerId}`;
    return [{ group, preview, since, step }];
  });
  const harmless = waiting.filter(({ group, preview }) => canCopyAgain(group, preview, observed));
  const risky = waiting.filter((one) => !harmless.includes(one));
  const approved = risky.find(({ step }) => isAllowed && isApproved(step, metadata));
  const messages = risky.map(({ group, preview, since, step }) => {
    const allow = isAllowed ? '' : 'set uncleanElection to Manual and ';
    const accept = `To accept that, ${allow}run ${approvalCommand(step, metadata)}`;
    const situation = isHeldByControllers(group)
      ? `${group.name} has refused messages since ${since}. ${wayOutOfHold(group)}`
      : `${group.name} has had no master since ${since}. ${wayOut(group, preview)}`;
    return `${situation}. Otherwise ${stakes(group, preview)}. ${accept}`;
  });
  const next = approved ?? harmless[0];
  const message = approved && `as approved, ${stakes(approved.group, approved.preview)}`;
  return {
    action: next && forceElection(next.group, next.preview, message),
    stall: risky[0] && { reason: 'UncleanElectionNeeded', message: messages.join('\n') },
  };
}

/**
 * Whether an election at a standby loses nothing: all its brokers run with empty stores, and the
 * primary has at least their former data. The controllers' generation must also be above the primary's,
 * so that the elected broker cannot accept messages even if the link fails now (ADR 65).
 */
function canCopyAgain(group: ObservedGroup, preview: ElectionPreview, observed: Observed): boolean {
  const { own: primary } = group.peerSite ?? {};
  const isStandby =
    observed.site?.isFollowing === true &&
    !observed.groups.some(({ site }) => site?.own.isPrimary === true);
  if (!isStandby || primary?.isServing !== true || downOf(group).length > 0) return false;
  return (
    group.brokers.every(({ facts }) => facts?.offsetMax === 0) &&
    generationOf(preview.masterEpoch) > generationOf(primary.epoch) &&
    primary.logEnd >= preview.lostBytes
  );
}

function forceElection(
  { name }: ObservedGroup,
  { brokerId, masterEpoch }: ElectionPreview,
  message = `all brokers of ${name} have empty stores, and copy the log of the primary again`,
): ForceElection {
  return { kind: 'ForceElection', group: name, brokerId, masterEpoch, message };
}

function downOf({ brokers }: ObservedGroup): string[] {
  return brokers.filter(({ replica }) => replica?.isAlive !== true).map(({ name }) => name);
}

function wayOut(group: ObservedGroup, { hasCompleteBroker }: ElectionPreview): string {
  const down = downOf(group).join(', ');
  if (down === '') {
    return 'The volumes with all acknowledged messages are not in use. If replicas was lowered, raise it again; or attach one of them, or restore a backup';
  }
  const back = `No running broker surely has all acknowledged messages: bring back ${down}`;
  return hasCompleteBroker ? `${back}, with a new volume if the old one is gone` : back;
}

function wayOutOfHold(group: ObservedGroup): string {
  const down = downOf(group).join(', ');
  const remedy = down === '' ? 'if replicas was lowered, raise it again' : `bring back ${down}`;
  return `The controllers do not count the running brokers as in sync. If their log says that they wait for a missing broker, ${remedy}`;
}

function stakes({ brokers }: ObservedGroup, preview: ElectionPreview): string {
  const { brokerId, lostBytes, unknown } = preview;
  const nameOf = (id: number): string =>
    brokers.find(({ replica }) => replica?.id === id)?.name ?? `the former broker ${id}`;
  const holders = unknown.map(nameOf).join(' or ');
  const more = holders === '' ? '' : `, and whatever else only ${holders} had`;
  return `${nameOf(brokerId)} becomes the master, and ${lostBytes} confirmed bytes of the log are lost${more}`;
}
