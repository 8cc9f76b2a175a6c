/**
 * Derives the verdicts from the observations, without I/O.
 *
 * The rules run in order, from causes to symptoms. Once a verdict names a queue, later rules skip that
 * queue. For example, an unreadable queue is not also reported as unowned, hot and slow.
 */
import { type MessageQueue, showQueue } from '../../client/mod.ts';
import { bySeverity, findingOf } from '../findings/finding.ts';
import { findCanarySetup, findLaggingVersion, laggingHolders } from './canary-rules.ts';
import {
  compareRates,
  findExpiry,
  findFailures,
  findRemovals,
  findThrottles,
  findUnevenLag,
  findUnreadLiteTopics,
} from './flow-rules.ts';
import { holdersByQueue, type Observations } from './observations.ts';
import {
  findBans,
  findDifferentSubscriptions,
  findDuplicateIds,
  findNoMembers,
  findSharedQueues,
  findSilentMembers,
  findUnownedQueues,
} from './setup-rules.ts';
import {
  findBlockedOrder,
  findHangingMembers,
  findHeldOffsets,
  findIdleMembers,
  findOrderWaits,
  findPausedMembers,
  findUnacknowledged,
} from './stuck-rules.ts';
import { verdictTexts } from './texts.ts';
import type { Cause, Rule, Verdict } from './verdict.ts';

const RULES: readonly Rule[] = [
  findBans,
  findNoMembers,
  findDifferentSubscriptions,
  findCanarySetup,
  findSilentMembers,
  findDuplicateIds,
  findUnownedQueues,
  findSharedQueues,
  findPausedMembers,
  findBlockedOrder,
  findOrderWaits,
  findHeldOffsets,
  findHangingMembers,
  findThrottles,
  findIdleMembers,
  findFailures,
  findUnacknowledged,
  findLaggingVersion,
  findUnevenLag,
  compareRates,
  findUnreadLiteTopics,
  // Expiry can follow from any cause, so it is reported in addition to the other verdicts.
  findExpiry,
  findRemovals,
];
const KINDS = Object.keys(verdictTexts);

export function judgeGroup(observations: Observations): Verdict[] {
  const holders = holdersByQueue(observations.members);
  const lagging = laggingHolders(observations.canary);
  const holdersOf = (queue: MessageQueue) => lagging(queue, holders.get(showQueue(queue)) ?? []);
  const queues = observations.queues.map(({ recheck, ...queue }) => ({
    ...queue,
    recheck: recheck && { ...recheck, holders: lagging(queue, recheck.holders) },
  }));
  const causes: Cause[] = [];
  let open = queues;
  for (const rule of RULES) {
    const found = rule({ ...observations, queues, open, holdersOf });
    const explained = new Set(found.flatMap((cause) => cause.queues));
    open = open.filter((queue) => !explained.has(queue));
    causes.push(...found);
  }
  return causes
    .map((cause) => verdictOf(observations.group, cause))
    .toSorted((a, b) => bySeverity(a, b) || KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
}

function verdictOf(group: string, cause: Cause): Verdict {
  const { kind, facts, queues, members = [], messages = [] } = cause;
  return {
    ...findingOf(verdictTexts, kind, { type: 'group', name: group }, { ...facts, group }),
    queues: queues.map(({ topic, brokerName, queueId }) => ({ topic, brokerName, queueId })),
    members,
    messages,
  };
}
