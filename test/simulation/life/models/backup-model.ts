/** The group backs itself up all the time. In the end, a broker that is restored has every message. */
import { listBackups } from '../../../../broker/mod.ts';
import { MemoryBucket } from '../../../s3/memory-bucket.ts';
import type { Host } from '../../host.ts';
import type { Stage } from '../stage.ts';
import { MessageModel } from './message-model.ts';
import { streams } from './streams.ts';

export const RESTORING = [
  'restoreEndpoint=s3',
  'restoreCluster=DefaultCluster',
  'restoreGroup=group',
];
/** A backup that has failed is tried again after some time. */
const BACKUP_MS = 120_000;

export class BackupModel extends MessageModel {
  /** The settings of the restored broker. It is open, so it must say so for a secured group. */
  readonly restoring = [...RESTORING, 'brokerClusterName=copy', 'authenticationEnabled=false'];
  restored: Host | undefined;
  /** A restore needs that after the log of the backups was given up. */
  namesTime = false;
  readonly #stage: Stage;
  readonly #bucket = new MemoryBucket();

  constructor(stage: Stage) {
    super(stage.complain, streams.archived, {
      isSingle: stage.cluster.modeName === 'single',
      elections: () => stage.cluster.elections,
      repeatsMax: () => 0,
    });
    this.#stage = stage;
    stage.cluster.bucket = this.#bucket;
  }

  override get worked(): number {
    return this.#bucket.writes.length === 0 ? 0 : super.worked;
  }

  /** Waits for one that has the present log. */
  async requireBackup(): Promise<void> {
    const { cluster, runtime } = this.#stage;
    const logEnd = cluster.endOf(cluster.master);
    const bucket = this.#bucket.openedBy('model', runtime.clock);
    const sinceMs = this.namesTime ? runtime.clock.wallMs() : 0;
    const isBackedUp = async (): Promise<boolean> => {
      const all = await listBackups(bucket, 'DefaultCluster');
      const found = all.find(({ end, timeMs }) => end >= logEnd && timeMs >= sinceMs);
      if (found && this.namesTime) {
        this.restoring.push(`restoreUntil=${new Date(found.timeMs).toISOString()}`);
      }
      return found !== undefined;
    };
    await cluster.require('a backup is taken', isBackedUp, BACKUP_MS);
  }

  override async finish(): Promise<void> {
    const { cluster, connectTo } = this.#stage;
    await this.requireBackup();
    const restored = cluster.startOutside('restored', this.restoring);
    this.restored = restored;
    const audit = this.audit(connectTo(() => [restored]));
    await this.#stage.complete('the restored broker shows its messages', audit);
  }
}
