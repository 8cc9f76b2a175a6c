/** Simulated brokers that share a bucket, alone or as a group with controllers. */
import {
  type Broker,
  brokerSchema,
  listBackups,
  startBroker,
  type TierThreads,
} from '../../broker/mod.ts';
import type { Bucket } from '../../network/bucket/mod.ts';
import { kvTable } from '../../protocol/bodies/mod.ts';
import { type brokerRequests, type Command, decodeRecords } from '../../protocol/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import {
  type brokerProgram,
  controllerProgram,
  STORE,
  writtenOf,
} from '../simulation/clusters/servers.ts';
import { Cluster, LOG_FILE_BYTES, ONE_CONTROLLER } from '../simulation/life/cluster.ts';
import { type Fields, GroupClient, pullOf } from '../simulation/life/group-client.ts';
import type { Host } from '../simulation/mod.ts';
import { age } from '../stores/aging.ts';
import { MemoryBucket } from './memory-bucket.ts';

/** Backups are taken only on request. */
export const BACKED_UP = ['backupEndpoint=s3', 'backupId=one', 'backupSchedule=0 0 29 2 *'];

const ALONE = [
  'brokerName=group',
  'messageDelayLevel=1s 20s',
  `mappedFileSizeCommitLog=${LOG_FILE_BYTES}`,
  'maxMessageSize=32768',
  'mappedFileSizeConsumeQueue=2000',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

export class BackupWorld extends Cluster {
  override readonly bucket = new MemoryBucket();
  /** For the brokers of the group that start from now on. */
  groupSettings: readonly string[] = BACKED_UP;
  threadsOf: ((runtime: Runtime, open: () => Promise<Bucket>) => TierThreads) | undefined;
  #target = '';
  readonly #runtime = this.simulation.host('client').boot();
  readonly #client = new GroupClient(this.#runtime, () => [this.#target]);
  readonly #alone = new Map<Host, Broker>();
  #hosts = 0;

  constructor(seed = 1) {
    super(seed, undefined, ONE_CONTROLLER);
    this.version = {
      controllerProgram,
      brokerProgram: (host, settings, onStarted) =>
        this.#program(host, [...settings, ...this.groupSettings], onStarted),
    };
  }

  get nowMs(): number {
    return this.#runtime.clock.wallMs();
  }

  /** Starts a broker without controllers; rejects if it does not start. */
  async startAlone(settings: readonly string[], host = this.newHost()): Promise<Host> {
    // Clients notice that an earlier process has ended.
    await this.simulation.run(100);
    const main = this.#program(host, [...ALONE, ...settings], (it) => this.#alone.set(host, it));
    await this.simulation.settle(Promise.resolve(main(host.boot())));
    return host;
  }

  /** Time passes for a broker without controllers. */
  age(host: Host, byMs: number): void {
    age(host, this.aloneOn(host).store, byMs);
  }

  aloneOn(host: Host): Broker {
    return this.#alone.get(host) as Broker;
  }

  newHost(): Host {
    return this.simulation.host(`alone${this.#hosts++}`);
  }

  /** The options with which a broker restores the group of this world. */
  restoring(untilMs?: number): string[] {
    const until = untilMs === undefined ? '' : new Date(untilMs).toISOString();
    const origin = ['restoreCluster=DefaultCluster', 'restoreGroup=group'];
    return ['restoreEndpoint=s3', ...origin, `restoreUntil=${until}`, 'brokerClusterName=copy'];
  }

  backups(): ReturnType<typeof listBackups> {
    const bucket = this.bucket.openedBy('test', this.#runtime.clock);
    return this.simulation.settle(listBackups(bucket, 'DefaultCluster'));
  }

  /** Asks for a backup, and waits until the brokers know of it. */
  async backUp(...hosts: readonly Host[]): Promise<void> {
    const askedMs = await this.askForBackup(...hosts);
    for (let seconds = 0; seconds < 120; seconds++) {
      await this.simulation.run(1000);
      const times = [];
      for (const host of hosts) times.push((await this.infoOf(host)).get('backupLastTimestamp'));
      if (times.every((time) => Number(time) >= askedMs)) return;
    }
    throw new Error('No backup was taken');
  }

  async askForBackup(...hosts: readonly Host[]): Promise<number> {
    const { nowMs } = this;
    await this.configure(hosts, [`backupRequestedAt=${new Date(nowMs).toISOString()}`]);
    return nowMs;
  }

  async infoOf(host: Host): Promise<ReadonlyMap<string, string>> {
    return kvTable.decode((await this.call(host, 'GET_BROKER_RUNTIME_INFO', {})).body).table;
  }

  async call(host: Host, name: keyof typeof brokerRequests, fields: Fields, body?: object) {
    this.#target = `${host.name}:10911`;
    const asked = this.#client.ask(name, fields, body && JSON.stringify(body));
    const answer: Command | undefined = await this.simulation.settle(asked);
    if (answer === undefined) throw new Error(`${host.name} does not answer ${name}`);
    return answer;
  }

  /** Resolves with the queue offset. The body is filled up with blanks. */
  async send(host: Host, body: string, { topic = 'orders', bytes = 0, properties = '' } = {}) {
    this.#target = `${host.name}:10911`;
    const sent = this.#client.send(topic, body.padEnd(bytes), properties);
    const offset = await this.simulation.settle(sent);
    if (offset === undefined) throw new Error(`${host.name} refuses "${body}"`);
    return offset;
  }

  /** All that a consumer gets from the first queue of a topic. */
  async read(host: Host, topic = 'orders'): Promise<{ body: string; storeMs: number }[]> {
    const found = [];
    for (let queueOffset = 0; ;) {
      const answer = await this.call(host, 'PULL_MESSAGE', pullOf(topic, queueOffset));
      for (const { body, storeTimestamp } of decodeRecords(answer.body)) {
        found.push({ body: body.toString().trim(), storeMs: storeTimestamp });
      }
      const next = Number(answer.fields['nextBeginOffset'] ?? 0);
      if (next <= queueOffset) return found;
      queueOffset = next;
    }
  }

  async bodiesOf(host: Host, topic = 'orders'): Promise<string[]> {
    return (await this.read(host, topic)).map(({ body }) => body);
  }

  #program(...[host, settings, onStarted]: Parameters<typeof brokerProgram>) {
    const { config } = loadConfig(brokerSchema, {
      host: { name: host.name, address: host.address, homeFolder: '/data', environment: {} },
      assignments: [`storePathRootDir=${STORE}`, ...settings],
    });
    const main: ReturnType<typeof brokerProgram> = async (runtime) => {
      const openBucket = (_settings: unknown, signal?: AbortSignal) =>
        Promise.resolve(this.bucket.openedBy(host.name, runtime.clock, signal));
      const threads = this.threadsOf?.(runtime, () => openBucket(undefined));
      const options = {
        openBucket,
        given: writtenOf(config, settings),
        ...(threads && { openTierThreads: () => threads }),
      };
      const broker = await startBroker(runtime, config, options);
      onStarted?.(broker);
    };
    return main;
  }
}
