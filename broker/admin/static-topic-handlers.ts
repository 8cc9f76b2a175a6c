/** The request that creates a static topic on this broker or moves its logical queues. */

import type { Handlers } from '../../network/remoting/mod.ts';
import {
  type TopicQueueMappingDetail,
  topicQueueMappingDetail,
} from '../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../protocol/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';
import type { LogStore } from '../../store/mod.ts';
import type { LateMessages } from '../consume/static-topics/late-messages.ts';
import { acceptMapping } from '../consume/static-topics/mapping-rules.ts';
import type { SavedTables } from '../tables/files/metadata.ts';
import { configFor, type TopicParts } from './topic-handlers.ts';

export interface StaticTopicParts
  extends Pick<TopicParts, 'config' | 'topics' | 'mappings' | 'queueRemovals'> {
  readonly clock: Clock;
  readonly metadata: SavedTables;
  readonly users: { find(name: string): { readonly tenant?: string | undefined } | undefined };
  readonly lateMessages: Pick<LateMessages, 'begin'>;
  readonly store: LogStore;
}

/** Timeout of `untilVisible`. It is shorter than mqadmin's timeout of five seconds. */
const VISIBLE_MS = 3000;
const POLL_MS = 2;

export function staticTopicHandlers(
  parts: StaticTopicParts,
): Pick<Handlers<typeof brokerRequests>, 'UPDATE_AND_CREATE_STATIC_TOPIC'> {
  const { metadata, mappings, topics } = parts;
  return {
    UPDATE_AND_CREATE_STATIC_TOPIC: async ({ header, body, connection }) => {
      const { topic, readQueueNums, writeQueueNums, perm, topicSysFlag = 0, force } = header;
      const wanted = topicQueueMappingDetail.decode(body);
      const isMove =
        parts.users.find(connection.userName)?.tenant === undefined &&
        [...wanted.hostedQueues.values()].some(({ length }) => length > 1);
      const request = {
        topicName: topic,
        readQueueNums,
        writeQueueNums,
        perm,
        topicSysFlag,
        topicFilterType: header.topicFilterType === 'MULTI_TAG' ? 'MULTI_TAG' : 'SINGLE_TAG',
        order: false,
        changes: new Map<string, string>(),
      } as const;
      const config = configFor(parts, request, isMove ? 'move' : 'administrator');
      requireOurs(parts, topic, wanted, Math.max(readQueueNums, writeQueueNums));
      const mapping = acceptMapping(mappings.find(topic), wanted, force === true);
      mappings.put(mapping);
      topics.announce(config);
      const end = parts.store.appendedEnd;
      await metadata.saved();
      await untilVisible(parts, topic, end);
      parts.lateMessages.begin(mapping);
      return {};
    },
  };
}

function requireOurs(
  { config: { brokerName } }: StaticTopicParts,
  name: string,
  { topic, bname, hostedQueues }: TopicQueueMappingDetail,
  queues: number,
): void {
  const cannot = `Cannot map the queues of topic ${name}`;
  if (topic !== name || bname !== brokerName) {
    const given = `the mapping is for topic "${topic}" of broker "${bname}"`;
    throw new Failure('InvalidParameter', `${cannot}: ${given}, this broker is "${brokerName}"`);
  }
  const ours = [...hostedQueues.values()].flat().filter((part) => part.bname === brokerName);
  const outside = ours.find(({ queueId }) => queueId >= queues);
  if (outside === undefined) return;
  const problem = `queueId ${outside.queueId} of this broker is used, expected less than ${queues}`;
  throw new Failure('InvalidParameter', `${cannot}: ${problem}`);
}

/**
 * Waits until all messages up to the log offset `end` are in their queues. After this request, mqadmin
 * reads the end offset of each queue that has moved away. That offset must be final, because consumers
 * switch to the next broker there.
 */
async function untilVisible(
  { clock, store }: StaticTopicParts,
  topic: string,
  end: number,
): Promise<void> {
  const isVisible = (): boolean => {
    const { confirmOffset, dispatchBehindBytes } = store.facts();
    return confirmOffset - dispatchBehindBytes >= end;
  };
  for (const lastMs = clock.monotonicMs() + VISIBLE_MS; !isVisible();) {
    if (clock.monotonicMs() > lastMs) {
      throw new Failure(
        'ServiceNotAvailable',
        `The queues of topic ${topic} are mapped, but its last messages are not yet confirmed by the replicas of this broker: send the request again`,
      );
    }
    await sleep(clock, POLL_MS);
  }
}
