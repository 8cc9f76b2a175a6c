/** Rules about groups that consume lite topics. There are too many lite topics to observe each one. */
import { BEHIND_MS, findLiteLagOf } from './observations.ts';
import { mayHideMembers } from './setup-rules.ts';
import type { Cause, Evidence } from './verdict.ts';

export function findUnreadLiteTopics(evidence: Evidence): Cause[] {
  const lite = findLiteLagOf(evidence);
  if (lite === undefined || lite.lag === 0) return [];
  const { lag, lagMs, liteTopics, parentTopic: topic } = lite;
  const facts = { lag, lagMs: lagMs ?? '?', topic, liteTopic: liteTopics[0]?.liteTopic ?? '?' };
  const hasNoMembers = evidence.members.length === 0 && !mayHideMembers(evidence);
  // If ordinary queues have lag too, another rule has already reported `noMembers`.
  if (hasNoMembers && !evidence.queues.some((queue) => queue.lag > 0)) {
    return [{ kind: 'noMembers', facts, queues: [] }];
  }
  return (lagMs ?? BEHIND_MS) < BEHIND_MS ? [] : [{ kind: 'liteTopicsBehind', facts, queues: [] }];
}
