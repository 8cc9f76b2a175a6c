/** Only in Gantry: which queues the keys of a topic go to. See `broker/features/layouts/`. */
import {
  type BodyOf,
  body,
  bool,
  int,
  listOf,
  maybe,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';
import { dataVersion } from './shared-types.ts';

const groupQueues = body({ brokerName: text, queues: int });
export type GroupQueues = BodyOf<typeof groupQueues>;

/** What senders and tools learn about a topic. */
export const keyLayout = body({
  /** Sorted by name. Empty if the topic has no layout: senders then go by its route. */
  groups: listOf(groupQueues),
  isCompacted: bool,
  /** Whether the topic is of a kind that has a layout, even if it has none now. */
  isKeyed: maybe(bool),
  /** Whether this broker group has not finished a change of the layout. */
  isChanging: bool,
  /** Why a change of the layout would break the order of keys, or leave old values. */
  risk: maybe(text),
  /** For a compacted topic whose values can move: this group's queues from this id on have no keys. */
  keptQueues: maybe(int),
});
export type KeyLayout = BodyOf<typeof keyLayout>;

/** A broker group has lost the values that came to it with the generations after the version `after`. */
const valueLoss = body({ after: whole, brokerName: text });
export type ValueLoss = BodyOf<typeof valueLoss>;

/** With a `loss`, the move of this generation also fetches those values again. */
const generation = { groups: listOf(groupQueues), loss: maybe(valueLoss), version: whole };

const history = {
  /** Generations below this version are dropped. */
  keptFrom: whole,
  /** All broker groups have closed the generations below this version. */
  settled: whole,
  /** In a compacted topic: all values have reached the queues of this version. */
  moved: maybe(whole),
};

/** What the broker groups of a topic tell each other. */
export const layoutNews = body({ ...history, generations: listOf(body(generation)) });
export type LayoutNews = BodyOf<typeof layoutNews>;

export const layoutAnswer = body({
  /** Only for a compacted topic: the group has fetched all values for its queues of this version. */
  filled: maybe(whole),
  /** The group has had keys, and lacks the topic although nobody has deleted it there. */
  isEmptied: maybe(bool),
  /** The version of the oldest generation that has messages there which may still be read in order. */
  neededFrom: whole,
  news: layoutNews,
  /** The number of queues that the group's settings offer to keys. */
  wish: int,
});
export type LayoutAnswer = BodyOf<typeof layoutAnswer>;

/** Below the version `sortedBelow`, only these keys have unfinished messages, each from its version on. */
const unfinishedKeys = body({
  sortedBelow: whole,
  keys: listOf(body({ key: whole, version: whole })),
});
export type UnfinishedKeys = BodyOf<typeof unfinishedKeys>;

/** `offset` is the first unfinished message. */
const queueProgress = body({ offset: whole, window: maybe(unfinishedKeys) });

/**
 * By queue id, or by asked lite topic: a consumer group has finished the messages of all generations
 * below this version.
 */
export const layoutProgress = body({
  finishedBelow: listOf(whole),
  /** The newest generation there. Queues that are not listed have no messages of older ones. */
  version: maybe(whole),
  queues: maybe(listOf(queueProgress)),
});
export type LayoutProgress = BodyOf<typeof layoutProgress>;

/**
 * A disk format. `starts` has the next offset of each own queue when the generation was taken. A generation
 * `isLate` if a newer one was taken before it. No key of this group has gone by it.
 */
export const layoutEntry = body({
  ...history,
  generations: listOf(body({ ...generation, starts: listOf(whole), isLate: maybe(bool) })),
  /** See `layoutAnswer`. */
  filled: maybe(whole),
  /** Where this group goes on to fetch values for its queues of `version`. */
  filling: maybe(
    body({ version: whole, leftAt: whole, brokerName: text, queueId: int, offset: whole }),
  ),
  /** When this group last found that lost values could not all be fetched again. */
  lostMs: maybe(whole),
  /** Where the own queues ended when each master took its first key of the newest generation. */
  terms: maybe(listOf(body({ atMs: whole, ends: listOf(whole) }))),
  /** When a producer last chose a queue by itself, to the hour. */
  unplacedMs: maybe(whole),
});
export type LayoutEntry = BodyOf<typeof layoutEntry>;

/** The content of the file `gantry-layouts.json`. */
export const layoutTable = body({ dataVersion: maybe(dataVersion), topics: tableOf(layoutEntry) });
export type LayoutTable = BodyOf<typeof layoutTable>;
