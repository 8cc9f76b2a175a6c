/** A side that speaks RocketMQ's protocol: one broker or a group, with a name server of its kind. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { BrokerPlace, BrokerProcess } from '../../processes/broker-process.ts';
import { DledgerGroup } from '../../processes/dledger-group.ts';
import { gantry, optionFile, type ProxyPlace } from '../../processes/gantry.ts';
import type { Running } from '../../processes/running.ts';
import { Wire } from '../../processes/wire.ts';
import {
  makeApplicationUser,
  makeTopics,
  storedByQueue,
  storedCount,
  waitForMaster,
} from '../admin.ts';
import { ADMIN, APPLICATION, BENCH_QUEUES, BENCH_TOPIC, sendFrame } from '../frames.ts';
import { consumeLoad, type Load, pullLoad, type Shape, sendLoad, type Target } from '../load.ts';
import { openFilesMax } from '../machine.ts';
import { LoadProcess } from './load-process.ts';
import { type Settings, settingsOf } from './settings.ts';
import { type Bench, backlogRange, type Family, NET, type Place, type Setup } from './system.ts';

/** How the servers of one implementation start. */
export interface Programs {
  readonly family: Family;
  /** Third octet of the side's addresses. */
  readonly net: number;
  /** Absent for a prototype, which has no topics and no admin requests either. */
  startNameServer?(address: string, folder: string, more: Settings['nameServer']): Promise<Running>;
  startBroker(place: BrokerPlace): Promise<BrokerProcess>;
  /** The load through our client, if it is that of another checkout. */
  findClient?(): string;
  startProxy?(place: ProxyPlace): Promise<Running>;
}

const OUR_CLIENT = fileURLToPath(new URL('./our-client.ts', import.meta.url));
const OPAQUE_OF_FRAME = 1_000_000_001;

export class Rocketmq implements Bench {
  readonly nameServer: string;
  readyMs = NaN;
  readonly #programs: Programs;
  readonly #setup: Setup;
  readonly #place: Place;
  readonly #controller: string | undefined;
  readonly #settings: Settings;
  /** The master is the first. */
  #brokers: BrokerProcess[] = [];
  #placesUsed = 0;
  #proxy: Promise<Target> | undefined;
  #ourClient: LoadProcess | undefined;

  constructor(programs: Programs, setup: Setup, place: Place) {
    this.#programs = programs;
    this.#setup = setup;
    this.#place = place;
    const hasController = setup.hasController ?? (setup.copies === 3 && !setup.isDledger);
    this.nameServer = `${this.#host(200)}:9876`;
    this.#controller = hasController ? `${this.#host(201)}:9878` : undefined;
    this.#settings = settingsOf(programs.family, setup, {
      folder: place.folder,
      nameServer: this.nameServer,
      controller: this.#controller,
      firstHost: this.#host(1),
    });
  }

  async start(): Promise<this> {
    const { folder, processes } = this.#place;
    const more = this.#settings.nameServer;
    const namer = await this.#programs.startNameServer?.(this.nameServer, `${folder}/ns`, more);
    if (namer !== undefined) processes.add('name server', namer);
    if (this.#controller !== undefined) await this.#startGroup(this.#controller);
    else if (this.#setup.isDledger) await this.#startDledger();
    else await this.#startTimed();
    if (namer !== undefined) await makeTopics(this.address, [BENCH_TOPIC]);
    if (this.user !== undefined) await makeApplicationUser(this.address);
    return this;
  }

  /** With a group port, that port of the master. */
  get address(): string {
    return this.#targetOf(this.#master).address;
  }

  get pid(): number {
    return this.#master.process.pid;
  }

  get slaves(): Target[] {
    return this.#brokers.slice(1).map((broker) => this.#targetOf(broker));
  }

  get otherPids(): number[] {
    return this.pids.slice(1);
  }

  get pids(): number[] {
    return this.#brokers.map(({ process }) => process.pid);
  }

  get user() {
    return this.#settings.broker['authenticationEnabled'] ? APPLICATION : undefined;
  }

  get hasTls(): boolean {
    return this.#setup.security === 'tls' || this.#setup.security === 'production';
  }

  get storeFolder(): string {
    return this.#master.storeFolder;
  }

  /** The Java broker keeps a file open for each queue. */
  get queuesMax(): number {
    return this.#programs.family === 'java' ? openFilesMax(this.pid) : Number.POSITIVE_INFINITY;
  }

  send(shape: Shape): Promise<Load> {
    return sendLoad(this, shape, this.#place.folder);
  }

  deliver(shape: Shape): Promise<Load> {
    const consumers = { perQueue: 1, from: 'newest', commits: true } as const;
    return consumeLoad(this, shape, consumers, this.#place.folder);
  }

  async read(shape: Shape): Promise<Load> {
    const range = backlogRange(Math.min(...(await storedByQueue(this.address))), BENCH_QUEUES);
    return pullLoad(this, { ...shape, ...range }, this.#place.folder);
  }

  storedCount(): Promise<number> {
    return this.#programs.startNameServer ? storedCount(this.address) : Promise.resolve(NaN);
  }

  async restart(): Promise<void> {
    await this.#master.process.stop('SIGTERM', 120_000);
    await this.#startTimed();
  }

  async addReplica(): Promise<Target & AsyncDisposable> {
    const place = this.#placeOf(++this.#placesUsed);
    const broker = await this.#startBroker(place);
    return {
      ...this.#targetOf(broker),
      async [Symbol.asyncDispose]() {
        await broker.process.stop('SIGKILL');
        rmSync(place.folder, { recursive: true, force: true });
      },
    };
  }

  proxy(): Promise<Target> {
    this.#proxy ??= this.#startProxy();
    return this.#proxy;
  }

  ourClient(): LoadProcess {
    const command = [
      process.execPath,
      this.#programs.findClient?.() ?? OUR_CLIENT,
      this.nameServer,
    ];
    this.#ourClient ??= this.#place.processes.add('client', new LoadProcess(command));
    return this.#ourClient;
  }

  get #master(): BrokerProcess {
    const [master] = this.#brokers;
    if (master === undefined) throw new Error('No broker has started');
    return master;
  }

  #host(number: number): string {
    return `${NET}.${this.#programs.net}.${number}`;
  }

  #targetOf({ address, process }: BrokerProcess): Target {
    const port = this.#settings.broker['groupListenPort'];
    return { address: port ? address.replace(/\d+$/, String(port)) : address, pid: process.pid };
  }

  #placeOf(number: number): BrokerPlace {
    return {
      address: `${this.#host(number)}:10911`,
      folder: `${this.#place.folder}/broker-${number}`,
      nameServer: this.nameServer,
      options: this.#settings.broker,
    };
  }

  async #startBroker(place: BrokerPlace): Promise<BrokerProcess> {
    const broker = await this.#programs.startBroker(place);
    const freezes = this.#programs.family === 'java' && !this.#setup.isDledger;
    this.#place.processes.add(`broker ${place.address}`, broker.process, freezes);
    return broker;
  }

  async #startTimed(): Promise<void> {
    const place = this.#placeOf(1);
    const startedMs = performance.now();
    const starting = this.#startBroker(place);
    const accepted = this.#firstAcceptedSend(place).then(() => performance.now() - startedMs);
    // If the broker cannot start, its own error is more useful than that of its closed port.
    await Promise.race([accepted, starting]);
    this.readyMs = await accepted;
    this.#brokers = [await starting];
  }

  async #firstAcceptedSend({ address }: BrokerPlace): Promise<void> {
    const frame = sendFrame('json', 1024, this.user ? { user: ADMIN } : {});
    for (; ; await sleep(5)) {
      using wire = await Wire.connect(address, 60_000);
      const answer = await wire.exchange(frame, OPAQUE_OF_FRAME).catch(() => undefined);
      if (answer?.code === 0) return;
    }
  }

  /** Every side gets our controller: no message passes through it. */
  async #startGroup(controller: string): Promise<void> {
    const { folder, processes } = this.#place;
    const file = optionFile(`${folder}/controller.conf`, {
      bindAddress: this.#host(201),
      managementAddress: this.#host(201),
      controllerDLegerPeers: `n0-${controller}`,
      controllerStorePath: `${folder}/controller`,
      ...this.#settings.controller,
    });
    processes.add('controller', gantry(['controller', '-c', file]));
    const start = () => this.#startBroker(this.#placeOf(++this.#placesUsed));
    const first = await start();
    await waitForMaster(controller, 1);
    const others = await Promise.all(Array.from({ length: (this.#setup.copies ?? 1) - 1 }, start));
    this.#brokers = [first, ...others];
    const master = await waitForMaster(controller, this.#brokers.length);
    if (master !== first.address) throw new Error(`${master} has replaced the first master`);
  }

  async #startDledger(): Promise<void> {
    const network = `${NET}.${this.#programs.net}`;
    const group = new DledgerGroup(network, this.#place.folder, { enableBatchPush: true });
    await group.start((place) => this.#startBroker(place));
    const master = await group.master();
    this.#brokers = [master, ...group.running.filter((broker) => broker !== master)];
  }

  async #startProxy(): Promise<Target> {
    const { folder, processes } = this.#place;
    const address = `${this.#host(202)}:8081`;
    const place = { address, folder: `${folder}/proxy`, nameServers: this.nameServer };
    const proxy = await this.#programs.startProxy?.(place);
    if (proxy === undefined) throw new Error('This side has no proxy');
    return { address, pid: processes.add('proxy', proxy, this.#programs.family === 'java').pid };
  }
}
