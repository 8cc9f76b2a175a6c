/** Asks the other brokers of the group about their logs and disks. */

import { RemoteRefusal, type RemotingClient } from '../../network/remoting/mod.ts';
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { type Address, NetworkError, SampledWarning, sleep } from '../../runtime/mod.ts';
import type { LinkParts } from './link.ts';

/** Runtime info key that marks a replica that needs a snapshot. A feeding broker cannot write one. */
export const NEEDS_SNAPSHOT = 'needsSnapshot';
/** Key in the runtime info for the broker's id. It is present while a name server knows the broker. */
export const LISTED_ID = 'listedBrokerId';
const ASK_MS = 200;
/** A disk this close to a threshold counts as filling up, because disks never fill exactly alike. */
const MARGIN_RATIO = 0.05;
/** How long a master waits for an unreachable broker, which may come back with free disk space. */
const AWAY_WAIT_MS = 60_000;
/** After this long without a check, the wait restarts: the broker may have been up in between. */
const AWAY_FORGET_MS = 3_600_000;
const WAITING =
  'This broker lacks its first log files or metadata, and waits for another to take over: start these brokers. To give up what only they have, give them empty stores';

/** Where the other brokers serve clients; undefined if that is not known now. */
export type Others = readonly { readonly address: string; readonly isDead?: boolean }[] | undefined;

interface Group extends Pick<LinkParts, 'runtime' | 'store'> {
  readonly client: RemotingClient;
}

/** Fetches the runtime info of any RocketMQ or Gantry broker; undefined if it does not answer. */
export async function askForFacts(client: RemotingClient, broker: Address | string) {
  const answer = client.request(broker, brokerRequests.GET_BROKER_RUNTIME_INFO, { header: {} });
  return await answer.then(({ body }) => kvTable.decode(body).table, withoutAnswer);
}

/** Resolves when no other broker has more data, or when this broker stops feeding (see `core.ts`). */
export async function whenNoneHasMore(
  group: Group,
  elections: { findOthers(): Promise<Others> },
  isFeeding: () => boolean,
): Promise<void> {
  const warning = new SampledWarning(group.runtime, WAITING);
  for (; isFeeding(); await sleep(group.runtime.clock, ASK_MS)) {
    const others = await elections.findOthers();
    const answers = (others ?? []).map(async ({ address }) => {
      const facts = await askForFacts(group.client, address);
      return facts === undefined || hasMore(facts, group.store.minOffset) ? [address] : [];
    });
    const awaited = (await Promise.all(answers)).flat();
    if (others !== undefined && awaited.length === 0) return;
    warning.raise({ brokers: awaited.join() || 'all' });
  }
}

function hasMore(facts: ReadonlyMap<string, string>, ownStart: number): boolean {
  const start = Number(facts.get('commitLogMinOffset'));
  const hasRecords = Number(facts.get('commitLogMaxOffset')) > Math.max(0, start);
  return hasRecords && (start < ownStart || !facts.has(NEEDS_SNAPSHOT));
}

/**
 * Tells an elected master whether it may remove log files early. This is allowed only if the whole
 * group is full. If only the master's disk is full, the master hands over instead. The group is full if
 * the disks of all brokers that answer are filling up, and these brokers are enough to acknowledge a
 * send.
 */
export function diskCounter(
  group: Group & { readonly driver: { readonly requiredCopies: number } },
  find: () => Promise<Others>,
) {
  let before = { away: '', sinceMs: 0, seenMs: 0 };
  const hasWaitedFor = (away: string): boolean => {
    const nowMs = group.runtime.clock.monotonicMs();
    const isSame = away === before.away && nowMs - before.seenMs < AWAY_FORGET_MS;
    before = { away, sinceMs: isSame ? before.sinceMs : nowMs, seenMs: nowMs };
    return away === '' || nowMs - before.sinceMs >= AWAY_WAIT_MS;
  };
  return async () => {
    const others = await find();
    if (others === undefined) return undefined;
    const answers = others.map(async (it) => (it.isDead ? 'away' : diskOf(group, it.address)));
    const disks = await Promise.all(answers);
    const away = others.filter((_, at) => disks[at] === 'away').map(({ address }) => address);
    const hasWaited = hasWaitedFor(away.toSorted().join());
    const areEnough = 1 + others.length - away.length >= group.driver.requiredCopies;
    return {
      isGroupFull: hasWaited && !disks.includes('hasRoom') && areEnough,
      isAnyFull: disks.includes('isFull'),
      notFull: disks.filter((disk) => disk !== 'isFull').length,
    };
  };
}

/** The state of another broker's disk. Bytes that it must still copy from here count as used. */
export async function diskOf({ client, store }: Group, address: string) {
  const facts = await askForFacts(client, address);
  if (facts === undefined) return 'away';
  const start = Math.max(Number(facts.get('commitLogMinOffset')), store.minOffset);
  const sharedBytes = Math.max(0, Number(facts.get('commitLogMaxOffset')) - start);
  const missingRatio = (store.writtenEnd - store.minOffset - sharedBytes) / totalBytesOf(facts);
  const usedRatio = Math.max(
    Number(facts.get('commitLogDiskRatio')) + missingRatio,
    Number(facts.get('consumeQueueDiskRatio')),
  );
  if (usedRatio > store.refuseRatio) return 'isFull';
  return usedRatio > store.forcedCleaningRatio - MARGIN_RATIO ? 'fillsUp' : 'hasRoom';
}

/** Parses the total from a text such as `Total : 9.8 GiB, Free : 1.2 GiB.`; infinite if missing. */
function totalBytesOf(facts: ReadonlyMap<string, string>): number {
  const [, count, unit] =
    /([\d.]+) ([BKMGTPE])/.exec(facts.get('commitLogDirCapacity') ?? '') ?? [];
  if (unit === undefined) return Number.POSITIVE_INFINITY;
  return Number(count) * 1024 ** 'BKMGTPE'.indexOf(unit);
}

export function requireExpected(error: unknown): Error {
  if (error instanceof RemoteRefusal || error instanceof NetworkError) return error;
  throw error;
}

export const withoutAnswer = (error: unknown): undefined => void requireExpected(error);
