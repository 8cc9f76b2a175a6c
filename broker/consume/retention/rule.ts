/**
 * The rule for what may leave the log (ADR 80). Pure. The store proposes only files that no hold needs.
 * Of those:
 *
 * - An expired file goes if every group has read it. An unread one goes only if the disk needs the room,
 *   one file at a time, or if an administrator asks.
 * - A file that has not expired goes only if nobody waits for it, or if a person has chosen that with
 *   `cleanFileForciblyEnable=true`.
 * - If a silent broker group leaves the readers of a topic unknown, its messages count as unread.
 * - Only a master gives up unread messages. Without that setting, a replica waits for its master.
 */
import type { RemovalCause } from '../../../protocol/bodies/mod.ts';
import type { Blocker, OldestFile, RemovalProposal } from '../../../store/mod.ts';
import type { Loss } from '../../tables/offsets/losses.ts';
import type { Backlog, LogRange } from './backlogs.ts';

export interface Situation {
  readonly proposal: RemovalProposal;
  readonly oldest: OldestFile;
  readonly fileStarts: readonly number[];
  /** `whenRead` is the default. `tenants` is like `false`, for a disk that tenants share. */
  readonly earlyRemoval: boolean | 'whenRead' | 'tenants';
  readonly backlogs: readonly Backlog[];
  /** The range that the backlogs were counted in; see `rangeAtRisk`. */
  readonly range: LogRange;
  /** Whether its group has been idle for a whole retention time, or was deleted to make room. */
  readonly isAbandoned: (backlog: Backlog) => boolean;
  readonly isLeading: boolean;
  /** Whether any sender may learn the names of all groups and topics. */
  readonly areNamesPublic: boolean;
}

/** The part of a proposal that may be carried out. */
export interface Verdict extends Pick<RemovalProposal, 'expiredEnd' | 'forcedEnd'> {
  /** What groups lose if the log in `range` is removed. Nothing after that range is unread. */
  readonly losses: readonly Loss[];
  readonly range: LogRange;
}

/** The part of the log that a verdict may remove unread. Removals before `start` are decided already. */
export function rangeAtRisk(
  proposal: RemovalProposal,
  oldest: OldestFile,
  start: number,
): LogRange {
  const { expiredEnd, forcedEnd, urge } = proposal;
  if (urge === undefined || Math.max(expiredEnd, forcedEnd) < oldest.end) return { start, end: 0 };
  return { start, end: urge === 'request' ? Math.max(expiredEnd, oldest.end) : oldest.end };
}

export function judge(situation: Situation): Verdict {
  const { backlogs, earlyRemoval, fileStarts, proposal, range } = situation;
  const unread = backlogs.filter(({ group }) => group !== undefined);
  const kept = backlogs.filter(({ group, silent }) => (group ?? silent) !== undefined);
  const unreadFrom = kept.reduce((first, { from }) => Math.min(first, from), Infinity);
  const readEnd = fileStarts.findLast((start) => start <= unreadFrom) ?? 0;
  const mayLose = situation.isLeading || earlyRemoval === true;
  const endMax = mayLose ? Math.max(readEnd, range.end) : readEnd;
  const isBlocked = proposal.isEarly && findWaiting(situation) !== undefined;
  const earlyCause = earlyRemoval === true ? 'diskFull' : 'idleGroup';
  const cause: RemovalCause = proposal.isEarly ? earlyCause : 'expired';
  return {
    expiredEnd: Math.min(proposal.expiredEnd, endMax),
    forcedEnd: isBlocked ? 0 : Math.min(proposal.forcedEnd, endMax),
    losses: unread
      .filter(({ count }) => count > 0)
      .map(({ count, group = '', topic }) => ({ group, topic, cause, count })),
    range,
  };
}

/** Who would keep the oldest file if the disk were full now. */
export function findBlocker(situation: Situation): Blocker | undefined {
  const [hold] = situation.oldest.holds;
  return findWaiting(situation) ?? (hold && blockerCalled(hold.name, hold.name));
}

/** Like `findBlocker`, but leaves out the holds. */
export function findWaiting(situation: Situation): Blocker | undefined {
  const { backlogs, earlyRemoval, isAbandoned, oldest } = situation;
  if (oldest.hasExpired || earlyRemoval === true) return undefined;
  if (earlyRemoval !== 'whenRead') {
    const setting = earlyRemoval === false ? 'cleanFileForciblyEnable=false' : 'diskSharesEnable';
    return blockerCalled('retention time', `the retention time, because of ${setting}`);
  }
  const waiting = backlogs.filter((one) => one.from < oldest.end && !isAbandoned(one));
  const first = waiting.find(({ group }) => group !== undefined) ?? waiting[0];
  if (first === undefined) return undefined;
  const blocker = blockerOf(first);
  const unnamed = `a ${blocker.holder} that "gantry admin doctor" names`;
  return situation.areNamesPublic ? blocker : { ...blocker, textForSenders: unnamed };
}

function blockerOf({ group, hasOwnRetention, silent, topic }: Backlog): Blocker {
  if (group !== undefined) {
    return { ...blockerCalled('group', `group ${group} on topic ${topic}`), group, topic };
  }
  const unclaimed =
    silent === undefined ? 'no group reads' : `may have readers that ${silent} does not tell`;
  const reason = hasOwnRetention === true ? 'has its own retention.hours' : unclaimed;
  return { ...blockerCalled('topic', `topic ${topic}, which ${reason}`), topic };
}

function blockerCalled(holder: string, text: string): Blocker {
  return { holder, text, textForSenders: text };
}
