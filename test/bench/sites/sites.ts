/** The servers of two sites, with the operator's files for TLS and authentication. The east writes first. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, readSiteGroups } from '../../../admin/mod.ts';
import { clientTls, overTls, RemotingClient, signing } from '../../../network/remoting/mod.ts';
import type { SiteStatus } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, type Command } from '../../../protocol/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import type { BrokerPlace } from '../../processes/broker-process.ts';
import { gantry, optionFile, startBroker } from '../../processes/gantry.ts';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { makeApplicationUser, makeTopics, waitForMaster } from '../admin.ts';
import { ADMIN, APPLICATION, BENCH_TOPIC } from '../frames.ts';
import { type Load, type Shape, sendLoad } from '../load.ts';
import { Processes } from '../sides/processes.ts';
import { type Settings, settingsOf } from '../sides/settings.ts';
import { hostOf, type Link, OTHER, type SiteName } from './network.ts';
import { SEND } from './numbered-load.ts';

type Options = NonNullable<BrokerPlace['options']>;

const WAIT_MS_MAX = 40_000;
/** For a site with one broker. */
export const ALONE = { minInSyncReplicas: 1, inSyncReplicas: 1 };
export const addressOf = (site: SiteName, number = 1): string => `${hostOf(site, number)}:10911`;

export class Sites implements AsyncDisposable {
  readonly link: Link;
  readonly processes = forBoth(() => new Processes());
  readonly admins: Readonly<Record<SiteName, ReturnType<typeof connect>>>;
  /** By address. */
  readonly #brokers = new Map<string, Running>();
  readonly #client: RemotingClient;
  readonly #scratch: Scratch;
  readonly #settings: Readonly<Record<SiteName, Settings>>;

  constructor(link: Link, folder: string) {
    this.link = link;
    this.#scratch = new Scratch(folder);
    const credentials = { accessKey: ADMIN.username, secretKey: ADMIN.password };
    const tls = clientTls({ verifiesServer: false });
    const runtime = signing(overTls(nodeRuntime(), tls), credentials);
    this.#client = new RemotingClient(runtime, { callTimeoutMs: 10_000 });
    this.admins = forBoth((host) => connect(runtime, { nameServers: [`${host}:9876`] }));
    this.#settings = forBoth((firstHost) => {
      const servers = { nameServer: `${firstHost}:9876`, controller: `${firstHost}:9878` };
      const cluster = { ...servers, firstHost, folder: this.folder };
      return settingsOf('gantry', { security: 'production' }, cluster);
    });
  }

  get folder(): string {
    return this.#scratch.path;
  }

  get output(): string {
    return Array.from(this.#brokers, ([name, it]) =>
      it.output.replace(/^(?=.)/gm, `${name} `),
    ).join('');
  }

  /** The first broker becomes the elected one. */
  async start(site: SiteName, brokerCount: number, options: Options = {}): Promise<void> {
    const [host, folder] = [hostOf(site, 1), `${this.folder}/${site}`];
    const { controller, nameServer } = this.#settings[site];
    const servers = {
      nameserver: { ...nameServer, kvConfigPath: `${folder}/kv.json` },
      controller: { ...controller, controllerStorePath: `${folder}/raft` },
    };
    for (const [name, own] of Object.entries(servers)) {
      const all = { ...own, bindAddress: host, managementPort: 0 };
      const command = [name, '-c', optionFile(`${folder}/${name}.conf`, all)];
      this.processes[site].add(name, gantry(command, { namespace: this.link.namespaceOf(site) }));
    }
    for (let number = 1; number <= brokerCount; number++) {
      // A new group waits for all brokers that it is told of.
      await this.startBroker(site, number, { totalReplicas: brokerCount, ...options });
      await waitForMaster(`${host}:9878`, number);
    }
    if (site === 'west') return;
    await until('a primary', async () => (await this.statusOf(site)).own.isServing);
    await until('the topic', () => makeTopics(addressOf(site), [BENCH_TOPIC]).then(() => true));
    await makeApplicationUser(addressOf(site));
  }

  /** It runs at `place`, and belongs to the group of `site`. */
  async startBroker(place: SiteName, number: number, more: Options = {}, site = place) {
    const address = addressOf(place, number);
    const options = {
      ...this.#settings[site].broker,
      siteName: site,
      otherSiteAddr: [1, 2].map((other) => addressOf(OTHER[site], other)).join(';'),
      startAsStandby: site === 'west',
      ...more,
    };
    const folder = `${this.folder}/${place}/${number}`;
    const namespace = this.link.namespaceOf(place);
    const { process } = await startBroker({ address, folder, namespace, options });
    this.#brokers.set(address, this.processes[place].add(`broker ${address}`, process));
  }

  broker(site: SiteName, number = 1): Running {
    return this.#brokers.get(addressOf(site, number)) as Running;
  }

  async kill(site: SiteName, ...numbers: number[]): Promise<void> {
    await Promise.all(numbers.map((number) => this.broker(site, number).stop('SIGKILL')));
  }

  /** Rejects unless the broker reports success. */
  async ask(address: string, name: keyof typeof brokerRequests, header = {}, body?: Buffer) {
    const fields = Object.fromEntries(Object.entries(header).map(([k, v]) => [k, String(v)]));
    const { code } = brokerRequests[name];
    const answer = await this.#client.call(address, { code, fields, body });
    if (answer.code === 0) return answer;
    throw new Error(`${name} was answered with ${answer.code}: ${answer.remark}`);
  }

  send(site: SiteName, body: Buffer, topic = BENCH_TOPIC): Promise<Command> {
    return this.ask(addressOf(site), 'SEND_MESSAGE_V2', { ...SEND, b: topic }, body);
  }

  /** Sends to the east. CPU times are those of its master. */
  load(shape: Partial<Shape>): Promise<Load> {
    const { pid } = this.broker('east');
    const target = { address: addressOf('east'), pid, user: APPLICATION, hasTls: true };
    const whole = { connections: 16, depth: 16, seconds: 60, warmSeconds: 0, ...shape };
    return sendLoad(target, whole, this.folder);
  }

  async statusOf(site: SiteName, number = 1): Promise<SiteStatus> {
    const limits = { timeoutMs: 10_000 };
    const status = await this.admins[site].direct.site.findStatus(addressOf(site, number), limits);
    if (status === undefined) throw new Error(`The ${site} knows no other site`);
    return status;
  }

  /** Until the standby has all that is acknowledged now, and could take over. */
  async untilReady(standby: SiteName): Promise<void> {
    const nowMs = Date.now();
    await until('a standby that could take over', async () => {
      const [group] = await readSiteGroups(this.admins[standby]);
      if (group?.obstacles.length !== 0) throw new Error(group?.obstacles.join('; '));
      return (group.completeUntilMs ?? 0) > nowMs;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const clients = [this.#client, ...Object.values(this.admins)];
    await Promise.all(clients.map(async (client) => client[Symbol.asyncDispose]()));
    await Promise.all([this.processes.east.kill(), this.processes.west.kill(), this.link.cut()]);
    this.#scratch[Symbol.dispose]();
  }

  /** Ends all servers of the site, and removes their data. */
  async remove(site: SiteName): Promise<void> {
    await this.processes[site].kill();
    rmSync(`${this.folder}/${site}`, { recursive: true });
  }
}

/** A rejection counts as false. */
export async function until(what: string, isMet: () => Promise<boolean>): Promise<void> {
  let cause: unknown;
  for (const endMs = performance.now() + WAIT_MS_MAX; performance.now() < endMs; await sleep(50)) {
    if (await isMet().catch((error: unknown) => void (cause = error))) return;
  }
  throw new Error(`Expected ${what} within ${WAIT_MS_MAX} ms`, { cause });
}

function forBoth<T>(make: (firstHost: string) => T): Record<SiteName, T> {
  return { east: make(hostOf('east', 1)), west: make(hostOf('west', 1)) };
}
