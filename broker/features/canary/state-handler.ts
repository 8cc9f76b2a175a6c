/** Tells tools about the canary of a group: its members, and how far each version is in each queue. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import {
  type CanaryTopicState,
  type ConsumerVersion,
  canaryState,
} from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, isRetryTopic, retryTopic } from '../../../protocol/mod.ts';
import type { PopPosition } from '../../clients/consumer-versions.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { Canaries } from './canaries.ts';
import type { CanaryPulls } from './canary-pulls.ts';
import { positionsOf } from './popped-versions.ts';

interface StateParts {
  readonly canaries: Canaries;
  readonly canaryPulls: Pick<CanaryPulls, 'isEnding'>;
  readonly topics: Pick<Topics, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly findPopped: (
    topic: string,
    group: string,
  ) => ReadonlyMap<number, PopPosition> | undefined;
}

export function canaryStateHandler(
  parts: StateParts,
): Pick<Handlers<typeof brokerRequests>, 'GET_CANARY_STATE'> {
  const { canaries, offsets, topics } = parts;
  return {
    GET_CANARY_STATE: ({ header: { consumerGroup: group } }) => {
      const rule = canaries.findRule(group);
      const members = rule === undefined ? [] : canaries.membersOf(group, undefined);
      const clientIds = new Set(members.map(({ clientId }) => clientId));
      return {
        body: canaryState.encode({
          rule,
          members: Array.from(clientIds, (clientId) => ({
            clientId,
            version: canaries.versionOf(group, clientId),
          })),
          delivered: canaries.deliveredTo(group),
          topics: offsets
            .topicsOf(group)
            // Leave out POP retry topics. They are always in the same phase as their original topic.
            .filter((name) => !isRetryTopic(name) || name === retryTopic(group))
            .flatMap((name) => topics.find(name) ?? [])
            .flatMap((topic) => findState(parts, group, topic) ?? []),
        }),
      };
    },
  };
}

function findState(parts: StateParts, group: string, topic: Topic): CanaryTopicState | undefined {
  const { canaries, findPopped, offsets } = parts;
  const { name, stored } = topic;
  const pulled = offsets.findVersions(name, group);
  const popped = findPopped(name, group);
  const phase = canaries.phaseOf(group, name);
  const isAhead = [...(popped?.values() ?? [])].some(({ ahead }) => ahead !== undefined);
  if (phase === 'ending' && !isAhead && !parts.canaryPulls.isEnding(group, topic)) return undefined;
  const queues = Array.from(offsets.queues(name, group), ([queueId, committed]) => {
    const { maxOffset, servedFrom } = stored.queue(queueId);
    const ofPops = positionsOf(popped?.get(queueId) ?? { next: 0, ahead: undefined });
    const positionOf = (version: ConsumerVersion): number =>
      Math.max(committed, servedFrom, ofPops[version], pulled?.[version].get(queueId) ?? 0);
    return { queueId, maxOffset, stable: positionOf('stable'), canary: positionOf('canary') };
  });
  return { topic: name, phase, queues };
}
