/** Events for the removal of queues and broker groups: when it begins and when it is done. */
import type { EventReason } from '../../../manifest/mod.ts';
import type { Context } from '../../kube/mod.ts';
import type { TopicPlan } from './plan.ts';
import { departedGroups, type TopicFacts } from './status.ts';

type TopicEvent = readonly [reason: EventReason, message: string];

export function reportRemovals(facts: TopicFacts, plan: TopicPlan, { events }: Context): void {
  const { status: _status, ...object } = facts.object;
  for (const [reason, message] of [...shrinkEvents(facts, plan), ...leavingEvents(facts, plan)]) {
    events.record(object, { type: 'Normal', reason, action: 'SyncTopic', message });
  }
}

function shrinkEvents({ object }: TopicFacts, { shrink }: TopicPlan): TopicEvent[] {
  const was = object.status?.shrink;
  if (was === undefined && shrink !== undefined) {
    const message = `The surplus queues among ${shrink.readQueues} are closed for writing`;
    return [['QueueShrinkStarted', message]];
  }
  if (was === undefined || shrink !== undefined) return [];
  return [['QueueShrinkFinished', `The surplus queues among ${was.readQueues} are removed`]];
}

function leavingEvents(facts: TopicFacts, { leaving }: TopicPlan): TopicEvent[] {
  const { object, name } = facts;
  const known = (object.status?.leaving ?? []).map(({ name: group }) => group);
  const begun = leaving.status.filter((one) => !known.includes(one.name));
  const kept = `The topic "${name}" is not managed any more`;
  return [
    ...begun.map(({ name: group }): TopicEvent => {
      return [
        'LeavingSet',
        `The topic "${name}" will be removed from ${group} when all of it is read`,
      ];
    }),
    ...leaving.released.map(
      (group): TopicEvent => ['Released', `${kept} on ${group}, which keeps it`],
    ),
    ...leaving.removed.map(
      (group): TopicEvent => ['Removed', `The topic "${name}" was removed from ${group}`],
    ),
    ...departedGroups(facts).map((group): TopicEvent => {
      return ['Released', `${kept} on ${group}: it has left the cluster`];
    }),
  ];
}
