/** Only in Gantry: the counts of messages that a broker removed while a group still waited for them. */
import {
  type BodyOf,
  body,
  listOf,
  maybe,
  numberTableOf,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';

/** The causes of a removal, each with the words that follow "were removed". */
export const removalCauses = {
  expired: 'because their retention time ended',
  diskFull: 'because the disk was full and cleanFileForciblyEnable is true',
  idleGroup: 'because the disk was full and the group had been idle for a whole retention time',
  readerAway: 'while a reader that commits no offsets was away',
  deadLetters: 'as dead letters that nobody handled in time',
  givenUp: 'as transactions that their producer never decided',
  lostTail: 'after a promotion, because nobody resent them in time',
} as const;
export type RemovalCause = keyof typeof removalCauses;

/** All removals of one cause, for a group in a topic. For transactions, the group is the producer's. */
export const removedUnread = body({
  group: text,
  topic: text,
  /** A `RemovalCause`. It is text, so that a reader accepts the causes of later versions. */
  cause: text,
  count: whole,
  lastMs: whole,
  /** The part of `count` that a popping member of the group has been told. */
  told: maybe(whole),
});
export type RemovedUnread = BodyOf<typeof removedUnread>;

export const removedUnreadTable = body({ entries: listOf(removedUnread) });
export type RemovedUnreadTable = BodyOf<typeof removedUnreadTable>;

/** A broker's file about the groups that are behind. `key` is `topic@group`. */
export const laggingGroups = body({
  givenUp: tableOf(whole),
  groups: listOf(
    body({ key: text, progress: whole, sinceMs: whole, counted: numberTableOf(whole) }),
  ),
});

/** The key in a broker's runtime status for the newest entries, as a `removedUnreadTable`. */
export const REMOVED_UNREAD_KEY = 'removedUnread';
/** For this long, a removal is a problem of the cluster. The count itself lasts as long as its group. */
export const REMOVAL_SHOWN_MS = 24 * 3_600_000;

export type RemovedSum = Pick<RemovedUnread, 'count' | 'lastMs'>;

/** Undefined if nothing was removed. */
export function sumRemoved(entries: readonly RemovedSum[]): RemovedSum | undefined {
  if (entries.length === 0) return undefined;
  return {
    count: entries.reduce((sum, { count }) => sum + count, 0),
    lastMs: entries.reduce((last, { lastMs }) => Math.max(last, lastMs), 0),
  };
}

export function describeCause(cause: string): string {
  return Object.hasOwn(removalCauses, cause) ? removalCauses[cause as RemovalCause] : cause;
}
