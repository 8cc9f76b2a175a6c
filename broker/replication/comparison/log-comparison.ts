/**
 * Finds out how much of this log the master also has. If the epochs do not show this, whole records are
 * compared, and the common part ends before the first record that differs.
 *
 * A master returns journal records only on a connection that has sent PREPARE_REPLICA.
 */

import {
  INTERNAL_ERROR,
  RemoteRefusal,
  type RemotingClient,
} from '../../../network/remoting/mod.ts';
import { epochCache } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, RECORD, responseCodes, WITHHELD_RECORD } from '../../../protocol/mod.ts';
import { type Address, NetworkError } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import type { LogHistory } from '../epochs.ts';

export interface Readers {
  readonly client: Pick<RemotingClient, 'request'>;
  readonly store: LogStore;
}

export async function askForHistory({ client }: Readers, master: Address): Promise<LogHistory> {
  const { GET_BROKER_EPOCH_CACHE: row } = brokerRequests;
  const { body } = await client.request(master, row, { header: {} });
  const { brokerId, epochList, maxOffset: end } = epochCache.decode(body);
  // Compare only with the master. A former master's shorter log would cause a wrong truncation.
  if (brokerId !== 0) throw new NetworkError('Refused', 'it is not the master');
  return { epochs: epochList.map(({ epoch, startOffset: start }) => ({ epoch, start })), end };
}

/** The end of the last record that both logs have; undefined if there is none. */
export async function findCommonEnd(parts: Readers, master: Address): Promise<number | undefined> {
  const { store } = parts;
  const last = store.rawLog.lastRecord();
  if (last === undefined || (await isShared(parts, master, last))) return store.writtenEnd;
  for (const file of store.rawLog.fileStarts.toReversed()) {
    if (!(await isShared(parts, master, store.rawLog.skipHeader(file)))) continue;
    const starts = store.rawLog.recordStarts(file);
    let shared = 0;
    let different = starts.length;
    while (different - shared > 1) {
      const middle = Math.floor((shared + different) / 2);
      if (await isShared(parts, master, starts[middle] ?? file)) shared = middle;
      else different = middle;
    }
    return store.rawLog.recordEnd(starts[shared] ?? file);
  }
  return undefined;
}

export async function isShared(parts: Readers, master: Address, offset: number): Promise<boolean> {
  const pair = await findBoth(parts, master, offset);
  return pair?.ours.equals(pair.theirs) === true;
}

/** Whether both logs still have their first record, and the two differ in size, checksum or times. */
export async function hasOtherStart(parts: Readers, master: Address): Promise<boolean> {
  const pair = await findBoth(parts, master, parts.store.rawLog.skipHeader(0));
  const headOf = (record: Buffer): Buffer => record.subarray(0, RECORD.storeHost);
  return pair !== undefined && !headOf(pair.ours).equals(headOf(pair.theirs));
}

async function findBoth({ client, store }: Readers, master: Address, offset: number) {
  const ours = store.rawLog.findRecord(offset);
  if (ours === undefined && store.rawLog.check(offset)) {
    throw new NetworkError('Refused', `the record at ${offset} is being repaired`);
  }
  if (ours === undefined) return undefined;
  try {
    const { VIEW_MESSAGE_BY_ID: row } = brokerRequests;
    return { ours, theirs: (await client.request(master, row, { header: { offset } })).body };
  } catch (error) {
    if (!(error instanceof RemoteRefusal)) throw error;
    if (mayHaveRecord(error)) throw new NetworkError('Refused', error.message);
    return undefined;
  }
}

/**
 * Whether the master may have the record despite this refusal. The master may have failed to search for
 * the record, or may hide it from a new connection.
 */
function mayHaveRecord({ answer: { code, remark = '' } }: RemoteRefusal): boolean {
  const { NO_PERMISSION, SYSTEM_BUSY } = responseCodes;
  if (code === SYSTEM_BUSY || code === NO_PERMISSION) return true;
  return remark === INTERNAL_ERROR.remark || remark.endsWith(WITHHELD_RECORD);
}
