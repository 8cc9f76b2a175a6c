/** A broker group with controllers, and all that operators and accidents do to its machines. */
import type { Broker } from '../../broker/mod.ts';
import type { BrokerGroup, Controller } from '../../controller/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { type Outgoing, RemotingClient } from '../../remoting/mod.ts';
import { unmetDemands } from '../checks/liveness.ts';
import * as present from '../clusters/servers.ts';
import { isExpected } from '../faults/expected-exits.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';

export const GROUP = 'group';
/** Time for a group without faults to have all its brokers in sync. */
export const LOG_FILE_BYTES = 65_536;

const HEAL_MS = 20_000;

const settings = [
  `brokerName=${GROUP}`,
  'slaveTimeout=500',
  'messageDelayLevel=1s',
  'flushConsumerOffsetInterval=1000',
  'transactionTimeOut=500',
  'transactionCheckInterval=700',
  'transactionCheckMax=1000',
  // Messages are removed only on request.
  'deleteWhen=12',
  `mappedFileSizeCommitLog=${LOG_FILE_BYTES}`,
  'maxMessageSize=32768',
  'mappedFileSizeConsumeQueue=2000',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

export interface Durability {
  readonly allAckInSyncStateSet: boolean;
  readonly minInSyncReplicas: number;
}

export const ASYNC: Durability = { allAckInSyncStateSet: false, minInSyncReplicas: 1 };

export function quorumOf(brokers: number): Durability {
  return { allAckInSyncStateSet: true, minInSyncReplicas: Math.floor(brokers / 2) + 1 };
}

/** The servers of one version of Gantry. */
export type Version = Pick<typeof present, 'brokerProgram' | 'controllerProgram'>;

/** A promise of the product does not hold. */
export class Violation extends Error {}

export class Cluster {
  readonly simulation: Simulation;
  readonly controllers: readonly Host[];
  /** The first `size` of them belong to the group. */
  readonly machines: readonly Host[];
  size = 0;
  /** For servers that start from now on. */
  version: Version;
  durability: Durability = quorumOf(3);
  flushDiskType: 'ASYNC_FLUSH' | 'SYNC_FLUSH' = 'ASYNC_FLUSH';
  flushIntervalCommitLog = 10;
  readonly #brokers = new Map<Host, { readonly life: number; readonly broker: Broker }>();
  readonly #controllers = new Map<Host, { readonly life: number; readonly server: Controller }>();
  readonly #operator: RemotingClient;

  constructor(seed: number, version: Version = present, controllers = ['c0', 'c1', 'c2']) {
    this.version = version;
    this.simulation = new Simulation(seed, { eventsATurn: 64 });
    const hosts = (names: readonly string[]): Host[] =>
      names.map((name) => this.simulation.host(name, { mayDieOf: isExpected }));
    this.controllers = hosts(controllers);
    this.machines = hosts(['a', 'b', 'c', 'd', 'e']);
    this.#operator = new RemotingClient(this.simulation.host('operator').boot());
    for (const host of this.controllers) this.startController(host);
  }

  get brokers(): readonly Host[] {
    return this.machines.slice(0, this.size);
  }

  /** The leading controller. */
  get leader(): Host | undefined {
    const running = [...this.#controllers].filter(([host, { life }]) => isLife(host, life));
    return running.find(([, { server }]) => server.isLeader)?.[0];
  }

  /** The group as the leading controller knows it. */
  get state(): BrokerGroup | undefined {
    const { leader } = this;
    return leader && this.#controllers.get(leader)?.server.groups.find(GROUP);
  }

  /** Throws unless the controllers name one. */
  get master(): Host {
    const master = this.brokers.find((host) => this.idOf(host) === this.state?.masterId);
    if (master === undefined) throw new Violation('there is no master');
    return master;
  }

  /** In an order that the seed chooses. */
  replicas(): Host[] {
    const others = this.brokers.filter((host) => host !== this.master);
    const first = this.simulation.prng.below(Math.max(1, others.length));
    return [...others.slice(first), ...others.slice(0, first)];
  }

  brokerOn(host: Host): Broker | undefined {
    const started = this.#brokers.get(host);
    return started !== undefined && isLife(host, started.life) ? started.broker : undefined;
  }

  controllerOn(host: Host): Controller | undefined {
    const started = this.#controllers.get(host);
    return started !== undefined && isLife(host, started.life) ? started.server : undefined;
  }

  /** 0 if it is down, or has none yet. */
  idOf(host: Host): number {
    return this.#replicationOn(host)?.ownId ?? 0;
  }

  /** Whether two brokers act as the master of one epoch. */
  get hasTwoMasters(): boolean {
    const masters = this.machines.filter((host) => this.brokerOn(host)?.role.isMaster);
    const epochs = masters.map((host) => this.#replicationOn(host)?.epochs.last?.epoch);
    return new Set(epochs).size < epochs.length;
  }

  start(host: Host, more: readonly string[] = []): void {
    host.start(this.programOf(host, more));
  }

  programOf(host: Host, more: readonly string[] = []) {
    const onStarted = (broker: Broker) => this.#brokers.set(host, { life: host.lives, broker });
    const { durability, flushDiskType, flushIntervalCommitLog } = this;
    const chosen = linesOf({ ...durability, flushDiskType, flushIntervalCommitLog });
    const all = [...settings, ...this.modeOf(host), ...chosen, ...more];
    return this.version.brokerProgram(host, all, onStarted);
  }

  /** The settings that say who elects the master. */
  protected modeOf(_host: Host): readonly string[] {
    return ['enableControllerMode=true', 'controllerAddr=c0:9878;c1:9878;c2:9878'];
  }

  /** The first days of the group: it grows from one broker to three. */
  async begin(): Promise<void> {
    this.durability = quorumOf(1);
    this.grow(1);
    await this.heal();
    await this.simulation.run(300);
    this.grow(3);
    await this.heal();
    await this.changeDurability(quorumOf(3));
  }

  startController(host: Host): void {
    const onStarted = (server: Controller) =>
      this.#controllers.set(host, { life: host.lives, server });
    host.start(this.version.controllerProgram(host, this.controllers, onStarted));
  }

  /** As SIGTERM does. */
  async stop(host: Host): Promise<void> {
    await this.simulation.settle(this.brokerOn(host)?.close() ?? Promise.resolve());
    host.kill();
  }

  /** As the operator does it for a setting that needs a restart. */
  async restartInTurn(): Promise<void> {
    for (const host of this.brokers) {
      await this.stop(host);
      await this.heal();
    }
  }

  grow(size: number): void {
    for (const host of this.machines.slice(this.size, size)) this.start(host);
    this.size = size;
  }

  /** Changes the settings of the running brokers. */
  async changeDurability(durability: Durability): Promise<void> {
    this.durability = durability;
    await this.configure(this.brokers, linesOf(durability));
  }

  async configure(hosts: readonly Host[], lines: readonly string[]): Promise<void> {
    const body = Buffer.from(lines.join('\n'));
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    for (const host of hosts) {
      await this.require(`${host.name} takes its settings`, () => this.ask(host, { code, body }));
    }
  }

  /** Resolves with whether the broker has accepted the request. */
  ask({ name }: Host, request: Outgoing): Promise<boolean> {
    const answer = this.#operator.call(`${name}:10911`, request, { timeoutMs: 5000 });
    return answer.then(({ code }) => code === 0).catch(() => false);
  }

  async handOverTo(successor: Host): Promise<void> {
    const fields = { brokerId: String(this.idOf(successor)) };
    const request = { code: brokerRequests.HAND_OVER.code, fields };
    await this.require(`${successor.name} takes over`, async () => {
      if (this.master !== successor) await this.ask(this.master, request);
      return this.master === successor;
    });
  }

  /** Starts the brokers that are down, and waits until all are in sync. */
  async heal(): Promise<void> {
    this.simulation.network.heal();
    for (const host of this.controllers) if (!host.isRunning) host.restart();
    for (const host of this.brokers) if (!host.isRunning) this.start(host);
    await this.require('all brokers are in sync', () => {
      const areFollowing = this.brokers.every((host) => {
        const broker = this.brokerOn(host);
        return host === this.master ? broker?.role.isMaster : isConnected(broker);
      });
      return areFollowing && this.areAllMembers;
    });
  }

  /** Whether every broker could be elected. */
  protected get areAllMembers(): boolean {
    const ids = new Set(this.brokers.map((host) => this.idOf(host)));
    const members = this.state?.syncStateSet ?? [];
    return (
      ids.size === this.size && members.length === this.size && members.every((id) => ids.has(id))
    );
  }

  async require(
    what: string,
    isMet: () => boolean | Promise<boolean>,
    limitMs = HEAL_MS,
  ): Promise<void> {
    const [unmet] = await unmetDemands(this.simulation, [{ what, isMet }], limitMs);
    if (unmet !== undefined) throw new Violation(unmet);
  }

  #replicationOn(host: Host): Broker['replication'] | undefined {
    return this.brokerOn(host)?.replication;
  }
}

function isConnected(broker: Broker | undefined): boolean {
  // Release 0.1 calls the connection `source`.
  const replication: { masterConnection?: unknown; source?: unknown } = broker?.replication ?? {};
  return (replication.masterConnection ?? replication.source) !== undefined;
}

function isLife(host: Host, life: number): boolean {
  return host.isRunning && host.lives === life;
}

function linesOf(options: object): string[] {
  return Object.entries(options).map(([name, value]) => `${name}=${value}`);
}
