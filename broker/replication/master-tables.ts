/**
 * Fetches a whole table from a master without a journal. Topics and groups are asked for in pages.
 * RocketMQ up to 5.3.3 and Gantry 0.1 ignore that, and answer with all entries.
 *
 * Invariant: a result has every key that the master had at one version. So it shows deletions, which
 * a list of the changes since a cursor would not.
 */
import {
  type DataVersion,
  isSameVersion,
  subscriptionGroupTable,
  topicConfigTable,
  versionText,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import { type Address, type Clock, endOfTurn, NetworkError } from '../../runtime/mod.ts';

/** RocketMQ's own page size. */
const PAGE_ENTRIES = 2000;
/** For a table that comes in one answer: about 700,000 groups. A larger one is not copied. */
export const TABLE_BYTES_MAX = 256 * 1024 * 1024;
export const TABLE_MS = 30_000;

/** A master, for as long as this broker follows it. */
export interface PolledMaster {
  readonly clock: Clock;
  readonly client: Pick<RemotingClient, 'request'>;
  readonly address: Address;
  readonly isFollowed: () => boolean;
}

interface Page<T> {
  readonly table: T;
  readonly size: number;
  /** The size of the whole table; undefined if the master knows no pages. */
  readonly total: number | undefined;
}

/** The pages of the table, all of the same version. */
export function fetchTopics(master: PolledMaster) {
  return fetchPages(async (topicSeq, maxTopicNum, dataVersion) => {
    const { GET_ALL_TOPIC_CONFIG: row } = brokerRequests;
    const request = { header: { topicSeq, maxTopicNum, dataVersion }, timeoutMs: TABLE_MS };
    const { body, header } = await master.client.request(master.address, row, request);
    const table = await runFor(master, topicConfigTable.decodeInSlices(body, 'topicConfigTable'));
    return { table, size: table.topicConfigTable.size, total: header.totalTopicNum };
  });
}

export function fetchGroups(master: PolledMaster) {
  return fetchPages(async (groupSeq, maxGroupNum, dataVersion) => {
    const { GET_ALL_SUBSCRIPTIONGROUP_CONFIG: row } = brokerRequests;
    const request = { header: { groupSeq, maxGroupNum, dataVersion }, timeoutMs: TABLE_MS };
    const { body, header } = await master.client.request(master.address, row, request);
    const slices = subscriptionGroupTable.decodeInSlices(body, 'subscriptionGroupTable');
    const table = await runFor(master, slices);
    return { table, size: table.subscriptionGroupTable.size, total: header.totalGroupNum };
  });
}

/** Runs one slice in each turn, because senders may wait for this slave. See `requireFollowed`. */
export async function runFor<T>(master: PolledMaster, slices: Generator<'pause', T>): Promise<T> {
  for (;;) {
    requireFollowed(master);
    const step = slices.next();
    if (step.done === true) return step.value;
    await endOfTurn(master.clock);
  }
}

/** Throws a `NetworkError` if this broker has become a master, or has another one. */
export function requireFollowed(master: PolledMaster): void {
  if (master.isFollowed()) return;
  throw new NetworkError('Reset', 'Cannot use the answer: it is from a former master');
}

/** Without arguments, `fetch` gets the whole table. */
async function fetchPages<T extends { readonly dataVersion: DataVersion }>(
  fetch: (first?: number, count?: number, dataVersion?: string) => Promise<Page<T>>,
): Promise<T[]> {
  const pages: T[] = [];
  for (let first = 0; ; ) {
    const version = pages[0]?.dataVersion;
    const dataVersion = version === undefined ? '' : versionText(version);
    const { table, size, total } = await fetch(first, PAGE_ENTRIES, dataVersion);
    if (total === undefined || size >= total) return [table];
    // A change moves entries between pages. Beginning again might never end on a busy master.
    const hasChanged = version !== undefined && !isSameVersion(version, table.dataVersion);
    if (hasChanged || size === 0 || first + size > total) return [(await fetch()).table];
    pages.push(table);
    first += size;
    if (first === total) return pages;
  }
}
