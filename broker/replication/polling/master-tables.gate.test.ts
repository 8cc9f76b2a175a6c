import { expect, test } from 'vitest';
import { subscriptionGroupConfig, subscriptionGroupTable } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { pageOf } from '../../tables/files/pages.ts';
import { fetchPages, type PolledMaster } from './master-tables.ts';

const COUNT = 4500;

interface Asked {
  readonly groupSeq?: number;
  readonly maxGroupNum?: number;
  readonly dataVersion?: string;
}

interface Kind {
  /** The most entries that it puts into a page; absent if it knows no pages. */
  readonly pageMax?: number;
  readonly hasTotal?: boolean;
  /** It deletes its first group before this request, counted from 1. */
  readonly changesAt?: number;
}

/** Fetches the groups of a master; expects to get them all, and returns the number of requests. */
async function requestsFor({ pageMax, hasTotal = true, changesAt }: Kind): Promise<number> {
  const config = subscriptionGroupConfig.fallback();
  const groups = new Map(Array.from({ length: COUNT }, (_, at) => [`g${at}`, config]));
  const dataVersion = { counter: 1, stateVersion: 0, timestamp: 7 };
  let count = 0;
  const request = (_: unknown, __: unknown, { header }: { readonly header: Asked }) => {
    if (++count === changesAt && groups.delete('g0')) dataVersion.counter++;
    // Like RocketMQ, it begins again unless it is told its present version.
    const first = header.dataVersion === JSON.stringify(dataVersion) ? header.groupSeq : 0;
    const page = pageOf(groups, first, Math.min(header.maxGroupNum ?? 0, pageMax ?? 0));
    const table = { dataVersion, forbiddenTable: new Map(), subscriptionGroupTable: page };
    const totalGroupNum = hasTotal ? groups.size : undefined;
    const body = subscriptionGroupTable.encode(table);
    return Promise.resolve({ header: { totalGroupNum }, body });
  };
  await simulated(1, async ({ clock }) => {
    const master = { clock, client: { request }, isFollowed: () => true };
    const pages = await fetchPages(
      master as unknown as PolledMaster,
      brokerRequests.GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
      subscriptionGroupTable,
      'subscriptionGroupTable',
    );
    const names = pages.flatMap((page) => [...page.subscriptionGroupTable.keys()]);
    expect(names).toEqual([...groups.keys()]);
  });
  return count;
}

test.each([
  ['pages as asked', { pageMax: 5000 }, 3],
  ['makes smaller pages', { pageMax: 1000 }, 5],
  ['knows no pages', { hasTotal: false }, 1],
  ['knows no pages but tells the total', {}, 1],
  ['changes its table between pages', { pageMax: 1000, changesAt: 2 }, 3],
])('a slave gets all groups of a master that %s', async (_, kind, requests) => {
  expect(await requestsFor(kind)).toBe(requests);
});
