/** Requests about which queues a push consumer reads, and whether it pulls or pops them. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import {
  type AssignmentRequest,
  assignmentAnswer,
  assignmentRequest,
  findLogicalQueues,
  type MessageQueue,
  requestModeSetting,
  requestModeTable,
  type TopicRouteData,
} from '../../../protocol/bodies/mod.ts';
import {
  type AllocationRequest,
  allocateQueues,
  type brokerRequests,
  Failure,
  isRetryTopic,
  PERMISSION,
} from '../../../protocol/mod.ts';
import type { OtherBrokers } from '../../clients/peers/other-brokers.ts';
import type { SavedTables } from '../../tables/files/metadata.ts';
import type { PopParts } from './parts.ts';
import type { RequestModes } from './request-modes.ts';

type Names = 'QUERY_ASSIGNMENT' | 'SET_MESSAGE_REQUEST_MODE' | 'GET_ALL_MESSAGE_REQUEST_MODE';

export interface AssignmentParts
  extends Pick<PopParts, 'versions' | 'config' | 'groups' | 'topics'> {
  readonly modes: RequestModes;
  readonly metadata: SavedTables;
  readonly otherBrokers: Pick<OtherBrokers, 'findRoute'>;
}

export function assignmentHandlers(
  parts: AssignmentParts,
): Pick<Handlers<typeof brokerRequests>, Names> {
  const { versions, config, groups, metadata, modes, otherBrokers, topics } = parts;
  return {
    QUERY_ASSIGNMENT: async ({ body }) => {
      const request = assignmentRequest.decode(body);
      const route = await otherBrokers.findRoute(request.topic);
      const asking = askingOf(parts, request);
      const { clientId: asker, consumerGroup: group } = request;
      const members = versions.membersOf(group, versions.versionOf(group, asker));
      const clientIds = [...new Set(Array.from(members, ({ clientId }) => clientId))];
      const getsAll = request.messageModel === 'BROADCASTING' || !config.serverLoadBalancerEnable;
      const all = route && readableQueues(request.topic, route);
      const queues = all === undefined || getsAll ? all : allocateQueues(all, clientIds, asking);
      const messageQueueAssignments = queues?.map((messageQueue) => ({
        messageQueue,
        mode: asking.mode,
      }));
      return { body: assignmentAnswer.encode({ messageQueueAssignments }) };
    },

    SET_MESSAGE_REQUEST_MODE: async ({ body }) => {
      const setting = requestModeSetting.decode(body);
      const { topic, consumerGroup } = setting;
      if (isRetryTopic(topic)) {
        throw new Failure(
          'NoPermission',
          `Cannot set the mode: ${topic} is a retry topic, which is always pulled`,
        );
      }
      if (topics.find(topic) === undefined) {
        throw new Failure('TopicNotFound', `Cannot set the mode: topic ${topic} does not exist`);
      }
      if (groups.find(consumerGroup) === undefined) {
        throw new Failure(
          'GroupNotFound',
          `Cannot set the mode: group ${consumerGroup} does not exist`,
        );
      }
      modes.put(setting);
      await metadata.saved();
      return {};
    },

    GET_ALL_MESSAGE_REQUEST_MODE: () => ({ body: requestModeTable.encode(modes.toBody()) }),
  };
}

function askingOf(
  { config, modes }: AssignmentParts,
  request: AssignmentRequest,
): AllocationRequest {
  const { topic, consumerGroup } = request;
  const mode = isRetryTopic(topic) ? 'PULL' : config.defaultMessageRequestMode;
  return {
    ...request,
    mode,
    popShareQueueNum: config.defaultPopShareQueueNum,
    ...modes.find(topic, consumerGroup),
  };
}

/** The queues on all brokers, sorted. The queues of a static topic have a placeholder broker name. */
function readableQueues(topic: string, route: TopicRouteData): MessageQueue[] {
  const queuesOn = (brokerName: string, length: number): MessageQueue[] =>
    Array.from({ length }, (_, queueId) => ({ brokerName, queueId, topic }));
  const logical = findLogicalQueues(route);
  if (logical !== undefined) return queuesOn(logical.brokerName, logical.count);
  return route.queueDatas
    .filter(({ perm }) => (perm & PERMISSION.read) !== 0)
    .toSorted((a, b) => (a.brokerName < b.brokerName ? -1 : 1))
    .flatMap(({ brokerName, readQueueNums }) => queuesOn(brokerName, readQueueNums));
}
