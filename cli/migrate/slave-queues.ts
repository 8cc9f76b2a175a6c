/**
 * Compares the queues of a running slave with its master's. A slave of RocketMQ keeps the queues of a
 * deleted topic, and then leaves out messages of a new topic with that name.
 */
import type { Connection } from '../../admin/mod.ts';
import type { QueueStatus } from '../../client/mod.ts';

export interface Pair {
  readonly master: string;
  readonly slave: string;
}

type Readers = {
  readonly direct: Pick<Connection['direct'], 'findTopicStatus'>;
  readonly inspector: Pick<Connection['inspector'], 'findLogOffset'>;
};

export async function hasOtherQueues(
  readers: Readers,
  pair: Pair,
  topic: string,
): Promise<boolean> {
  // The slave comes first, because queues grow meanwhile.
  const ofSlave = (await readers.direct.findTopicStatus(pair.slave, topic)) ?? [];
  const ofMaster = (await readers.direct.findTopicStatus(pair.master, topic)) ?? [];
  const results = ofSlave.flatMap((queue) => {
    const theirs = ofMaster.find(({ queueId }) => queueId === queue.queueId);
    return theirs === undefined ? [] : differs(readers, pair, queue, theirs);
  });
  return (await Promise.all(results)).includes(true);
}

/** Wrong entries are at the start of a queue, so the first one that both have decides. */
async function differs(
  { inspector }: Readers,
  { master, slave }: Pair,
  queue: QueueStatus,
  theirs: QueueStatus,
): Promise<boolean> {
  if (queue.offsetMax > theirs.offsetMax) return true;
  const first = Math.max(queue.offsetMin, theirs.offsetMin);
  if (first >= queue.offsetMax) return false;
  const [one, other] = await Promise.all(
    [master, slave].map((broker) => inspector.findLogOffset(broker, queue, first)),
  );
  return one !== undefined && other !== undefined && one !== other;
}
