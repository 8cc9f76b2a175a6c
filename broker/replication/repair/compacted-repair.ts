/**
 * If a master's compacted queue lacks old messages, the master copies the queue from another broker of
 * its group. Readers of these messages wait meanwhile, as they do for a damaged record of the log. A
 * slave copies from its master instead (`compacted-copy.ts`).
 */
import { DiskError } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import type { Replica } from '../driver.ts';
import { requireExpected } from '../other-members.ts';
import { askForOffer } from './compacted-copy.ts';
import { askerOf, askForRecord } from './record-source.ts';

/** How often to try an unreachable broker while readers wait. Attempts are about a second apart. */
const ATTEMPTS_MAX = 60;
/** The pause between attempts while no reader waits. */
const PAUSE_MS = 60_000;
const NO_COPY =
  'No other broker has given the messages that a compacted queue lacks: consumers skip them. Start a broker that has them, or send the keys again';

export function repairCompacted(replica: Replica): void {
  const { lifetime, role, runtime, store } = replica;
  const transfer = store.compactedTransfer;
  let isAsking = false;
  let attempts = 0;
  let nextMs = 0;
  const attempt = async (): Promise<void> => {
    const awaited = transfer.awaited;
    const haveAllAnswered = await askAll(replica);
    isAsking = false;
    if (lifetime.isStopped || !role.isMaster) return;
    nextMs = runtime.clock.monotonicMs() + PAUSE_MS;
    const left = awaited.filter(({ awaitsCopy }) => awaitsCopy);
    if (left.length > 0 && !haveAllAnswered && ++attempts < ATTEMPTS_MAX) return;
    attempts = 0;
    for (const compacted of left) {
      compacted.isLackAccepted = true;
      const { queueId, topic } = compacted.queue;
      runtime.log.error(NO_COPY, { topic: topic.name, queueId });
    }
  };
  store.compaction.whileLacking((areReadersWaiting) => {
    if (isAsking || lifetime.isStopped || !role.isMaster) return;
    if (!areReadersWaiting && runtime.clock.monotonicMs() < nextMs) return;
    isAsking = true;
    void attempt().catch((error: unknown) => {
      if (!(error instanceof DiskError)) throw error;
      isAsking = false;
    });
  });
}

/** Resolves with true if every other broker has sent its copy or has none. */
async function askAll(replica: Replica): Promise<boolean> {
  const others = await replica.elections.findOthers();
  if (others === undefined) return false;
  let haveAllAnswered = others.length + 1 >= replica.driver.requiredCopies;
  for (const { address } of others) {
    if (replica.lifetime.isStopped || !replica.store.compactedTransfer.isLacking) break;
    try {
      await copyFrom(replica, address);
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof DiskError)) requireExpected(error);
      haveAllAnswered = false;
    }
  }
  return haveAllAnswered;
}

async function copyFrom(replica: Replica, address: string): Promise<void> {
  const { follower, lifetime, role, store } = replica;
  const isFollowed = (): boolean => !lifetime.isStopped && role.isMaster;
  const { offer, source } = await askForOffer({ client: follower.client, address, isFollowed });
  // Compare the logs first. If they have diverged, the same queue offsets hold different messages.
  const offset = Math.max(offer.logOffset, store.minOffset);
  const body = await askForRecord(askerOf(replica), address, offset);
  source.requireWanted();
  if (store.rawLog.copyForRepair(offset)?.equals(body) !== true) return;
  // Skip a queue if the other broker has compacted it using newer messages that a failover has since
  // discarded. That broker's copy may lack the older messages with the same keys.
  const queues = offer.queues.filter(
    ({ queueId, reliedEnd, topic }) =>
      store.compaction.has(topic) && reliedEnd <= store.topic(topic).queue(queueId).nextOffset,
  );
  await store.compactedTransfer.complete({ ...offer, queues }, source);
}
