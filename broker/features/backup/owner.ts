/**
 * Decides whether a group may add to the backups in its folder, and remove some.
 *
 * Each manifest names the servers of the group that wrote it. A broker that has none of them is of another
 * cluster, and is refused. The log alone cannot decide that: a copy of a store has the same log, and a
 * group that has lost its stores has another.
 *
 * Two clusters in separate networks can have the same addresses. A second log is then taken for a group
 * that has lost its stores, until the first log shows by another backup that it runs. Nothing is removed
 * while a second log has lately been in the folder, or while the store may be a copy (`store-place.ts`)
 * with another retention than its original.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import { formatAddress, type Runtime } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { type Backup, findManifest } from './catalog.ts';
import { addressOf, DISPUTE_MS, type StorePlace } from './store-place.ts';

/** What `MarkedLog` knows of the log's past. */
interface LogPast {
  readonly start: number;
  readonly hasEndOf: (backup: Backup) => boolean;
}

export function serversOf(config: BrokerConfig): string[] {
  const { controllerAddr, dLegerPeers, namesrvAddr } = config;
  const others = [...namesrvAddr, ...controllerAddr].map(formatAddress);
  return [addressOf(config), ...others, ...dLegerPeers.split(';').filter(Boolean)];
}

export class FolderOwner {
  readonly #runtime: Runtime;
  readonly #config: BrokerConfig;
  readonly #folder: string;
  readonly #place: StorePlace;
  /** The checksum of the newest backup whose manifest has named a server of this group. */
  #ownSum: string | undefined;

  constructor(runtime: Runtime, config: BrokerConfig, folder: string, place: StorePlace) {
    this.#runtime = runtime;
    this.#config = config;
    this.#folder = folder;
    this.#place = place;
    place.noteRetention(String(config.backupRetentionDays));
  }

  /** Rejects with a `BucketError`, also if another cluster has written the last backup. */
  async check(bucket: Bucket, backups: readonly Backup[]): Promise<void> {
    const last = backups.at(-1);
    if (last === undefined || last.sum === this.#ownSum) return;
    const { servers } = (await findManifest(bucket, last)) ?? {};
    if (servers === undefined) return;
    if (!serversOf(this.#config).some((server) => servers.includes(server))) {
      throw this.#refusal(`the broker ${servers[0]} of another cluster`);
    }
    this.#ownSum = last.sum;
  }

  /** If `check` could not learn the owner, the log must have a common past with the backups. */
  requireRelated(log: LogPast, backups: readonly Backup[]): void {
    const last = backups.at(-1);
    if (last === undefined || last.sum === this.#ownSum || log.start >= last.end) return;
    if (!backups.some(log.hasEndOf)) throw this.#refusal('another log');
  }

  /**
   * If another log has written since the last backup of this one, returns the time of that backup, for
   * the manifest. Rejects with a `BucketError` if the other log has resumed in that way, and so came first.
   */
  async findResumedMs(bucket: Bucket, log: LogPast, backups: readonly Backup[]) {
    const index = backups.findLastIndex(log.hasEndOf);
    const own = backups[index];
    const next = backups[index + 1];
    if (own === undefined || next === undefined) return undefined;
    const { resumedMs } = (await findManifest(bucket, next)) ?? {};
    const resumed = backups.find(({ timeMs }) => timeMs === resumedMs);
    if (resumed !== undefined && resumed.end > log.start && !log.hasEndOf(resumed)) {
      throw this.#refusal('another cluster that runs');
    }
    return own.timeMs;
  }

  /** Whether expired backups may be removed now. Rejects as `check` does. */
  async mayPrune(bucket: Bucket, backups: readonly Backup[]): Promise<boolean> {
    const { clock, log } = this.#runtime;
    await this.check(bucket, backups);
    const fork = backups.findLast(
      ({ followsMs, start }, index) => followsMs === 0 && start < (backups[index - 1]?.end ?? 0),
    );
    const untilMs = Math.max(this.#findDoubtMs(backups), fork?.timeMs ?? -Infinity) + DISPUTE_MS;
    if (untilMs <= clock.wallMs()) return backups.at(-1)?.sum === this.#ownSum;
    const text =
      'Expired backups stay for a week: the store is new at its place, or the log has changed';
    log.info(text, { folder: this.#folder });
    return false;
  }

  /** When the doubt began. The original of a copy would remove the same, if it has the same retention. */
  #findDoubtMs(backups: readonly Backup[]): number {
    const { sinceMs } = this.#place;
    const retentionMs = this.#place.noteRetention(String(this.#config.backupRetentionDays));
    const hasInherited = backups.some(({ timeMs }) => timeMs < sinceMs);
    return hasInherited ? Math.min(sinceMs, retentionMs) : -Infinity;
  }

  #refusal(owner: string): BucketError {
    return new BucketError(
      `Cannot use ${this.#folder}: it has the backups of ${owner}, so this broker writes and removes nothing. Give this cluster a backupId or a prefix of its own`,
    );
  }
}
