/** How long consumers with default options get nothing when a broker fails, in simulated time. */
import { expect, test } from 'vitest';
import type { Broker } from '../broker/mod.ts';
import { Admin, PopConsumer } from '../client/mod.ts';
import { RemotingClient, signing } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { addressesOf } from './cluster/running-cluster.ts';
import { ADMIN, type ClusterSpec, type GroupSpec } from './cluster/spec.ts';
import { sendHeader } from './fakes/broker-world.ts';
import { metricsPageOf } from './fakes/metrics-page.ts';
import { ApiClient, signInHeaders } from './simulation/clients/api-client.ts';
import { type ConsumerKind, defaultConsumers } from './simulation/clients/default-consumers.ts';
import { SimulatedCluster } from './simulation/clusters/simulated-cluster.ts';
import type { SimulatedServer } from './simulation/clusters/simulated-server.ts';

const TOPIC = 'orders';
const SEND_MS = 250;
/** The default timeout of a canary. */
const CANARY_MS = 30_000;
const GROUP_PORT = 10_913;
const RULE = { 'canary.messages': "version = 'canary'", 'canary.consumers': 'canary' };
const KINDS = Object.keys(defaultConsumers) as ConsumerKind[];

/** Sends to each broker group without a break, and notes when consumers get the messages. */
class Traffic {
  /** Gets no messages, and load balancers lead no new connection to it. */
  failed: SimulatedServer | undefined;
  /** The marked messages that a stable consumer has got. */
  readonly handedBack: string[] = [];
  readonly #cluster: SimulatedCluster;
  /** By consumer and broker group, the times of deliveries. */
  readonly #deliveriesMs = new Map<string, number[]>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Besides the `kinds`, a canary receives by HTTP, and its stable version by gRPC. */
  async start(kinds: readonly ConsumerKind[]): Promise<void> {
    const { runtime, simulation, spec } = this.#cluster;
    for (const { name } of spec.groups) {
      simulation.network.balancers.set(
        `${name}-balancer`,
        () => this.#findBroker(name)?.name ?? '',
      );
    }
    await using admin = Admin.start(runtime, { nameServers: this.#nameServers });
    await admin.putTopic({
      topic: TOPIC,
      cluster: 'DefaultCluster',
      readQueues: 1,
      writeQueues: 1,
    });
    await admin.putGroup({ group: 'released', attributes: RULE });
    await this.#cluster.sleep(1000);
    this.#sendAlways();
    for (const [index, kind] of kinds.entries()) this.#consume(kind, kind, `group-${index}`);
    this.#consume('canary', 'HTTP', 'released');
    this.#consume('stable', 'gRPC push', 'released');
    await this.#cluster.sleep(3000);
  }

  /** By consumer, its longest time without a message of the broker group, from `fromMs` until now. */
  pausesMs(brokerName: string, fromMs: number): Record<string, number> {
    const pauses = [...this.#deliveriesMs].flatMap(([key, deliveriesMs]) => {
      const [consumer = '', source] = key.split('@');
      const times = [fromMs, ...deliveriesMs.filter((ms) => ms > fromMs), this.#nowMs];
      const longestMs = Math.max(...times.slice(1).map((ms, index) => ms - (times[index] ?? 0)));
      return source === brokerName ? [[consumer, Math.round(longestMs)] as const] : [];
    });
    return Object.fromEntries(pauses);
  }

  get #nowMs(): number {
    return this.#cluster.simulation.nowMs;
  }

  get #nameServers(): string {
    return addressesOf(this.#cluster, 'nameserver').join(';');
  }

  /** The master if possible, because nobody can close a direct connection to a silent master. */
  #findBroker(name: string): SimulatedServer | undefined {
    const brokers = this.#cluster.servers.filter((it) => it.group === name && it !== this.failed);
    return brokers.find(({ running }) => running.broker?.role.isMaster) ?? brokers[0];
  }

  #sendAlways(): void {
    const { runtime, spec } = this.#cluster;
    const remoting = new RemotingClient(runtime);
    const send = (name: string, version: string): void => {
      const broker = this.#findBroker(name);
      if (broker === undefined) return;
      const header = sendHeader({ topic: TOPIC, properties: `version\u0001${version}\u0002` });
      const request = { header, body: Buffer.from(`${name} ${version}`) };
      remoting.request(broker.address, brokerRequests.SEND_MESSAGE, request).catch(() => undefined);
    };
    runtime.clock.every(SEND_MS, () => {
      for (const { name } of spec.groups) {
        for (const version of ['stable', 'canary']) send(name, version);
      }
    });
  }

  #consume(name: string, kind: ConsumerKind, group: string): void {
    const brokerNames = this.#cluster.spec.groups.map((it) => it.name);
    for (const brokerName of brokerNames) this.#deliveriesMs.set(`${name}@${brokerName}`, []);
    const onBody = (body: string): void => {
      const [brokerName, version] = body.split(' ');
      this.#deliveriesMs.get(`${name}@${brokerName}`)?.push(this.#nowMs);
      if (name === 'stable' && version === 'canary') this.handedBack.push(body);
    };
    void defaultConsumers[kind]({
      runtime: this.#cluster.bootClient(`clients of ${name}`),
      nameServers: this.#nameServers,
      proxy: name === 'stable' ? 'proxy1' : 'proxy0',
      brokerNames,
      topic: TOPIC,
      group,
      label: name.replaceAll(' ', '-'),
      onBody,
    });
  }
}

function specOf(groups: readonly GroupSpec[]): ClusterSpec {
  return {
    groups,
    proxies: 2,
    settings: { proxy: ['httpEnabled=true', 'passwordsWithoutTls=true'] },
  };
}

function longerThan(limitMs: number, pausesMs: Record<string, number>): Record<string, number> {
  return Object.fromEntries(Object.entries(pausesMs).filter(([, pauseMs]) => pauseMs > limitMs));
}

interface Fault {
  readonly fault: string;
  readonly pauseMsMax: number;
  readonly strike: (master: SimulatedServer) => unknown;
}

const faults: readonly Fault[] = [
  { fault: 'hands over', pauseMsMax: 2000, strike: (master) => master.stop() },
  { fault: 'is killed', pauseMsMax: 2000, strike: (master) => master.kill() },
  { fault: 'is frozen', pauseMsMax: 6000, strike: (master) => master.pause(CANARY_MS) },
  { fault: 'loses its machine', pauseMsMax: 6000, strike: (master) => master.host.crash() },
];

const layouts = [
  { layout: 'one group behind a balancer', isBalanced: true, others: [] },
  { layout: 'two groups, behind a balancer', isBalanced: true, others: [{ name: 'b' }] },
  { layout: 'two groups, at own addresses', isBalanced: false, others: [{ name: 'b' }] },
];

test.each(layouts.flatMap((layout) => faults.map((fault) => ({ ...layout, ...fault }))))(
  '$layout: consumers go on within $pauseMsMax ms when a master $fault',
  ({ isBalanced, others, pauseMsMax, strike }) => {
    const balanced = [`groupAddress=a-balancer:${GROUP_PORT}`, `groupListenPort=${GROUP_PORT}`];
    const settings = isBalanced ? balanced : [];
    const spec = specOf([{ name: 'a', replication: 'controllers', settings }, ...others]);
    return SimulatedCluster.run(spec, async (cluster) => {
      const traffic = new Traffic(cluster);
      await traffic.start(KINDS);
      const fromMs = cluster.simulation.nowMs;
      const master = cluster.findMaster('a') as SimulatedServer;
      traffic.failed = master;
      void strike(master);
      await cluster.sleep(2 * pauseMsMax);
      for (const { name } of spec.groups) {
        expect.soft(longerThan(pauseMsMax, traffic.pausesMs(name, fromMs)), name).toEqual({});
      }
      expect(traffic.handedBack).toHaveLength(0);
    });
  },
);

const outages = [
  // It leaves the route, which the proxy then reads every five seconds.
  { outage: 'killed', downMs: 42_000, backMsMax: 6000 },
  { outage: 'frozen', downMs: 42_000, backMsMax: 2000 },
  { outage: 'frozen', downMs: 10_000, backMsMax: 2000 },
];

test.each(outages)(
  'a group that is $outage for $downMs ms holds up receives from others at most once, and is used $backMsMax ms after it is back',
  ({ backMsMax, downMs, outage }) =>
    SimulatedCluster.run(specOf([{ name: 'a' }, { name: 'b' }]), async (cluster) => {
      const traffic = new Traffic(cluster);
      await traffic.start(['HTTP', 'gRPC simple', 'gRPC push']);
      const fromMs = cluster.simulation.nowMs;
      traffic.failed = cluster.server('a0');
      if (outage === 'killed') traffic.failed.kill();
      else void traffic.failed.pause(downMs);
      await cluster.sleep(downMs);
      expect.soft(longerThan(5000, traffic.pausesMs('b', fromMs))).toEqual({});
      expect.soft(longerThan(1000, traffic.pausesMs('b', fromMs + 5000))).toEqual({});
      await cluster.heal();
      traffic.failed = undefined;
      const backMs = cluster.simulation.nowMs;
      await cluster.sleep(CANARY_MS);
      expect.soft(longerThan(backMsMax, traffic.pausesMs('a', backMs))).toEqual({});
      expect(traffic.handedBack).toHaveLength(0);
    }),
);

test('a group that comes back slow is used again', () =>
  SimulatedCluster.run(specOf([{ name: 'a' }, { name: 'b' }]), async (cluster) => {
    const traffic = new Traffic(cluster);
    await traffic.start(['HTTP', 'gRPC simple']);
    cluster.simulation.network.distanceUs = (...ends) =>
      ends.includes('a0') && ends.includes('proxy0') ? 550_000 : 0;
    cluster.server('a0').kill();
    await cluster.sleep(1000);
    await cluster.heal();
    const backMs = cluster.simulation.nowMs;
    await cluster.sleep(40_000);
    expect(longerThan(20_000, traffic.pausesMs('a', backMs))).toEqual({});
  }));

test('after an outage of all consumers, a canary may return later than the stable version', () =>
  SimulatedCluster.run(specOf([{ name: 'a' }]), async (cluster) => {
    const traffic = new Traffic(cluster);
    await traffic.start([]);
    const { network } = cluster.simulation;
    const [mendCanary, mendStable] = ['proxy0', 'proxy1'].map((it) => network.partition(it, 'a0'));
    await cluster.sleep(2 * CANARY_MS);
    mendStable?.();
    await cluster.sleep(3000);
    mendCanary?.();
    await cluster.sleep(5000);
    expect(longerThan(1000, traffic.pausesMs('a', cluster.simulation.nowMs - 2000))).toEqual({});
    expect(traffic.handedBack).toHaveLength(0);
    cluster.server('proxy0').kill();
    await cluster.sleep(CANARY_MS + 2000);
    expect(traffic.handedBack).not.toHaveLength(0);
  }));

test('the probes of a proxy and of a consumer need no further rights', () =>
  SimulatedCluster.run({ ...specOf([{ name: 'a' }]), security: 'users' }, async (cluster) => {
    const { runtime } = cluster;
    const broker = cluster.server('a0');
    const nameServers = addressesOf(cluster, 'nameserver');
    const credentials = { accessKey: 'app', secretKey: 'app-password' };
    await using admin = Admin.start(runtime, { nameServers, credentials: ADMIN });
    await admin.putTopic({ topic: TOPIC, cluster: 'DefaultCluster' });
    await using remoting = new RemotingClient(signing(runtime, ADMIN));
    const create = async (
      { code }: { readonly code: number },
      fields: Record<string, string>,
      body: object,
    ) => {
      const request = { code, fields, body: Buffer.from(JSON.stringify(body)) };
      expect((await remoting.call(broker.address, request)).code).toBe(0);
    };
    const [username, subject] = ['app', 'User:app'];
    const entries = [`Topic:${TOPIC}`, 'Group:own'].map((resource) => ({
      resource,
      actions: ['Sub'],
      decision: 'Allow',
    }));
    await create(
      brokerRequests.AUTH_CREATE_USER,
      { username },
      { username, password: credentials.secretKey, userType: 'Normal' },
    );
    await create(
      brokerRequests.AUTH_CREATE_ACL,
      { subject },
      { subject, policies: [{ policyType: 'Custom', entries }] },
    );
    await cluster.sleep(2000);
    const subscriptions = { [TOPIC]: '*' };
    await using _consumer = await PopConsumer.start(runtime, {
      nameServers,
      credentials,
      group: 'own',
      subscriptions,
      onMessage: () => undefined,
    });
    const api = await ApiClient.connect(runtime, { host: 'proxy0', port: 8081 });
    const request = { headers: signInHeaders(ADMIN), query: { waitMs: 4000 } };
    expect((await api.call('receive', request)).outcome).toBe('200');
    const { registry } = broker.running.broker as Broker;
    const refusals = metricsPageOf(registry).matchAll(/^gantry_access_refusals_total.* (\d+)$/gm);
    expect(Array.from(refusals, ([, count]) => count)).toEqual(['0', '0']);
  }));
