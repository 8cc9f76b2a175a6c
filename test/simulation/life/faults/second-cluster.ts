/**
 * A cluster of one broker with the names, the settings and the bucket of another cluster. Neither may
 * remove or replace an object with messages that the other one wrote.
 */
import { assert } from '../../../../runtime/mod.ts';
import type { MemoryBucket } from '../../../s3/memory-bucket.ts';
import { STORE } from '../../clusters/servers.ts';
import type { Host } from '../../host.ts';
import { Cluster, LOG_FILE_BYTES, quorumOf } from '../cluster.ts';
import type { Stage } from '../stage.ts';
import { passUntil } from './fault.ts';

/** Backups have their own guard. The name servers are those of the first cluster. */
const OWN_SETTINGS = ['backupEndpoint=', 'namesrvAddr=', 'brokerRole=ASYNC_MASTER'];
const REFUSALS_MAX = 40;
const SILENT_CHECKPOINTS_MAX = 30;

export class SecondCluster extends Cluster {
  readonly #stage: Stage;
  readonly #shared: MemoryBucket;
  readonly #host: Host;
  /** The objects with content that it has written and not removed. */
  readonly #own = new Set<string>();

  constructor(first: Cluster, stage: Stage) {
    const name = `second${Math.floor(first.simulation.nowMs)}`;
    const hosts = { beside: first, machines: [name], operator: `${name}operator` };
    super(hosts, first.version, first.modeName === 'controllers' ? [`${name}controller`] : []);
    assert(first.bucket !== undefined, 'a life with a bucket');
    [this.#stage, this.#shared, this.#host] = [stage, first.bucket, this.configuredMaster];
    [this.modeName, this.members, this.durability] = [first.modeName, 1, quorumOf(1)];
    if (first.admin !== undefined) this.requireUsers();
    this.settings.push(...first.settings, ...OWN_SETTINGS);
    this.bucket = this.#watch(first.bucket);
  }

  async open(store: ReturnType<Host['snapshot']> | undefined): Promise<void> {
    this.#host.replaceDisk(store);
    // As a broker advises if its members have changed.
    for (const path of this.#host.filesIn(STORE).filter((one) => one.endsWith('/currterm'))) {
      await this.simulation.settle(this.#host.boot().disk.remove(path));
      this.#host.kill();
    }
    this.grow(1);
    await this.simulation.run(5000, () => this.brokerOn(this.#host)?.role.isMaster === true);
  }

  /** Its log grows beyond `end`, unless it refuses messages. */
  async sendPast(end: number): Promise<void> {
    const client = this.#stage.connectTo(() => [this.#host]);
    const body = '.'.repeat(LOG_FILE_BYTES / 4);
    for (
      let refusals = 0;
      refusals < REFUSALS_MAX && this.endOf(this.#host) < end + 2 * LOG_FILE_BYTES;
    ) {
      this.#stage.keepBusy(100);
      if ((await this.simulation.settle(client.send('trials', body))) === undefined) refusals++;
    }
  }

  /** A person removes the cluster, its objects, and the note of the dispute. */
  async close(): Promise<void> {
    const { objects } = this.#shared;
    for (const host of [this.#host, ...this.controllers]) host.kill();
    for (const key of this.#own) {
      if (objects.delete(key)) continue;
      this.#stage.complain(`the first cluster removes ${key} of the second`);
    }
    // Until the first cluster notices the silence, it would write of the dispute again.
    const isForgotten = (): boolean =>
      this.#shared.keys(`_${this.#host.address}:`).every(isDispute);
    await passUntil(this, isForgotten, SILENT_CHECKPOINTS_MAX);
    for (const key of this.#shared.keys('/owners/').filter(isDispute)) objects.delete(key);
  }

  /** The same objects, without faults. */
  #watch(shared: MemoryBucket): MemoryBucket {
    const requireOwn = (verb: string, key: string): void => {
      if (this.#own.has(key) || !hasContent(shared, key)) return;
      this.#stage.complain(`a second cluster ${verb} ${key} of the first`);
    };
    const reliable: MemoryBucket = Object.assign(Object.create(shared), {
      faultOf: () => undefined,
    });
    const openedBy: MemoryBucket['openedBy'] = (...opener) => {
      const bucket = reliable.openedBy(...opener);
      return {
        ...bucket,
        write: async (key, ...rest) => {
          requireOwn('replaces', key);
          await bucket.write(key, ...rest);
          if (hasContent(shared, key)) this.#own.add(key);
        },
        remove: async (key) => {
          requireOwn('removes', key);
          await bucket.remove(key);
          this.#own.delete(key);
        },
      };
    };
    return Object.assign(Object.create(shared), { openedBy });
  }
}

function isDispute(key: string): boolean {
  return key.includes('/owners/dispute_');
}

function hasContent({ objects }: MemoryBucket, key: string): boolean {
  return (objects.get(key)?.bytes.length ?? 0) > 0;
}
