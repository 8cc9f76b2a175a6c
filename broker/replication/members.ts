/** Asks the other brokers of the group about their logs and disks. */
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { RemoteRefusal, type RemotingClient } from '../../remoting/mod.ts';
import { type Address, NetworkError, SampledWarning, sleep } from '../../runtime/mod.ts';
import type { LinkParts } from './link.ts';

/** In the runtime info of a replica that cannot follow without a snapshot, and so cannot be fed. */
export const NEEDS_SNAPSHOT = 'needsSnapshot';
/** Also in the runtime info: the id of a broker, while a name server knows the broker. */
export const LISTED_ID = 'listedBrokerId';
const ASK_MS = 200;
/** Equal disks do not reach a level at the same time. A disk this close to it counts as filling up. */
const MARGIN_RATIO = 0.05;
/** How long a master waits for a broker that is away: it may be restarting, and have room. */
const AWAY_WAIT_MS = 60_000;
/** After this time without a check, the wait begins again: the broker may have been back. */
const AWAY_FORGET_MS = 3_600_000;
const WAITING =
  'This broker lacks its first log files or metadata, and waits for another to take over: start these brokers. To give up what only they have, give them empty stores';

/** Where the other brokers serve clients; undefined if that is not known now. */
export type Others = readonly { readonly address: string; readonly isDead?: boolean }[] | undefined;

interface Group extends Pick<LinkParts, 'runtime' | 'store'> {
  readonly client: RemotingClient;
  readonly requiredCopies: number;
  readonly findOthers: () => Promise<Others>;
}

/** Undefined without an answer. RocketMQ and all versions of Gantry know the request. */
export async function askForFacts(client: RemotingClient, broker: Address | string) {
  const answer = client.request(broker, brokerRequests.GET_BROKER_RUNTIME_INFO, { header: {} });
  return await answer.then(({ body }) => kvTable.decode(body).table, withoutAnswer);
}

/** For a broker that only feeds its replicas (`core.ts`). It also resolves when the feeding ends. */
export async function whenNoneHasMore(group: Group, isFeeding: () => boolean): Promise<void> {
  const warning = new SampledWarning(group.runtime, WAITING);
  for (; isFeeding(); await sleep(group.runtime.clock, ASK_MS)) {
    const others = await group.findOthers();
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
 * Tells an elected master whether it may remove files early. A single full disk must not cause that, so
 * the master may only if the other disks are filling up too. Otherwise it hands over when it is full. A
 * group is full if the disks of all brokers that answer are filling up, and enough answer for a send.
 */
export function diskCounter(group: Group, find = group.findOthers) {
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
    const areEnough = 1 + others.length - away.length >= group.requiredCopies;
    return {
      isGroupFull: hasWaited && !disks.includes('hasRoom') && areEnough,
      isAnyFull: disks.includes('isFull'),
      notFull: disks.filter((disk) => disk !== 'isFull').length,
    };
  };
}

/** The part of this log that the other broker has removed, or not copied yet, counts as used. */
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

/** From a text such as `Total : 9.8 GiB, Free : 1.2 GiB.`; infinite if there is none. */
function totalBytesOf(facts: ReadonlyMap<string, string>): number {
  const [, count, unit] =
    /([\d.]+) ([BKMGTPE])/.exec(facts.get('commitLogDirCapacity') ?? '') ?? [];
  if (unit === undefined) return Number.POSITIVE_INFINITY;
  return Number(count) * 1024 ** 'BKMGTPE'.indexOf(unit);
}

/** Returns `error` if it is a refusal or a network error; otherwise throws it. */
export function requireExpected(error: unknown): Error {
  if (error instanceof RemoteRefusal || error instanceof NetworkError) return error;
  throw error;
}

export const withoutAnswer = (error: unknown): undefined => void requireExpected(error);
