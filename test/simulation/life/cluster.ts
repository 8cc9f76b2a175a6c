/** A broker group, and all that operators and accidents do to its machines. */
import type { Broker, Epoch } from '../../../broker/mod.ts';
import type { BrokerGroup, Controller } from '../../../controller/mod.ts';
import { type Outgoing, RemotingClient, signing } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { MemoryBucket } from '../../s3/memory-bucket.ts';
import { unmetDemands } from '../checks/liveness.ts';
import { Violation } from '../checks/violation.ts';
import { meterBroker } from '../clusters/metering.ts';
import * as present from '../clusters/servers.ts';
import { isExpected } from '../faults/expected-exits.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { type ModeName, modes } from './modes.ts';
import { ServerUser, SIGNING_IN } from './server-user.ts';

export const GROUP = 'group';
export const LOG_FILE_BYTES = 65_536;

/** Time for a group without faults to have all its brokers in sync. */
const HEAL_MS = 20_000;
const CONTROLLERS = ['c0', 'c1', 'c2'];
/** For tests that are not about controllers: an idle group costs half as much. */
export const ONE_CONTROLLER = ['c0'];
const HOSTS = { machines: ['a', 'b', 'c', 'd', 'e'], operator: 'operator' };

const settings = [
  `brokerName=${GROUP}`,
  'slaveTimeout=500',
  'messageDelayLevel=1s',
  'flushConsumerOffsetInterval=1000',
  'transactionTimeOut=500',
  'transactionCheckInterval=700',
  // Messages are removed only on request.
  'deleteWhen=12',
  `mappedFileSizeCommitLog=${LOG_FILE_BYTES}`,
  'maxMessageSize=32768',
  'mappedFileSizeConsumeQueue=2000',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

/** Earlier versions lose messages without these. */
const AGAINST_LOSS = ['transactionCheckMax=1000'];
const AGAINST_LOSS_IF_CONFIGURED = ['inSyncReplicas=2', 'cleanFileForciblyEnable=false'];

export interface Durability {
  readonly allAckInSyncStateSet: boolean;
  readonly minInSyncReplicas: number;
}

export const ASYNC: Durability = { allAckInSyncStateSet: false, minInSyncReplicas: 1 };

export function quorumOf(brokers: number): Durability {
  return { allAckInSyncStateSet: true, minInSyncReplicas: Math.floor(brokers / 2) + 1 };
}

/** What three brokers imply. With `reliesOnDefaults`, no setting says it. */
export const IMPLIED = quorumOf(3);

/** The servers of one version of Gantry. */
export type Version = Pick<typeof present, 'brokerProgram' | 'controllerProgram'>;

const ADMIN = { accessKey: 'admin', secretKey: 'of-admin' };
const CLOSED = [
  'authenticationEnabled=true',
  'authorizationEnabled=true',
  `initAuthenticationUser={"username":"${ADMIN.accessKey}","password":"${ADMIN.secretKey}"}`,
  'innerClientAuthenticationCredentials={"accessKey":"servers","secretKey":"of-servers"}',
];

/** What the simulation reads of a broker's replication, in all versions. */
interface Replication {
  readonly ownId?: number;
  readonly epochs?: { readonly last: Epoch | undefined; at(offset: number): Epoch | undefined };
  readonly follower?: { readonly link: unknown };
}

/** A second cluster in the simulation of another one, and the names of its hosts. */
interface Neighbour {
  readonly beside: Cluster;
  readonly machines: readonly string[];
  readonly operator: string;
}

export class Cluster {
  readonly simulation: Simulation;
  controllers: readonly Host[];
  /** The first `size` of them belong to the group. */
  readonly machines: readonly Host[];
  size = 0;
  /** Whether a promotion may have given up a part of the log. */
  hasForked = false;
  /** Whether a broker runs on a copy of another broker's store. */
  hasCopiedStore = false;
  /** How often all machines have slept. */
  sleeps = 0;
  modeName: ModeName = 'controllers';
  /** The size of the group after its first days. */
  members = 3;
  configuredMaster: Host;
  /** More settings for all brokers of the group. */
  readonly settings: string[] = [];
  bucket: MemoryBucket | undefined;
  /** Whether the work of brokers takes time, at the prices of their hosts. */
  isMetered = false;
  /** For servers that start from now on. */
  version: Version;
  durability: Durability = IMPLIED;
  /** Brokers that start from now on have no setting against loss, unless a fault chooses a durability. */
  reliesOnDefaults = false;
  flushDiskType: 'ASYNC_FLUSH' | 'SYNC_FLUSH' = 'ASYNC_FLUSH';
  flushIntervalCommitLog = 10;
  /** How often `require` checks, if not at the usual pace. */
  protected readonly checkMs: number | undefined;
  readonly #brokers = new Map<Host, { readonly life: number; readonly broker: Broker }>();
  readonly #controllers = new Map<Host, { readonly life: number; readonly server: Controller }>();
  /** The user of all clients, if brokers check users. */
  admin: typeof ADMIN | undefined;
  readonly serverUser = new ServerUser();
  /** The settings with which all servers sign in to each other, also those outside the group. */
  signingIn: readonly string[] = [];
  #names: Host | undefined;
  readonly #ofOperator: Runtime;
  #operator: RemotingClient;
  readonly #hosts: Host[] = [];
  #configuredStarts = 0;

  /** `origin` is usually a seed. */
  constructor(origin: number | Neighbour, version: Version = present, controllers = CONTROLLERS) {
    this.version = version;
    if (typeof origin === 'number') this.simulation = new Simulation(origin, { eventsATurn: 64 });
    else {
      this.simulation = origin.beside.simulation;
      this.#hosts = origin.beside.#hosts;
      this.#brokers = origin.beside.#brokers;
      this.#controllers = origin.beside.#controllers;
    }
    const { machines, operator } = typeof origin === 'number' ? HOSTS : origin;
    this.controllers = controllers.map((name) => this.addHost(name));
    this.machines = machines.map((name) => this.addHost(name));
    this.configuredMaster = this.machines[0] as Host;
    this.#ofOperator = this.addHost(operator).boot();
    this.#operator = new RemotingClient(this.#ofOperator);
    for (const host of this.controllers) this.startController(host);
  }

  /** Call it before a broker starts. */
  requireUsers(): void {
    this.admin = ADMIN;
    this.#operator = new RemotingClient(signing(this.#ofOperator, ADMIN));
    this.settings.push(...CLOSED);
    this.#restartControllers();
  }

  /** Call it before a broker starts. */
  requireServerUser(): void {
    this.serverUser.mount(this.simulation);
    this.signingIn = SIGNING_IN;
    this.settings.push(...SIGNING_IN);
    this.#restartControllers();
    this.#names?.kill();
    this.#startNameServer();
  }

  addHost(name: string): Host {
    const host = this.simulation.host(name, { mayDieOf: isExpected });
    this.#hosts.push(host);
    return host;
  }

  hasHost(name: string): boolean {
    return this.#hosts.some((host) => host.name === name);
  }

  /** Brokers that start from now on have this mode. Starts the other servers that it needs. */
  enter(mode: ModeName): void {
    this.modeName = mode;
    if (mode === 'controllers') {
      this.controllers = CONTROLLERS.map((name) => this.addHost(name));
      for (const host of this.controllers) this.startController(host);
    } else if (mode === 'configured') this.#addNameServer();
    else if (mode === 'single') this.members = 1;
  }

  /** Also starts a name server. Call it before a broker starts. */
  startProxy(): { nameServers: string[]; proxies: string[] } {
    if (this.#names === undefined) this.#addNameServer();
    const host = this.addHost('proxy');
    const own = ['namesrvAddr=names:9876', 'httpEnabled=true', 'passwordsWithoutTls=true'];
    host.start(present.proxyProgram(host, [...own, ...this.#access], () => undefined));
    return { nameServers: ['names:9876'], proxies: ['proxy:8081'] };
  }

  /** Whether a fault has given the brokers a reason to doubt the end of the log. */
  get mayHaveLostData(): boolean {
    return this.hasForked || this.#hosts.some((host) => host.mayHaveLostData);
  }

  get hasElections(): boolean {
    return modes[this.modeName].hasElections;
  }

  /** How often a broker has become the master, also by its settings. */
  get elections(): number {
    const elected = this.simulation.history.sentences.get('This broker is the master') ?? 0;
    return elected + this.#configuredStarts;
  }

  /** It changes whenever the process of a configured master is replaced. */
  get configuredEra(): number {
    return this.hasElections ? 0 : this.#configuredStarts;
  }

  /** Also those of another site. */
  get allMachines(): readonly Host[] {
    return this.machines;
  }

  get brokers(): readonly Host[] {
    return this.machines.slice(0, this.size);
  }

  /** The leading controller. */
  get leader(): Host | undefined {
    return this.controllers.find((host) => this.controllerOn(host)?.isLeader);
  }

  /** The group as the leading controller knows it. */
  get state(): BrokerGroup | undefined {
    const { leader } = this;
    return leader && this.#controllers.get(leader)?.server.groups.find(GROUP);
  }

  /** Throws if there is none. */
  get master(): Host {
    const master = modes[this.modeName].findMaster(this);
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

  epochsOf(host: Host): Replication['epochs'] {
    return this.#replicationOn(host)?.epochs;
  }

  termOf(host: Host): number {
    return this.epochsOf(host)?.last?.epoch ?? -1;
  }

  /** The end of its log; 0 if it is down. */
  endOf(host: Host): number {
    return this.brokerOn(host)?.store.writtenEnd ?? 0;
  }

  /** Whether two brokers act as the master of one epoch. */
  get hasTwoMasters(): boolean {
    const masters = this.machines.filter((host) => this.brokerOn(host)?.role.isMaster);
    const epochs = masters.map((host) => this.termOf(host));
    return new Set(epochs).size < epochs.length;
  }

  start(host: Host, more: readonly string[] = []): void {
    host.start(this.programOf(host, more));
  }

  programOf(host: Host, more: readonly string[] = []) {
    const onStarted = (broker: Broker): void => {
      this.#brokers.set(host, { life: host.lives, broker });
      if (this.isMetered) meterBroker(host, broker);
      if (!this.hasElections && broker.role.isMaster) this.#configuredStarts++;
    };
    const { flushDiskType, flushIntervalCommitLog } = this;
    const chosen = [...this.#againstLoss, ...linesOf({ flushDiskType, flushIntervalCommitLog })];
    const all = [...settings, ...this.modeOf(host), ...chosen, ...this.settings, ...more];
    return this.version.brokerProgram(host, all, onStarted, this.bucket);
  }

  /** Starts a broker that is not in the group. */
  startOutside(name: string, more: readonly string[]): Host {
    const host = this.addHost(name);
    host.start(
      this.version.brokerProgram(
        host,
        [...settings, ...this.signingIn, ...more],
        undefined,
        this.bucket,
      ),
    );
    return host;
  }

  /** The settings that say who elects the master. */
  protected modeOf(host: Host): readonly string[] {
    // A converted group keeps its name server, by which it knows its own backups.
    const names = this.#names === undefined ? [] : ['namesrvAddr=names:9876'];
    return [...names, ...modes[this.modeName].settingsOf(this, host)];
  }

  /** The first days of the group. With controllers it grows from one broker to three. */
  async begin(): Promise<void> {
    if (this.modeName !== 'controllers') {
      this.grow(this.members);
      return this.heal();
    }
    if (!this.reliesOnDefaults) this.durability = quorumOf(1);
    this.grow(1);
    await this.heal();
    await this.simulation.run(300);
    this.grow(3);
    await this.heal();
    if (!this.reliesOnDefaults) await this.changeDurability(quorumOf(3));
  }

  startController(host: Host): void {
    const onStarted = (server: Controller) =>
      this.#controllers.set(host, { life: host.lives, server });
    host.start(this.version.controllerProgram(host, this.controllers, onStarted, this.#access));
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

  /** Resolves with whether the broker or controller has accepted the request. */
  ask(host: Host, request: Outgoing): Promise<boolean> {
    const address = `${host.name}:${this.controllers.includes(host) ? 9878 : 10_911}`;
    const answer = this.#operator.call(address, request, { timeoutMs: 5000 });
    return answer.then(({ code }) => code === 0).catch(() => false);
  }

  handOverTo(successor: Host): Promise<void> {
    return modes[this.modeName].handOver(this, successor);
  }

  /** All machines sleep for this long, which costs no processor time. */
  async skip(durationMs: number): Promise<void> {
    this.sleeps++;
    for (const host of this.#hosts) if (host.isRunning) host.pause(durationMs);
    await this.simulation.run(durationMs);
  }

  /** Waits until no process is frozen. */
  thaw(): Promise<void> {
    return this.require('all processes run', () => !this.#hosts.some((host) => host.isPaused));
  }

  /** Mends the network, and starts the servers that are down. */
  endFaults(): void {
    this.simulation.network.heal();
    this.startServers();
  }

  startServers(): void {
    for (const host of this.controllers) if (!host.isRunning) host.restart();
    for (const host of this.brokers) if (!host.isRunning) this.start(host);
  }

  /** Ends the faults, and waits until all brokers are in sync. */
  async heal(limitMs = HEAL_MS): Promise<void> {
    this.endFaults();
    let end = Number.POSITIVE_INFINITY;
    const areInSync = (): boolean => {
      const { master } = this;
      const areFollowing = this.brokers.every((host) =>
        host === master
          ? this.brokerOn(host)?.role.isMaster
          : this.#replicationOn(host)?.follower?.link !== undefined,
      );
      const isMet = areFollowing && modes[this.modeName].areInSync(this, end);
      end = areFollowing ? this.endOf(master) : Number.POSITIVE_INFINITY;
      return isMet;
    };
    await this.require('all brokers are in sync', areInSync, limitMs);
  }

  async require(
    what: string,
    isMet: () => boolean | Promise<boolean>,
    limitMs = HEAL_MS,
  ): Promise<void> {
    const [unmet] = await unmetDemands(this.simulation, [{ what, isMet }], limitMs, this.checkMs);
    if (unmet !== undefined) throw new Violation(unmet);
  }

  #restartControllers(): void {
    for (const host of this.controllers.filter(({ isRunning }) => isRunning)) {
      host.kill();
      this.startController(host);
    }
  }

  get #access(): string[] {
    return [...(this.admin ? CLOSED : []), ...this.signingIn];
  }

  #addNameServer(): void {
    this.#names = this.addHost('names');
    this.#startNameServer();
  }

  #startNameServer(): void {
    const own = ['supportActingMaster=true', 'scanNotActiveBrokerInterval=500'];
    this.#names?.start(present.nameServerProgram(this.#names, [...own, ...this.signingIn]));
  }

  get #againstLoss(): string[] {
    const durability = linesOf(this.durability);
    if (this.reliesOnDefaults) return this.durability === IMPLIED ? [] : durability;
    const ofMode = this.modeName === 'configured' ? AGAINST_LOSS_IF_CONFIGURED : [];
    return [...AGAINST_LOSS, ...ofMode, ...durability];
  }

  #replicationOn(host: Host): Replication | undefined {
    return this.brokerOn(host)?.replication as Replication | undefined;
  }
}

function isLife(host: Host, life: number): boolean {
  return host.isRunning && host.lives === life;
}

function linesOf(options: object): string[] {
  return Object.entries(options).map(([name, value]) => `${name}=${value}`);
}
