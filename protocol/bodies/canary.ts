/** Only in Gantry: groups with a canary, in the saved tables and in the answer for tools. */
import {
  type BodyOf,
  body,
  int,
  listOf,
  maybe,
  numberTableOf,
  oneOf,
  text,
  whole,
} from '../codecs/body.ts';

/** The two versions of a group's consumers. Each message is meant for one of them. */
export const CONSUMER_VERSIONS = ['stable', 'canary'] as const;
export type ConsumerVersion = (typeof CONSUMER_VERSIONS)[number];

/**
 * How far the messages of each version are consumed, by queue id. A queue without an entry is at the
 * committed offset of the group.
 */
export const canaryOffsets = body({
  /** The SQL92 expression that selects the messages of the canary. */
  messages: text,
  /** The end of the log when one of these offsets was last changed. */
  at: whole,
  stable: numberTableOf(whole),
  canary: numberTableOf(whole),
});
export type CanaryOffsets = BodyOf<typeof canaryOffsets>;

/** In one queue of a POP group: the messages of `version` are popped up to `offset`. */
export const versionAhead = body({
  messages: text,
  version: oneOf(CONSUMER_VERSIONS),
  offset: whole,
});
export type VersionAhead = BodyOf<typeof versionAhead>;

const canaryTopicState = body({
  topic: text,
  /**
   * - `running`: a canary reads the topic.
   * - `waiting`: no canary reads it, and its messages wait until the timeout.
   * - `handedBack`: the timeout has passed, and the stable consumers get all messages.
   * - `ending`: the group has no canary any more, and its consumers catch up on what was left.
   */
  phase: oneOf(['running', 'waiting', 'handedBack', 'ending']),
  /** The offsets before which the messages of each version are consumed or popped. */
  queues: listOf(body({ queueId: int, maxOffset: whole, stable: whole, canary: whole })),
});
export type CanaryTopicState = BodyOf<typeof canaryTopicState>;

/** The answer to GET_CANARY_STATE. */
export const canaryState = body({
  rule: maybe(body({ messages: text, consumers: text, timeoutSeconds: whole })),
  /** The registered consumers. Without a rule there are none. */
  members: listOf(body({ clientId: text, version: oneOf(CONSUMER_VERSIONS) })),
  /** The messages that the consumers of each version have got from this master under this rule. */
  delivered: body({ stable: whole, canary: whole }),
  topics: listOf(canaryTopicState),
});
export type CanaryState = BodyOf<typeof canaryState>;
