/** Only in Gantry: the records of the metadata journal. They are in the log, so this is a disk format. */
import {
  type BodyOf,
  body,
  bool,
  listOf,
  maybe,
  numberTableOf,
  type Shape,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';
import { knownGroup, storedUser } from './access.ts';
import { canaryOffsets } from './canary.ts';
import { requestModeSetting } from './clients.ts';
import { subscriptionGroupConfig } from './groups.ts';
import { lossEntry, positionEntry } from './offsets.ts';
import { tenantEntry } from './tenants.ts';
import { topicConfigAndQueueMapping } from './topics.ts';

const groupSettings = body({
  config: maybe(subscriptionGroupConfig),
  /** Bits of what is forbidden, by topic. */
  forbidden: maybe(tableOf(whole)),
});
export type GroupSettings = BodyOf<typeof groupSettings>;

/** The offsets of a group in a topic, by queue id. */
const groupOffsets = body({
  committed: numberTableOf(whole),
  /** Set by an operator, and not yet told to the group. */
  resets: maybe(numberTableOf(whole)),
  versions: maybe(canaryOffsets),
});
export type GroupOffsets = BodyOf<typeof groupOffsets>;

/** The file with the clients that have locked queues, by group and `topic@broker@queue`. */
export const lockOwners = body({ groups: tableOf(tableOf(body({ owner: text }))) });
export type LockOwners = BodyOf<typeof lockOwners>;

const removalsEntry = body({
  /** The log before this offset may be removed, once the record at the log offset `at` is confirmed. */
  logStart: whole,
  at: whole,
  /** The master's time. `gaps` are the earlier periods that do not count as age. */
  nowMs: whole,
  gaps: listOf(body({ fromMs: whole, toMs: whole })),
});
export type RemovalsEntry = BodyOf<typeof removalsEntry>;

/** A file of the log in a bucket. `broker/tier/` has the format of its objects. */
const tieredFile = body({
  start: whole,
  end: whole,
  /** Precedes the number in the name of each pack. */
  folder: text,
  keyId: text,
  packPages: whole,
  recordBytes: whole,
  indexAt: whole,
  indexSlots: whole,
  tableAt: whole,
  tablePages: whole,
  /** The earliest and the latest store time of its messages. */
  firstMs: whole,
  lastMs: whole,
  uploadedMs: whole,
  /** No reader needs these packs. They stay in the bucket while a backup is older. */
  unused: listOf(body({ first: whole, end: whole, sinceMs: whole })),
  /** All its objects have been removed. */
  isEmpty: maybe(bool),
  /** The bucket lacks a part of the file. Brokers keep their copy until it is uploaded again. */
  isIncomplete: maybe(bool),
});
export type TieredFile = BodyOf<typeof tieredFile>;

export const tierCatalogTable = body({ files: listOf(tieredFile) });
export type TierCatalogTable = BodyOf<typeof tierCatalogTable>;

/** The new values of some keys of a table. An entry without a value removes its key. */
function entriesOf<T>(value: Shape<T>) {
  return maybe(listOf(body({ key: text, value: maybe(value) })));
}

/** The members are applied in this order. A reader ignores tables that it does not know. */
export const journalRecord = body({
  /** The records from here to the one with `endsSnapshot` name every key that exists. */
  beginsSnapshot: maybe(bool),
  /** Begins a repair snapshot, which has no queues and ends at `endsSpare`. Its messages have the flag 1. */
  beginsSpare: maybe(bool),
  /** These topics were deleted with their messages and offsets. */
  deletedTopics: maybe(listOf(text)),
  /** The offset of the next message, by delay level. */
  delays: entriesOf(whole),
  /** The checkpoint of timed messages, in hexadecimal. */
  timers: entriesOf(text),
  topics: entriesOf(topicConfigAndQueueMapping),
  groups: entriesOf(groupSettings),
  /** By `topic@group`. */
  modes: entriesOf(requestModeSetting),
  /** By `topic@group`. */
  offsets: entriesOf(groupOffsets),
  losses: entriesOf(lossEntry),
  /** By `topic@queue@group@client`. */
  positions: entriesOf(positionEntry),
  /** The client that has locked a queue. */
  locks: entriesOf(text),
  tenants: entriesOf(tenantEntry),
  /** The version of the deletion. */
  deletedUsers: entriesOf(whole),
  users: entriesOf(storedUser),
  brokerGroups: entriesOf(knownGroup),
  /** By the start of the file. */
  tier: entriesOf(tieredFile),
  removals: entriesOf(removalsEntry),
  /** Only in snapshots: the next offset of each queue that has had messages, by topic. */
  queueEnds: maybe(tableOf(numberTableOf(whole))),
  endsSnapshot: maybe(bool),
  endsSpare: maybe(bool),
});
export type JournalRecord = BodyOf<typeof journalRecord>;
