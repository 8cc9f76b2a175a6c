/**
 * Copies those messages of compacted topics that have left the master's log. A replica with an empty
 * log does this before it connects. So the replica has all keys before it can be in sync or be elected.
 */
import { compactedOffer } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { type Address, type Log, NetworkError } from '../../../runtime/mod.ts';
import type { OfferSource, ReplicaStore } from '../../../store/mod.ts';
import { reasonOf } from '../link.ts';
import { type PolledMaster, requireFollowed } from '../polling/master-tables.ts';

const TIMEOUT_MS = 10_000;
const { COPY_COMPACTED: row } = brokerRequests;

type Header = { readonly topic?: string; readonly queueId?: number; readonly offset?: number };

/** Sends one request through `ask`, and chooses the timeout for it. */
export type FetchCompacted = (
  ask: (header: Header, timeoutMs: number) => Promise<Buffer>,
  header: Header,
  requireWanted: () => void,
) => Promise<Buffer>;

interface Source extends Pick<PolledMaster, 'client' | 'isFollowed'> {
  readonly address: Address | string;
  readonly fetch?: FetchCompacted | undefined;
}

/** If the copy fails, throws a `NetworkError` if this log is empty. Otherwise only logs a warning. */
export async function copyCompacted(master: Source, store: ReplicaStore, log: Log) {
  const transfer = store.compactedTransfer;
  const isEmpty = store.appendedEnd === 0;
  if (!isEmpty && !transfer.isLacking) return;
  try {
    const { offer, source } = await askForOffer(master);
    await (isEmpty ? transfer.takeAll(offer, source) : transfer.complete(offer, source));
    log.info('Copied the compacted topics of the master', { queues: offer.queues.length });
  } catch (error) {
    log.warn('Cannot copy the compacted topics of the master', { reason: reasonOf(error) });
    if (isEmpty) throw new NetworkError('Refused', 'The compacted topics are not copied');
  }
}

export async function askForOffer(from: Source) {
  const { address, client, fetch = (call, header) => call(header, TIMEOUT_MS) } = from;
  const request = async (header: Header, timeoutMs: number): Promise<Buffer> =>
    (await client.request(address, row, { header, timeoutMs })).body;
  const ask = async (header: Header): Promise<Buffer> => {
    const body = await fetch(request, header, () => requireFollowed(from));
    source.requireWanted();
    return body;
  };
  const source: OfferSource = {
    fetch: ({ topic, queueId }, offset) => ask({ topic, queueId, offset }),
    requireWanted: () => requireFollowed(from),
  };
  return { offer: compactedOffer.decode(await ask({})), source };
}
