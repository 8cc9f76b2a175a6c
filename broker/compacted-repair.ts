/**
 * A master whose compacted queue lacks old messages copies it from another broker of its group.
 * Readers of these messages wait, as they do for a damaged record of the log. A slave copies from its
 * master instead (`replication/compacted-copy.ts`).
 */
import { compactedOffer } from '../protocol/bodies/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { DiskError, NetworkError } from '../runtime/mod.ts';
import { type OfferSource, StoreError } from '../store/mod.ts';
import { requireExpected } from './failover/controllers.ts';
import type { Replication } from './replication/replication.ts';

/** Readers wait for about this many seconds for a broker that does not answer. */
const ATTEMPTS_MAX = 60;
/** Between the attempts after that. */
const PAUSE_MS = 60_000;
const TIMEOUT_MS = 10_000;
const NO_COPY =
  'No other broker has given the messages that a compacted queue lacks: consumers skip them. Start a broker that has them, or send the keys again';

type Others = () => Promise<readonly { readonly address: string }[] | undefined>;

export function repairCompacted(replication: Replication, findOthers: Others): void {
  const { isStopped, role, runtime, store } = replication;
  const transfer = store.compactedTransfer;
  let [isAsking, attempts, nextMs] = [false, 0, 0];
  const attempt = async (): Promise<void> => {
    const awaited = transfer.awaited;
    const haveAllAnswered = await askAll(replication, findOthers);
    isAsking = false;
    if (isStopped() || !role.isMaster) return;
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
  store.compaction.whileLacking = (areReadersWaiting) => {
    if (isAsking || isStopped() || !role.isMaster) return;
    if (!areReadersWaiting && runtime.clock.monotonicMs() < nextMs) return;
    isAsking = true;
    void attempt().catch((error: unknown) => {
      if (!(error instanceof DiskError)) throw error;
      isAsking = false;
    });
  };
}

/** Resolves with whether every broker has given what it has. */
async function askAll(replication: Replication, findOthers: Others): Promise<boolean> {
  const others = await findOthers().catch(requireExpected);
  if (others === undefined || others instanceof Error) return false;
  let haveAllAnswered = others.length + 1 >= replication.requiredCopies;
  for (const { address } of others) {
    if (replication.isStopped() || !replication.store.compactedTransfer.isLacking) break;
    try {
      await copyFrom(replication, address);
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof DiskError)) requireExpected(error);
      haveAllAnswered = false;
    }
  }
  return haveAllAnswered;
}

async function copyFrom(replication: Replication, address: string): Promise<void> {
  const { follower, isStopped, role, store } = replication;
  const { COPY_COMPACTED, COPY_LOG_RECORD } = brokerRequests;
  const ask = async (header: { topic?: string; queueId?: number; offset?: number }) => {
    const request = { header, timeoutMs: TIMEOUT_MS };
    return (await follower.client.request(address, COPY_COMPACTED, request)).body;
  };
  const source: OfferSource = {
    fetch: ({ topic, queueId }, offset) => ask({ topic, queueId, offset }),
    requireWanted: () => {
      if (isStopped() || !role.isMaster) throw new NetworkError('Refused', 'This is no master');
    },
  };
  const offer = compactedOffer.decode(await ask({}));
  // A broker with another history has other messages at the same queue offsets.
  const offset = Math.max(offer.logOffset, store.minOffset);
  const { epoch = -1, start: epochStart = -1 } = replication.epochAt(offset) ?? {};
  const header = { offset, epoch, epochStart };
  const { body } = await follower.client.request(address, COPY_LOG_RECORD, { header });
  source.requireWanted();
  if (store.rawLog.copyForRepair(offset)?.equals(body) !== true) return;
  // It may have removed values because of messages that an election has given up.
  const queues = offer.queues.filter(
    ({ queueId, reliedEnd, topic }) =>
      store.compaction.has(topic) && reliedEnd <= store.topic(topic).queue(queueId).nextOffset,
  );
  await store.compactedTransfer.complete({ ...offer, queues }, source);
}
