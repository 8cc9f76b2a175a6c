/** The table of request handlers: all handlers of a broker and the parts that they need. */

import { type brokerRequests, isSystemTopic } from '../protocol/mod.ts';
import type { Handlers } from '../remoting/mod.ts';
import { formatAddress } from '../runtime/mod.ts';
import { groupHandlers } from './admin/group-handlers.ts';
import { operationHandlers } from './admin/operation-handlers.ts';
import { relayHandlers } from './admin/relay-handlers.ts';
import { rocksDbHandlers } from './admin/rocksdb-handlers.ts';
import { brokerState } from './admin/state.ts';
import { staticTopicHandlers } from './admin/static-topic-handlers.ts';
import { statsHandlers } from './admin/stats-handlers.ts';
import { topicHandlers } from './admin/topic-handlers.ts';
import { clientHandlers } from './clients/client-handlers.ts';
import type { BrokerParts } from './components.ts';
import { forgetGroup, forgetTopic } from './deletions.ts';
import { roleHandlers } from './failover/role-handlers.ts';
import { offsetHandlers } from './offsets/offset-handlers.ts';
import { resetHandlers } from './offsets/reset-handlers.ts';
import { ackHandlers } from './pop/ack-handlers.ts';
import { assignmentHandlers } from './pop/assignment-handlers.ts';
import { popHandlers } from './pop/pop-handlers.ts';
import { coldReadHandlers } from './pulling/cold-read-handlers.ts';
import { lookupHandlers } from './pulling/lookup-handlers.ts';
import { pullHandlers } from './pulling/pull.ts';
import { memberHandlers } from './registration/member-handlers.ts';
import type { Registration } from './registration/registration.ts';
import { replicationStatusHandlers } from './replication/status-handlers.ts';
import { handBackHandlers } from './retries/hand-back.ts';
import { recallHandlers } from './sending/recall.ts';
import { replyHandlers } from './sending/reply.ts';
import { sendHandlers } from './sending/send.ts';
import { logicalOffsetHandlers } from './static-topics/offset-handlers.ts';
import { timerHandlers } from './timers/timer-handlers.ts';
import { endHandlers } from './transactions/end-handler.ts';
import { resumeHandlers } from './transactions/resume-handler.ts';

export type BrokerHandlers = Partial<Handlers<typeof brokerRequests>>;

export function handlersOf(
  parts: BrokerParts,
  registration: Registration,
  configFile: string | undefined,
): BrokerHandlers {
  const { topics, store, delivered, runtime } = parts;
  const address = formatAddress(parts.address);
  const wallMs = (): number => runtime.clock.wallMs();
  return {
    ...sendHandlers(parts),
    ...replyHandlers({ ...parts, address }),
    ...recallHandlers(parts),
    ...timerHandlers(parts),
    ...popHandlers(parts.pop),
    ...ackHandlers(parts.pop),
    ...assignmentHandlers(parts),
    ...endHandlers(parts),
    ...resumeHandlers(parts),
    ...handBackHandlers(parts),
    ...coldReadHandlers(parts),
    ...pullHandlers({ ...parts, counts: delivered, times: parts.pullTimes }),
    ...lookupHandlers(parts),
    ...clientHandlers(parts),
    ...logicalOffsetHandlers({ ...parts, ordinary: offsetHandlers(parts) }),
    ...resetHandlers(parts),
    ...relayHandlers(parts),
    ...topicHandlers({ ...parts, forgetTopic: (topic) => forgetTopic(parts, topic) }),
    ...staticTopicHandlers({ ...parts, clock: runtime.clock }),
    ...groupHandlers({
      ...parts,
      address,
      wallMs,
      forgetGroup: (group, withOffsets) => forgetGroup(parts, group, withOffsets),
    }),
    ...replicationStatusHandlers({ ...parts, wallMs }),
    ...roleHandlers(parts),
    ...memberHandlers(registration),
    ...rocksDbHandlers(parts),
    ...statsHandlers({ ...parts, address, wallMs }),
    ...operationHandlers({
      ...parts,
      configFile,
      state: () => brokerState(parts),
      onConfigChanged: (names) => followSettings(parts, registration, names),
      removeUnusedTopics: () => {
        for (const name of store.topicNames) {
          if (!topics.find(name) && !isSystemTopic(name)) store.removeTopic(name);
        }
      },
    }),
  };
}

/**
 * Applies changed settings. Most settings are read when they are needed; only these must be passed
 * on.
 */
function followSettings(
  { config, store, topics }: BrokerParts,
  registration: Registration,
  changed: readonly string[],
): void {
  if (changed.includes('maxMessageSize')) store.bodyBytesMax = config.maxMessageSize;
  if (changed.includes('namesrvAddr')) registration.follow(config.namesrvAddr);
  if (changed.includes('brokerPermission')) {
    topics.bumpVersion();
    registration.refresh();
  }
}
