/** What a broker reports about removing old messages: what keeps them, and what was removed unread. */
import {
  REMOVED_UNREAD_KEY,
  type RemovedUnread,
  removedUnreadTable,
} from '../../protocol/bodies/mod.ts';

/** The used share of a disk above which a broker refuses sends, if it does not report its own. */
export const USUAL_REFUSE_RATIO = 0.9;
/** How far below the refusal of sends a disk counts as filling, and as almost full. */
export const DISK_MARGINS = { filling: 0.1, almostFull: 0.02 } as const;

export interface RetentionFacts {
  /** The used share of the store's fullest disk. RocketMQ reports only the disk of the log. */
  readonly usedRatio?: number;
  /** The used share of that disk above which sends are refused. */
  readonly refuseRatio: number;
  /** The size of that disk. */
  readonly totalBytes?: number;
  /** When sends will be refused (infinite: never), and how fast room is lost. Absent if unknown. */
  readonly forecast?: { readonly fullInMs: number; readonly bytesPerSecond: number };
  /** Who keeps the oldest file of the log, in words. It may name a group and a topic. */
  readonly blocker?: string;
  /** The latest removals of unread messages, newest first. */
  readonly removals: readonly RemovedUnread[];
}

export function retentionFactsOf(info: ReadonlyMap<string, string> | undefined): RetentionFacts {
  const blocker = info?.get('retentionBlockedBy');
  const removed = info?.get(REMOVED_UNREAD_KEY);
  const used = info?.get('diskFillRatio');
  return {
    ...(info && roomOf(info)),
    ...(used && { usedRatio: Number(used) }),
    refuseRatio: Number(info?.get('diskRefuseRatio') ?? USUAL_REFUSE_RATIO),
    ...(blocker && { blocker }),
    removals: removed === undefined ? [] : removedUnreadTable.decode(Buffer.from(removed)).entries,
  };
}

function roomOf(
  info: ReadonlyMap<string, string>,
): Pick<RetentionFacts, 'forecast' | 'totalBytes'> {
  const total = info.get('diskTotalBytes');
  const fullIn = info.get('diskFullInSeconds');
  const bytesPerSecond = Number(info.get('diskFillBytesPerSecond') ?? 0);
  return {
    ...(total && { totalBytes: Number(total) }),
    ...(fullIn && { forecast: { fullInMs: Number(fullIn) * 1000, bytesPerSecond } }),
  };
}

/** Whether the disk is within `margin` of the refusal of sends. Brokers report whole percents. */
export function isNearRefusal(usedRatio: number, refuseRatio: number, margin: number): boolean {
  return usedRatio > Number((refuseRatio - margin).toFixed(4));
}
