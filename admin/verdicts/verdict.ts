/** The type of a verdict, and the helpers that all rules share. */
import { type MessageQueue, showQueue } from '../../client/mod.ts';
import type { Facts, Finding } from '../findings/finding.ts';
import type { Holder, MessagePlace, Observations, ObservedQueue } from './observations.ts';
import type { VerdictKind } from './texts.ts';

/** The reason why a group is behind, or another problem of the group. */
export interface Verdict extends Finding<VerdictKind> {
  readonly queues: readonly MessageQueue[];
  /** The client ids of the members that the verdict is about. */
  readonly members: readonly string[];
  /** The blocking messages, or samples of failures. */
  readonly messages: readonly MessagePlace[];
}

export interface Cause {
  readonly kind: VerdictKind;
  readonly facts: Facts;
  readonly queues: readonly ObservedQueue[];
  readonly members?: readonly string[];
  readonly messages?: readonly MessagePlace[];
}

export interface Evidence extends Observations {
  /** The queues that no earlier rule has explained. */
  readonly open: readonly ObservedQueue[];
  readonly holdersOf: (queue: MessageQueue) => readonly Holder[];
}

export type Rule = (evidence: Evidence) => Cause[];

export function sumOf<T>(all: readonly T[], valueOf: (one: T) => number): number {
  return all.reduce((sum, one) => sum + valueOf(one), 0);
}

export function byWait(left: ObservedQueue, right: ObservedQueue): number {
  return (right.lagMs ?? 0) - (left.lagMs ?? 0);
}

export function lagFacts(queues: readonly ObservedQueue[]): Facts {
  const [oldest] = queues.filter(({ lag }) => lag > 0).toSorted(byWait);
  return {
    lag: sumOf(queues, ({ lag }) => lag),
    lagMs: oldest?.lagMs ?? '?',
    ...(oldest && { queue: showQueue(oldest) }),
  };
}

export function placeOf(
  { topic, brokerName, queueId }: MessageQueue,
  queueOffset: number,
): MessagePlace {
  return { topic, brokerName, queueId, queueOffset };
}

/** Merges causes of one kind. Keeps the first cause's facts, and all queues, members and messages. */
export function mergeCauses(causes: readonly Cause[]): Cause[] {
  return [...Map.groupBy(causes, ({ kind }) => kind).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({
      ...first,
      queues: same.flatMap(({ queues }) => queues),
      members: [...new Set(same.flatMap(({ members = [] }) => members))],
      messages: same.flatMap(({ messages = [] }) => messages),
    })),
  );
}
