/** Counts, lists and reads dead letters. */
import type { ReceivedMessage } from '../../client/mod.ts';
import { deadLetterTopic, isDeadLetterTopic, PROPERTY } from '../../protocol/mod.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { readGroup, retrySettingsOf } from '../groups/configs.ts';
import { withPlainBodies } from '../messages/bodies.ts';
import { failuresOf, givenUpMsOf, originOf } from '../messages/origin.ts';
import { countMessages } from '../topics/queues.ts';
import {
  isResent,
  readDeadLetterQueues,
  requireByIds,
  requireDeadLetterQueues,
} from './dead-letter.ts';

export interface DeadLetterCount {
  readonly group: string;
  readonly letters: number;
  readonly firstTimestamp: number;
  readonly lastTimestamp: number;
}

export interface DeadLetter {
  readonly message: ReceivedMessage;
  readonly givenUpTimestamp: number;
  readonly originTopic: string;
  readonly failures: number;
  /** The handler's last error. Only our Node client reports it. It is the application's text. */
  readonly error: string | null;
  /** The group's current retry limit on the letter's broker. Null if that broker lacks the group. */
  readonly retriesMax: number | null;
  readonly isSentAgain: boolean;
}

export interface DeadLetterList {
  /** The last ones of each queue, in the order in which they were given up. */
  readonly letters: readonly DeadLetter[];
  readonly total: number;
}

export async function countDeadLetters(connection: Connection): Promise<DeadLetterCount[]> {
  const masters = await lookUpMasters(connection);
  const found = await masters.askAll(async ({ address }) => {
    const topics = (await masters.direct.topicConfigs(address)).map(({ topic }) => topic);
    return Promise.all(
      topics.filter(isDeadLetterTopic).map((topic) => countOnBroker(connection, address, topic)),
    );
  });
  const counts = new Map<string, DeadLetterCount>();
  for (const { group, letters, firstTimestamp, lastTimestamp } of found.flat()) {
    if (letters === 0) continue;
    const before = counts.get(group);
    counts.set(group, {
      group,
      letters: letters + (before?.letters ?? 0),
      firstTimestamp: Math.min(firstTimestamp, before?.firstTimestamp ?? firstTimestamp),
      lastTimestamp: Math.max(lastTimestamp, before?.lastTimestamp ?? 0),
    });
  }
  return [...counts.values()].toSorted((left, right) => right.letters - left.letters);
}

export async function listDeadLetters(
  connection: Connection,
  group: string,
  { count }: { readonly count: number },
): Promise<DeadLetterList> {
  const masters = await lookUpMasters(connection);
  const queues = await readDeadLetterQueues(masters, group);
  const reads = queues.map((queue) => {
    const range = { from: Math.max(queue.offsetMin, queue.offsetMax - count), to: queue.offsetMax };
    return masters.inspector.readMessages(masters.addressOf(queue), queue, range);
  });
  const newest = (await Promise.all(reads))
    .flat()
    .toSorted((left, right) => givenUpMsOf(left) - givenUpMsOf(right))
    .slice(-count);
  const onMasters = await readGroup(masters, group);
  const letters = await Promise.all(
    (await withPlainBodies(connection, newest)).map(async (message) => {
      const onMaster = onMasters.find(({ master }) => master.brokerName === message.brokerName);
      return {
        message,
        givenUpTimestamp: givenUpMsOf(message),
        originTopic: originOf(message),
        failures: failuresOf(message),
        error: message.properties.get(PROPERTY.ERROR) ?? null,
        retriesMax: onMaster?.config ? retrySettingsOf(onMaster.config).retries : null,
        isSentAgain: await isResent(masters, message),
      };
    }),
  );
  return { letters, total: countMessages(queues) };
}

export async function requireDeadLetters(
  connection: Connection,
  group: string,
  id: string,
): Promise<ReceivedMessage[]> {
  await requireDeadLetterQueues(await lookUpMasters(connection), group);
  return withPlainBodies(connection, await requireByIds(connection, group, [id]));
}

async function countOnBroker(
  { direct, inspector }: Connection,
  address: string,
  topic: string,
): Promise<DeadLetterCount> {
  const queues = (await direct.findTopicStatus(address, topic)) ?? [];
  const oldest = await Promise.all(
    queues
      .filter(({ offsetMax, offsetMin }) => offsetMax > offsetMin)
      .map(async (queue) => {
        const range = { from: queue.offsetMin, to: queue.offsetMin + 1 };
        const [first] = await inspector.readMessages(address, queue, range);
        return first === undefined ? queue.lastUpdateTimestamp : givenUpMsOf(first);
      }),
  );
  return {
    group: topic.slice(deadLetterTopic('').length),
    letters: countMessages(queues),
    firstTimestamp: Math.min(...oldest),
    lastTimestamp: Math.max(0, ...queues.map(({ lastUpdateTimestamp }) => lastUpdateTimestamp)),
  };
}
