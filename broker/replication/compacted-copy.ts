/**
 * Copies from the master what its log no longer has of compacted topics. A replica with an empty log
 * does this before it connects. So it has all keys before it can be in sync, or be elected.
 */
import { compactedOffer } from '../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Address, DiskError, NetworkError } from '../../runtime/mod.ts';
import { type OfferSource, StoreError } from '../../store/mod.ts';
import type { CopyParts } from './copied-tables.ts';

const TIMEOUT_MS = 10_000;
const EXPECTED = [DiskError, Failure, NetworkError, RemoteRefusal, StoreError];

/** Rejects with a `NetworkError` if an empty replica must try again. Others follow in any case. */
export async function copyCompacted(
  { client, log, store }: Pick<CopyParts, 'client' | 'log' | 'store'>,
  master: Address,
  isWanted: () => boolean,
): Promise<void> {
  const transfer = store.compactedTransfer;
  const isEmpty = store.appendedEnd === 0;
  if (!isEmpty && !transfer.isLacking) return;
  const ask = async (header: { topic?: string; queueId?: number; offset?: number }) => {
    const request = { header, timeoutMs: TIMEOUT_MS };
    const { body } = await client.request(master, brokerRequests.COPY_COMPACTED, request);
    source.requireWanted();
    return body;
  };
  const source: OfferSource = {
    fetch: ({ topic, queueId }, offset) => ask({ topic, queueId, offset }),
    requireWanted() {
      if (!isWanted()) throw new NetworkError('Refused', 'there is another master');
    },
  };
  try {
    const offer = compactedOffer.decode(await ask({}));
    await (isEmpty ? transfer.takeAll(offer, source) : transfer.complete(offer, source));
    log.info('Copied the compacted topics of the master', { queues: offer.queues.length });
  } catch (error) {
    if (!EXPECTED.some((kind) => error instanceof kind)) throw error;
    log.warn('Cannot copy the compacted topics of the master', { error });
    if (isEmpty) throw new NetworkError('Refused', 'The compacted topics are not copied');
  }
}
