/** The calls of consumers that keep their own offsets: pull, commit, and look up offsets. */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { brokerRequests, responseCodes } from '../../protocol/mod.ts';
import type { Handlers, Request } from '../api/calls.ts';
import { groupName } from '../api/checks.ts';
import { OFFSET_POLICY } from '../api/messages.ts';
import { OK, StatusError } from '../api/status.ts';
import { pull } from './pull.ts';
import { type PullParts, QueueCall, requireOffset } from './queue-call.ts';

export function pullHandlers(
  parts: PullParts,
): Handlers<'PullMessage' | 'UpdateOffset' | 'GetOffset' | 'QueryOffset'> {
  return {
    PullMessage: (request, context) => pull(parts, request, context),

    UpdateOffset: (request, context) =>
      QueueCall.run(parts, context, request, async (call) => {
        const consumerGroup = groupName(request.group);
        requireOffset(request.offset);
        // Look the group up first. That creates a missing group if brokers allow it, unlike the commit.
        await parts.cluster.group(consumerGroup, call.queue.topic);
        const { remark } = await call.ask(brokerRequests.UPDATE_CONSUMER_OFFSET, () => ({
          header: { ...call.queue, consumerGroup, commitOffset: request.offset },
          what: 'commit the offset',
        }));
        if (remark === '') return { status: OK };
        throw new StatusError(
          'ILLEGAL_OFFSET',
          'Cannot commit the offset: that of the group was reset, and the next pull tells where to go on',
        );
      }),

    GetOffset: (request, context) =>
      QueueCall.run(parts, context, request, async (call) => {
        const consumerGroup = groupName(request.group);
        const { header } = await call
          .ask(brokerRequests.QUERY_CONSUMER_OFFSET, () => ({
            header: {
              ...call.queue,
              consumerGroup,
              setZeroIfNotFound: false,
              setFirstIfReading: true,
            },
            what: 'read the offset',
          }))
          .catch((error: unknown) => {
            if (!(error instanceof RemoteRefusal) || error.code !== responseCodes.QUERY_NOT_FOUND) {
              throw error;
            }
            throw new StatusError(
              'OFFSET_NOT_FOUND',
              `Cannot read the offset: group ${consumerGroup} has committed none in this queue`,
            );
          });
        return { status: OK, offset: header.offset };
      }),

    QueryOffset: (request, context) =>
      QueueCall.run(parts, context, request, async (call) => {
        const { offset = 0 } = (await askForPlace(call, request)).header;
        // The broker reports -1 as the start of an empty queue of a batch topic.
        return { status: OK, offset: Math.max(0, offset) };
      }),
  };
}

function askForPlace(
  call: QueueCall,
  { queryOffsetPolicy: policy, timestamp }: Request<'QueryOffset'>,
) {
  const request = { header: call.queue, what: 'find the offset' };
  if (policy === OFFSET_POLICY.BEGINNING) {
    return call.ask(brokerRequests.GET_MIN_OFFSET, () => request);
  }
  if (policy === OFFSET_POLICY.END) return call.ask(brokerRequests.GET_MAX_OFFSET, () => request);
  if (policy === OFFSET_POLICY.TIMESTAMP && timestamp !== undefined) {
    const header = { ...call.queue, timestamp };
    return call.ask(brokerRequests.SEARCH_OFFSET_BY_TIMESTAMP, () => ({ ...request, header }));
  }
  throw new StatusError(
    'BAD_REQUEST',
    `Cannot find the offset: the policy is ${policy}, expected BEGINNING, END, or TIMESTAMP with a timestamp`,
  );
}
