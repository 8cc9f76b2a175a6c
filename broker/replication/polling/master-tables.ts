/**
 * Fetches a whole table from a master that keeps no journal. Topics and groups are requested in pages.
 * RocketMQ up to 5.3.3 ignores the paging, and answers with all entries.
 *
 * Invariant: a result has every key of one version of the master's table. So the result shows
 * deletions, which a list of changes since a cursor would not show.
 */

import type { RemotingClient, TypedRow } from '../../../network/remoting/mod.ts';
import { type DataVersion, isSameVersion, versionText } from '../../../protocol/bodies/mod.ts';
import { type Address, type Clock, endOfTurn, NetworkError } from '../../../runtime/mod.ts';

/** RocketMQ's page sizes. The request for topics uses the first, the one for groups the second. */
const PAGE_SIZE = { maxTopicNum: 2000, maxGroupNum: 2000 };
/** Size limit of a table in a single answer: about 700,000 groups. A larger table is not copied. */
export const TABLE_BYTES_MAX = 256 * 1024 * 1024;
export const TABLE_MS = 30_000;

/** The master that this broker polls. It is valid as long as `isFollowed` returns true. */
export interface PolledMaster {
  readonly clock: Clock;
  readonly client: Pick<RemotingClient, 'request'>;
  readonly address: Address;
  readonly isFollowed: () => boolean;
}

type Page<Key extends string> = { dataVersion: DataVersion } & Record<Key, { size: number }>;
type Totals = { [Name in 'totalTopicNum' | 'totalGroupNum']?: number | undefined };

/** Fetches all pages of a table, all of the same version. Each answer has its entries under `key`. */
export async function fetchPages<Key extends string, T extends Page<Key>>(
  master: PolledMaster,
  row: TypedRow<object, Totals>,
  codec: { decodeInSlices(body: Buffer, key: string): Generator<'pause', T> },
  key: Key,
): Promise<T[]> {
  const fetch = async (page: object) => {
    const request = { header: page, timeoutMs: TABLE_MS };
    const { body, header } = await master.client.request(master.address, row, request);
    const table = await runFor(master, codec.decodeInSlices(body, key));
    return { table, size: table[key].size, total: header.totalTopicNum ?? header.totalGroupNum };
  };
  const pages: T[] = [];
  for (let first = 0; ;) {
    const version = pages[0]?.dataVersion;
    const dataVersion = version === undefined ? '' : versionText(version);
    const page = { ...PAGE_SIZE, topicSeq: first, groupSeq: first, dataVersion };
    const { table, size, total } = await fetch(page);
    if (total === undefined || size >= total) return [table];
    // If the table changes, fetch it in one piece. A change moves entries between pages, and starting
    // again might never end on a busy master.
    const hasChanged = version !== undefined && !isSameVersion(version, table.dataVersion);
    if (hasChanged || size === 0 || first + size > total) return [(await fetch({})).table];
    pages.push(table);
    first += size;
    if (first === total) return pages;
  }
}

/** Runs one slice per turn, so that sends are not delayed. Throws if the master changes. */
export async function runFor<T>(master: PolledMaster, slices: Generator<'pause', T>): Promise<T> {
  for (;;) {
    requireFollowed(master);
    const step = slices.next();
    if (step.done === true) return step.value;
    await endOfTurn(master.clock);
  }
}

/** Throws a `NetworkError` if this broker has become a master, or follows another master. */
export function requireFollowed(master: Pick<PolledMaster, 'isFollowed'>): void {
  if (master.isFollowed()) return;
  throw new NetworkError('Reset', 'Cannot use the answer: it is from a former master');
}
