/**
 * Tells an elected master whether it may remove files early. One full disk must remove nothing, so it
 * may only if the other disks are filling up too. Otherwise it hands over when it is full.
 */
import { askForFacts } from '../replication/members.ts';
import type { Replication } from '../replication/replication.ts';

/** Equal disks do not reach a level at the same time. One this close to it counts as filling up. */
const MARGIN_RATIO = 0.05;
/** How long a master waits for a broker that is away: it may be restarting, and have room. */
const AWAY_WAIT_MS = 60_000;
/** After this time without a check, the wait begins again: the broker may have been back. */
const AWAY_FORGET_MS = 3_600_000;

/** A group is full if the disks of all brokers that answer are filling up, and enough answer for a send. */
export function diskCounter(replication: Replication, find = replication.findOthers) {
  let before = { away: '', sinceMs: 0, seenMs: 0 };
  const hasWaitedFor = (away: string): boolean => {
    const nowMs = replication.runtime.clock.monotonicMs();
    const isSame = away === before.away && nowMs - before.seenMs < AWAY_FORGET_MS;
    before = { away, sinceMs: isSame ? before.sinceMs : nowMs, seenMs: nowMs };
    return away === '' || nowMs - before.sinceMs >= AWAY_WAIT_MS;
  };
  return async () => {
    const others = await find();
    if (others === undefined) return undefined;
    const answers = others.map(async (it) =>
      it.isDead ? 'away' : diskOf(replication, it.address),
    );
    const disks = await Promise.all(answers);
    const away = others.filter((_, at) => disks[at] === 'away').map(({ address }) => address);
    const hasWaited = hasWaitedFor(away.toSorted().join());
    const areEnough = 1 + others.length - away.length >= replication.requiredCopies;
    return {
      isGroupFull: hasWaited && !disks.includes('hasRoom') && areEnough,
      isAnyFull: disks.includes('isFull'),
      notFull: disks.filter((disk) => disk !== 'isFull').length,
    };
  };
}

/** The part of this log that the other broker has removed, or not copied yet, counts as used. */
async function diskOf({ client, store }: Replication, address: string) {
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
