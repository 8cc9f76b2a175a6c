/**
 * Tells an elected master whether it may remove files early. One full disk must remove nothing, so it
 * may only if the other disks are filling up too. Otherwise it hands over when it is full.
 */
import type { RemotingClient } from '../../remoting/mod.ts';
import { askForFacts } from '../replication/broker-facts.ts';
import type { FindOthers, GroupDisks, OtherBroker } from '../replication/elections.ts';
import type { Replication } from '../replication/replication.ts';
import { requireExpected } from './controllers.ts';

/** Equal disks do not reach a level at the same time. One this close to it counts as filling up. */
const MARGIN_RATIO = 0.05;
/** How long a master waits for a broker that is away: it may be restarting, and have room. */
const AWAY_WAIT_MS = 60_000;
/** After this time without a check, the wait begins again: the broker may have been back. */
const AWAY_FORGET_MS = 3_600_000;

export class ForcedCleaning {
  readonly #replication: Replication;
  readonly #client: RemotingClient;
  readonly #findOthers: FindOthers;
  /** As they were last known. An earlier epoch may have had fewer. */
  #known: { epoch: number; others: readonly OtherBroker[] | undefined } | undefined;
  #away = { addresses: '', sinceMs: 0, seenMs: 0 };

  constructor(replication: Replication, client: RemotingClient, findOthers: FindOthers) {
    this.#replication = replication;
    this.#client = client;
    this.#findOthers = findOthers;
  }

  /** Whether enough other brokers have room for a send, or may return with room. */
  async mayOthersServe(): Promise<boolean> {
    const disks = await this.countDisks();
    const needed = Math.max(1, this.#replication.requiredCopies);
    return disks === undefined || (!disks.isGroupFull && disks.notFull >= needed);
  }

  /** A group is full if the disks of all brokers that answer are filling up, and enough answer for a send. */
  async countDisks(): Promise<GroupDisks | undefined> {
    const others = await this.findOthers();
    if (others === undefined) return undefined;
    const disks = await Promise.all(others.map((other) => this.#diskOf(other)));
    const away = others.filter((_, at) => disks[at] === 'away').map(({ address }) => address);
    const hasWaited = this.#hasWaitedFor(away.toSorted().join());
    const areEnough = 1 + others.length - away.length >= this.#replication.requiredCopies;
    return {
      isGroupFull: hasWaited && !disks.includes('hasRoom') && areEnough,
      isAnyFull: disks.includes('isFull'),
      notFull: disks.filter((disk) => disk !== 'isFull').length,
    };
  }

  #hasWaitedFor(addresses: string): boolean {
    const nowMs = this.#replication.runtime.clock.monotonicMs();
    const before = this.#away;
    const isSame = addresses === before.addresses && nowMs - before.seenMs < AWAY_FORGET_MS;
    this.#away = { addresses, sinceMs: isSame ? before.sinceMs : nowMs, seenMs: nowMs };
    return addresses === '' || nowMs - this.#away.sinceMs >= AWAY_WAIT_MS;
  }

  /** Call it also when the group changes: later the controllers may be away. */
  async findOthers(): ReturnType<FindOthers> {
    const { epoch } = this.#replication.core;
    const others = await this.#findOthers().catch(requireExpected);
    if (!(others instanceof Error)) this.#known = { epoch, others };
    return this.#known?.epoch === epoch ? this.#known.others : undefined;
  }

  /** The part of this log that the other broker has removed, or not copied yet, counts as used. */
  async #diskOf(other: OtherBroker): Promise<'away' | 'fillsUp' | 'hasRoom' | 'isFull'> {
    const { store } = this.#replication;
    if (other.isDead) return 'away';
    const facts = await askForFacts(this.#client, other.address).catch(requireExpected);
    if (facts instanceof Error) return 'away';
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
}

/** From a text such as `Total : 9.8 GiB, Free : 1.2 GiB.`; infinite if there is none. */
function totalBytesOf(facts: ReadonlyMap<string, string>): number {
  const [, count, unit] =
    /([\d.]+) ([BKMGTPE])/.exec(facts.get('commitLogDirCapacity') ?? '') ?? [];
  if (unit === undefined) return Number.POSITIVE_INFINITY;
  return Number(count) * 1024 ** 'BKMGTPE'.indexOf(unit);
}
