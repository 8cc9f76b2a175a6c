/** Rules about groups that consume lite topics. These are too many to be observed one by one. */
import { BEHIND_MS, findLiteLagOf } from './observations.ts';
import { mayHideMembers } from './setup-rules.ts';
import type { Cause, Evidence } from './verdict.ts';

export function findUnreadLiteTopics(evidence: Evidence): Cause[] {
  const lite = findLiteLagOf(evidence);
  if (lite === undefined || lite.lag === 0) return [];
  const { lag, lagMs, liteTopics, parentTopic: topic } = lite;
  const facts = { lag, lagMs: lagMs ?? '?', topic, liteTopic: liteTopics[0]?.liteTopic ?? '?' };
  const hasNoMembers = evidence.members.length === 0 && !mayHideMembers(evidence);
  // With lag in ordinary queues too, that verdict is there already.
  if (hasNoMembers && !evidence.queues.some((queue) => queue.lag > 0)) {
    return [{ kind: 'noMembers', facts, queues: [] }];
  }
  return (lagMs ?? BEHIND_MS) < BEHIND_MS ? [] : [{ kind: 'liteTopicsBehind', facts, queues: [] }];
}
