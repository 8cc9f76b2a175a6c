/**
 * `lockInStrictMode`: a consumer gets a queue only if a majority of the group's brokers have locked it
 * for that consumer. So a slave that acts as master does not give the queue to a second consumer.
 */

import {
  type Handlers,
  RemoteRefusal,
  type RemotingClient,
} from '../../../network/remoting/mod.ts';
import { lockAnswer, lockRequest, type MessageQueue } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerRole } from '../../storing/role.ts';
import type { Members } from './members.ts';

/** How long to wait for the other brokers. Clients time out after one second. */
const ASK_MS = 700;

type Names = 'LOCK_BATCH_MQ' | 'UNLOCK_BATCH_MQ';
type LockHandlers = Pick<Handlers<typeof brokerRequests>, Names>;

export interface StrictLockParts {
  readonly config: Pick<BrokerConfig, 'totalReplicas'>;
  readonly role: Pick<BrokerRole, 'brokerId'>;
  readonly members: Members;
  readonly client: Pick<RemotingClient, 'request'>;
  /** The handlers that lock queues only on this broker. */
  readonly ordinary: LockHandlers;
}

export function strictLockHandlers(parts: StrictLockParts): LockHandlers {
  const { config, ordinary } = parts;
  return {
    LOCK_BATCH_MQ: async (request) => {
      const own = (await ordinary.LOCK_BATCH_MQ(request)) as { body: Buffer };
      const { mqSet, onlyThisBroker } = lockRequest.decode(request.body);
      if (onlyThisBroker) return own;
      const answers = [own.body, ...(await askOthers(parts, 'LOCK_BATCH_MQ', request.body))];
      const granted = answers.map(
        (body) => new Set(lockAnswer.decode(body).lockOKMQSet.map(keyOf)),
      );
      const isGranted = (queue: MessageQueue): boolean =>
        granted.filter((keys) => keys.has(keyOf(queue))).length > config.totalReplicas / 2;
      return { body: lockAnswer.encode({ lockOKMQSet: mqSet.filter(isGranted) }) };
    },

    UNLOCK_BATCH_MQ: async (request) => {
      const answer = await ordinary.UNLOCK_BATCH_MQ(request);
      const { onlyThisBroker } = lockRequest.decode(request.body);
      if (!onlyThisBroker) await askOthers(parts, 'UNLOCK_BATCH_MQ', request.body);
      return answer;
    },
  };
}

async function askOthers(
  { client, members, role }: StrictLockParts,
  name: Names,
  asked: Buffer,
): Promise<Buffer[]> {
  const body = lockRequest.encode({ ...lockRequest.decode(asked), onlyThisBroker: true });
  const answers = members.othersThan(role.brokerId).map(async (address) => {
    try {
      const request = { header: {}, body, timeoutMs: ASK_MS };
      return [(await client.request(address, brokerRequests[name], request)).body];
    } catch (error) {
      if (error instanceof NetworkError || error instanceof RemoteRefusal) return [];
      throw error;
    }
  });
  return (await Promise.all(answers)).flat();
}

function keyOf({ brokerName, queueId, topic }: MessageQueue): string {
  return `${topic} ${brokerName} ${queueId}`;
}
