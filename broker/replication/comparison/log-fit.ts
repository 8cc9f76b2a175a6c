/**
 * Decides what a replica must do with its log before it follows a master. All functions are pure;
 * `follower.ts` collects the facts and carries out the result.
 *
 * Invariant: if the master lacks a message that may have been acknowledged, a replica keeps the
 * message. The exception is an accepted loss. An administrator can accept a loss. A master that does
 * not wait for replicas always accepts it.
 */

import { generationOf } from '../../../protocol/bodies/mod.ts';
import type { brokerRequests, ResponseHeader } from '../../../protocol/mod.ts';
import type { TailRange } from '../../../store/mod.ts';
import { commonEnd, type LogHistory } from '../epochs.ts';
import type { Protocol } from '../protocols.ts';
import type { Saved } from '../state/state-file.ts';

export interface FitRules {
  /** If the protocol has epochs, a replica can be elected and must track missing tables and files. */
  readonly protocol: Protocol;
  /** Whether the epochs are Raft terms. Each term has one leader, and no loss is ever accepted. */
  readonly areTerms: boolean;
  /** Returns why the log from `offset` on must be kept; undefined if that part may be dropped. */
  findPromise(offset: number, own: OwnLog, master: MasterLog): string | undefined;
  /** The texts of two refusals. They tell the administrator what to do. */
  readonly lacksPromised: string;
  readonly nothingShared: string;
}

export interface OwnLog extends LogHistory {
  readonly rules: FitRules;
  readonly saved: Saved;
  readonly start: number;
  readonly exitOffset: number;
  readonly confirmOffset: number;
  /** The following functions may read the disk, so call them only when the result matters. */
  readonly hasMessagesFrom: (offset: number) => boolean;
  readonly hasDeletionFrom: (offset: number, alsoUnconfirmed?: boolean) => boolean;
  readonly isBoundary: (offset: number) => boolean;
  readonly hasJournal: () => boolean;
  /** Whether the replica's own retention would remove all its messages. */
  readonly hasExpired: () => boolean;
  /** What the replica has saved in `gantry-lost/`. */
  readonly lostTails: () => readonly TailRange[];
}

/** The master's answer to PREPARE_REPLICA; empty if the master keeps no journal. */
export type Prepared = ResponseHeader<typeof brokerRequests, 'PREPARE_REPLICA'>;

export interface MasterLog extends Prepared {
  /** The last epoch that may lack confirmed records, if the controllers have reported one. */
  readonly lossEpoch?: number | undefined;
  readonly history?: LogHistory | undefined;
  /** If records were compared: the end of the last record that both logs have. */
  readonly sharedEnd?: number | undefined;
  /** Whether the logs begin with different records. */
  readonly hasOtherStart?: boolean;
  /** Whether the group has two sites, whose logs may have differed for a long time. */
  readonly hasSites?: boolean;
  /** Whether the master has an unrelated log (`other-log.ts`). Set only if it is at the other site. */
  readonly isOtherLog?: boolean;
}

/**
 * What to do with the log. The records from `saveFrom` on exist only in this log. That offset may lie
 * before the log's first file, because tiered storage may still have such records.
 */
export type Fit =
  | { readonly kind: 'follow' }
  | { readonly kind: 'cut'; readonly at: number; readonly saveFrom?: number }
  | { readonly kind: 'copyAnew' | 'refuse'; readonly reason: string; readonly saveFrom?: number };

const LACKS_TAIL =
  'The master has lost messages in a power cut or a restore: make this slave the master';
const OLDER_MASTER =
  'The master lacks all messages that this broker took as master: make this one the master again, and the other its slave. To give these messages up, remove this store';
const BEGINS_LATER =
  "The master's log begins after the end of this slave's: give the slave an empty store. Keep the old one if the slave has been the master";
const NO_OVERLAP =
  'The elected broker lacks its first log files, and this log ends before the rest begins. To give the older messages up, remove this store';
const DELETED_ALONE =
  'This broker has deleted a topic while it ran without controllers: give it an empty store. Keep the old one, which alone has the messages of that time';
const OTHER_LOG =
  'The sites have different logs, because one was rebuilt or restored. Give the site whose messages you do not need empty stores and startAsStandby=true, and promote the other one if it waits';
const NOTHING_LEFT = 'it has removed all that the logs had in common';
const UNUSED: Fit = {
  kind: 'copyAnew',
  reason: 'it has no message to keep, and no record of the master',
};

const BEGUN_APART: Fit = {
  kind: 'copyAnew',
  reason: 'the other site has been promoted without any record of this log',
  saveFrom: 0,
};

export function fitLog(own: OwnLog, master: MasterLog): Fit {
  // An empty log can follow any master, even if this broker was the master before.
  if (own.end === 0) return { kind: 'follow' };
  if (hasBegunApart(own, master)) return BEGUN_APART;
  return master.isOtherLog === true ? replaceIfUnused(own, OTHER_LOG) : fitRelated(own, master);
}

function fitRelated(own: OwnLog, master: MasterLog): Fit {
  const shared = findSharedEnd(own, master);
  const gap = findGap(own, master);
  const refusal = (gap === undefined ? refuseCut : refuseCopy)(own, master, shared);
  if (refusal !== undefined) return { kind: 'refuse', reason: refusal };
  const ofSite = master.hasSites === true && shared !== own.end && rejoin(own, master, shared, gap);
  if (ofSite) return ofSite;
  const replaced = replaceAfterLoss(own, master, shared, gap);
  if (replaced !== undefined) return replaced;
  if (gap !== undefined) return { kind: 'copyAnew', reason: gap };
  if (shared === own.end) return { kind: 'follow' };
  return cutBack(own, shared ?? (master.history ? 0 : -1));
}

/**
 * Handles an accepted loss that no truncation can save, because one of the logs has since removed the
 * place where they fork. With tiered storage, that takes only hours.
 */
function replaceAfterLoss(own: OwnLog, master: MasterLog, shared?: number, gap?: string) {
  if (master.history === undefined || own.rules.areTerms) return undefined;
  // A master that began with an empty store has no epoch in common with this log.
  const fork = shared ?? master.history.epochs[0]?.start ?? own.end;
  const reason = gap ?? (fork > 0 && fork < own.start ? NOTHING_LEFT : undefined);
  if (reason === undefined || !hasConfirmedFrom(own, fork)) return undefined;
  return { kind: 'copyAnew', reason, saveFrom: fork } satisfies Fit;
}

function hasConfirmedFrom(own: OwnLog, offset: number): boolean {
  const isConfirmed = offset < Math.max(own.start, own.confirmOffset);
  return isConfirmed && own.start < own.end && own.hasMessagesFrom(offset);
}

/**
 * Whether a standby's elected broker still has a log tail that this replica has already truncated. The
 * brokers of a former primary truncate one after another, and an election may come in between. If this
 * replica copied the tail again, the tail might never disappear from the site.
 */
export function offersLostTail(own: OwnLog, { history, isCopying, isStandby }: MasterLog): boolean {
  if (isStandby !== true || isCopying === true || history === undefined) return false;
  const hasTail = ({ end, epochs }: LogHistory, tail: TailRange): boolean =>
    end > tail.from && generationOf(epochs.at(-1)?.epoch ?? -1) === generationOf(tail.epoch);
  return own.lostTails().some((tail) => hasTail(history, tail) && !hasTail(own, tail));
}

/**
 * Whether the other site began its log at offset 0 in a later generation. This whole log is then a lost
 * tail. Returns false if this log's first files are gone, because an administrator must then decide.
 */
function hasBegunApart(own: OwnLog, master: MasterLog): boolean {
  const ours = own.epochs.at(-1);
  const theirs = master.history?.epochs[0];
  if (master.hasSites !== true || own.start > 0 || ours === undefined) return false;
  const isLater = theirs?.start === 0 && generationOf(theirs.epoch) > generationOf(ours.epoch);
  return isLater && isGivenUp(0, own, master);
}

/** Decides what to do with a log that kept growing while the other site was promoted. */
function rejoin(own: OwnLog, master: MasterLog, shared?: number, gap?: string): Fit | undefined {
  const saveFrom = Math.max(shared ?? 0, master.cutOffset ?? 0);
  if (shared === undefined) {
    const wasPrimary = gap !== undefined && hasOtherGeneration(own, master);
    return wasPrimary ? { kind: 'copyAnew', reason: gap, saveFrom } : undefined;
  }
  // A site that restarted with empty stores must not destroy the other site's messages.
  if (Math.max(saveFrom, own.start) === 0 && own.confirmOffset > 0 && own.hasMessagesFrom(0)) {
    return { kind: 'refuse', reason: own.rules.nothingShared };
  }
  const reason = gap ?? findLastingChange(own, master, shared);
  if (reason !== undefined) return { kind: 'copyAnew', reason, saveFrom };
  return own.isBoundary(shared) ? { kind: 'cut', at: shared, saveFrom } : undefined;
}

export function hasOtherGeneration(own: OwnLog, { history }: MasterLog): boolean {
  const [ours, theirs] = [own, history].map((it) => generationOf(it?.epochs.at(-1)?.epoch ?? 0));
  return ours !== theirs;
}

/** Returns why a truncation at `offset` cannot restore the earlier state; undefined if it can. */
function findLastingChange(own: OwnLog, master: MasterLog, offset: number): string | undefined {
  if (offset < own.start) return NOTHING_LEFT;
  // Unconfirmed deletions may count too: a crash can make an applied record unconfirmed again.
  const hasDeleted = own.hasDeletionFrom(offset, isGivenUp(offset, own, master));
  return hasDeleted ? 'it has deleted a topic since the logs differ' : undefined;
}

/**
 * Truncates the log if possible. Otherwise replaces the log, but only if it has no messages. Truncation
 * saves the removed records in a file, but replacement does not.
 */
function cutBack(own: OwnLog, at: number): Fit {
  if (at >= own.start && own.isBoundary(at)) return { kind: 'cut', at };
  // With Raft terms, `refuseCut` has already shown that none of the messages was confirmed.
  return own.rules.areTerms && at < own.start
    ? UNUSED
    : replaceIfUnused(own, own.rules.nothingShared);
}

function replaceIfUnused(own: OwnLog, reason: string): Fit {
  return own.hasMessagesFrom(0) ? { kind: 'refuse', reason } : UNUSED;
}

/** Returns the reason why following the master cannot make this log complete, if any. */
export function findGap(own: OwnLog, { isFeeding, minOffset }: MasterLog): string | undefined {
  if (minOffset === undefined || own.end === 0) return undefined;
  if (own.end < minOffset) return 'the master has deleted what it lacks';
  const mayLackStart =
    (own.rules.protocol.hasEpochs && own.saved.lack === 'tables') || own.start === own.end;
  const canCopyMore = own.start > minOffset && isFeeding !== true;
  return mayLackStart && canCopyMore ? 'its first files are missing' : undefined;
}

/** The offset up to which the logs are equal; undefined if nothing shows that they are related. */
export function findSharedEnd(own: OwnLog, master: MasterLog): number | undefined {
  if (master.history === undefined || master.sharedEnd !== undefined) return master.sharedEnd;
  const ours = { epochs: own.epochs, end: Math.min(own.end, own.exitOffset) };
  const end = commonEnd(ours, master.history, own.rules.areTerms);
  // Equal epochs can be misleading: controllers that lost their data may reuse the first epoch.
  return master.hasOtherStart === true && end !== 0 ? undefined : end;
}

/**
 * Returns why the log must not be replaced. It may be replaced only if it is an old log of the same
 * group, or has nothing worth keeping.
 */
function refuseCopy(own: OwnLog, master: MasterLog, shared?: number): string | undefined {
  if (own.start === own.end) return undefined;
  if (master.isFeeding === true) return NO_OVERLAP;
  if (master.history === undefined) return isExpiredCopy(own) ? undefined : BEGINS_LATER;
  if (shared !== undefined) return own.rules.findPromise(shared, own, master);
  // If the master began with an empty store, our log may be older than all of the master's epochs.
  const isOlder = (own.epochs.at(-1)?.epoch ?? -1) < (master.history.epochs[0]?.epoch ?? -1);
  if (isOlder) return undefined;
  return own.hasMessagesFrom(0) ? own.rules.lacksPromised : own.rules.findPromise(0, own, master);
}

/**
 * Whether this is a replica's log that has expired. A log without epochs cannot prove that it is from
 * this group, so it is replaced only in this case.
 */
function isExpiredCopy(own: OwnLog): boolean {
  return (own.saved.origin !== undefined || own.hasJournal()) && own.hasExpired();
}

function refuseCut(own: OwnLog, master: MasterLog, shared?: number): string | undefined {
  if (shared === own.end) return undefined;
  if (master.mayLackTail === true) return LACKS_TAIL;
  // The master may have lost its log. Ignore our confirm offset: it may be too low after a crash.
  if (shared === undefined && own.hasMessagesFrom(0)) return own.rules.nothingShared;
  return own.rules.findPromise(shared ?? 0, own, master);
}

/** With controllers, confirmed records must be kept, unless the controllers accepted their loss. */
export function findConfirmed(offset: number, own: OwnLog, master: MasterLog): string | undefined {
  const advice = master.isOtherLog === undefined ? own.rules.lacksPromised : OTHER_LOG;
  if (offset < own.confirmOffset && !isGivenUp(offset, own, master)) return advice;
  const exit = own.saved.exit?.offset ?? -1;
  // Truncation does not restore the queues of a deleted topic. Only a new copy of the log does.
  const isCut = findGap(own, master) === undefined;
  return isCut && offset <= exit && own.hasDeletionFrom(exit) ? DELETED_ALONE : undefined;
}

function isGivenUp(offset: number, own: OwnLog, master: MasterLog): boolean {
  const { history, lossEpoch = Number.POSITIVE_INFINITY } = master;
  const isOutside = offset >= (own.saved.exit?.offset ?? Number.POSITIVE_INFINITY);
  const mayGo = isOutside || (own.epochs.at(-1)?.epoch ?? -1) < lossEpoch;
  if (history !== undefined) return mayGo;
  // Messages that a broker stored before it joined the group count as confirmed.
  return (mayGo && lossEpoch !== 0) || !own.hasMessagesFrom(offset);
}

/**
 * Returns why the log must not be truncated at `cut`. Configured masters confirm records without
 * waiting for replicas, so only the saved state shows which messages were acknowledged.
 */
export function findAcknowledged(cut: number, own: OwnLog, master: MasterLog): string | undefined {
  const { acknowledgedEnd = 0, origin, promotedAt } = own.saved;
  if (!own.hasMessagesFrom(cut)) return undefined;
  if (cut < acknowledgedEnd) return own.rules.lacksPromised;
  if (cut > (promotedAt ?? cut)) return undefined;
  if (promotedAt !== undefined && own.hasMessagesFrom(promotedAt)) return OLDER_MASTER;
  // A RocketMQ master does not say whether it waits for slaves, so check the new master's setting too.
  const wasAwaited = origin === 'sync' || (origin !== undefined && master.isSync === true);
  return wasAwaited ? own.rules.lacksPromised : undefined;
}
