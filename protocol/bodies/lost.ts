/** Only in Gantry: the messages that a site has given up for the log of the other site (ADR 67). */
import { type BodyOf, body, bool, listOf, maybe, tableOf, text, whole } from '../codecs/body.ts';

/** What a resend can do with a message. One that `stays` needs a person. */
export const RESEND_OUTCOMES = {
  sent: { stays: false, text: 'sent' },
  present: { stays: false, text: 'at the primary already' },
  recalled: { stays: false, text: 'recalled' },
  rolledBack: { stays: false, text: 'rolled back at the primary' },
  replaced: { stays: false, text: 'replaced by a newer value of the key' },
  noQueue: { stays: true, text: 'the primary lacks the topic or the queue' },
  refused: { stays: true, text: 'too large for the primary, or its topic is of another type' },
  mayBeReplaced: { stays: true, text: 'the primary cannot tell whether its value is newer' },
} as const;
export type ResendOutcome = keyof typeof RESEND_OUTCOMES;

const tailSummary = body({
  messages: whole,
  firstMs: whole,
  lastMs: whole,
  /** The numbers of records by kind. */
  resent: tableOf(whole),
  notResent: tableOf(whole),
  /** The first changes of topics, users and the like, such as `topic orders`. */
  changes: listOf(text),
  hasRecalls: bool,
  damagedBytes: whole,
});
export type TailSummary = BodyOf<typeof tailSummary>;

const lostTail = body({
  /** Of its last record. */
  epoch: whole,
  from: whole,
  end: whole,
  /** Absent while the broker reads it. */
  summary: maybe(tailSummary),
});
export type LostTail = BodyOf<typeof lostTail>;
export const lostTails = body({ tails: listOf(lostTail) });

const lostMessage = body({
  storedMs: whole,
  kind: text,
  topic: text,
  queueId: whole,
  id: text,
  keys: text,
  tags: text,
});
export type LostMessage = BodyOf<typeof lostMessage>;
export const lostMessages = body({ messages: listOf(lostMessage) });

/** The numbers of messages by outcome, and why some stay, by topic. */
export const resendResult = body({ counts: tableOf(whole), problems: tableOf(text) });
export type ResendResult = BodyOf<typeof resendResult>;
