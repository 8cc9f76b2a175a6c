/** A cluster with its administrator and its applications, and the history that they write. */
import * as admin from '../../../admin/mod.ts';
import { addressesOf } from '../../cluster/running-cluster.ts';
import { isSecured } from '../../cluster/spec.ts';
import { RECOVERY_MS } from '../../history/calm.ts';
import { findOpenDebts, STUCK_MS } from '../../history/checker.ts';
import type { Disturbed, Event, Write } from '../../history/events.ts';
import { History } from '../../history/history.ts';
import { Violation } from '../checks/violation.ts';
import type { SimulatedCluster } from '../clusters/simulated-cluster.ts';
import { Prng } from '../core/prng.ts';
import { Administrator, unless } from './administrator.ts';
import { Applications } from './applications.ts';
import { expireFirstMessages } from './old-topics.ts';
import type { ConsumerPlan, Plan, TopicPlan } from './plan.ts';
import { Prices } from './prices.ts';
import { Troubles } from './troubles.ts';

export type Cost = Pick<Disturbed, 'isHarmless' | 'removesRead'>;

const SHOP = { accessKey: 'shop', secretKey: 'shop-password' };
const STRANGER = { accessKey: 'shop', secretKey: 'a-guess' };
const DIAGNOSIS_MS = 4000;
/** A master with configured roles is ready before its slave has reached it. */
const START_MS = 5000;
const LOOK_MS = 2000;
/** The longest pause between two checks of a transaction, and one more round. */
const CHECK_MS_MAX = 330_000;
/** Brokers register this often, also at a name server that has missed a change. */
const REGISTRATION_MS = 30_000;

export class World {
  readonly plan: Plan;
  readonly cluster: SimulatedCluster;
  readonly administrator: Administrator;
  readonly applications: Applications;
  readonly events: Event[] = [];
  /** For broker groups that are added. */
  readonly unusedNames = ['d', 'e', 'f', 'g'];
  prices: Prices | undefined;

  constructor(plan: Plan, cluster: SimulatedCluster) {
    this.plan = plan;
    this.cluster = cluster;
    this.administrator = new Administrator(cluster, this.write);
    const access = {
      runtime: cluster.runtime,
      nameServers: addressesOf(cluster, 'nameserver'),
      proxies: addressesOf(cluster, 'proxy'),
      credentials: isSecured(plan.spec) ? SHOP : undefined,
    };
    const troubles = plan.troubles && new Troubles(cluster, plan.troubles.seed, this.write);
    this.applications = new Applications(access, this.write, troubles);
  }

  get nowMs(): number {
    return this.cluster.runtime.clock.wallMs();
  }

  readonly write: Write = (happening) => {
    this.events.push({ ...happening, atMs: this.nowMs });
    const { simulation } = this.cluster;
    simulation.history.add(`${simulation.nowMs / 1000} ${JSON.stringify(happening)}`);
  };

  async begin(): Promise<void> {
    const { administrator, applications, cluster, plan } = this;
    await cluster.heal();
    this.write({ type: 'disturbed', what: 'start', askedMs: this.nowMs, recoveryMs: START_MS });
    if (isSecured(plan.spec)) await administrator.insist('add a user', () => this.#addUser());
    for (const topic of plan.topics) await administrator.createTopic(topic);
    for (const name of plan.isOld ? await expireFirstMessages(this) : []) {
      applications.oldTopics.add(name);
    }
    for (const topic of plan.topics) {
      for (const kind of topic.producers) await applications.startProducer(topic, kind);
      for (const consumer of topic.consumers) await this.startGroup(topic, consumer);
      if (topic.name === plan.troubles?.broadcastTopic) await applications.startBroadcast(topic);
    }
    if (plan.pricesSeed !== undefined) {
      this.prices = await Prices.start(this, new Prng(plan.pricesSeed).stream('prices'));
    }
    void this.#keepDiagnosing();
    if (plan.troubles !== undefined) await cluster.sleep(plan.troubles.calmMs);
  }

  async startGroup(topic: TopicPlan, plan: ConsumerPlan): Promise<void> {
    if (plan.isCreated) await this.configureGroup(plan, 16);
    await this.applications.startGroup(topic, plan);
  }

  configureGroup({ followsGroup, group, isOrdered }: ConsumerPlan, retries: number): Promise<void> {
    return this.administrator.putGroup(group, { retries, order: isOrdered && followsGroup });
  }

  /** Runs `body`, and writes what it may have cost the clients. */
  async disturb(what: string, cost: Cost, body: () => Promise<void>): Promise<void> {
    const askedMs = this.nowMs;
    await body();
    this.write({
      type: 'disturbed',
      what,
      askedMs,
      isHarmless: cost.isHarmless,
      removesRead: cost.removesRead,
    });
  }

  /** A sender with a wrong password tries each way in. */
  async tryAsStranger(): Promise<void> {
    const topic = this.plan.topics.find(({ type }) => type !== 'TRANSACTION');
    if (topic === undefined || !isSecured(this.plan.spec)) return;
    for (const kind of ['node', 'grpc', 'http'] as const) {
      const [own, access] = [{ isForbidden: true }, { credentials: STRANGER }];
      const stranger = await this.applications.openProducer(topic, kind, own, access);
      await stranger.sendOne();
      await stranger.close();
    }
  }

  /** Each producer must succeed once more. Then all groups get their time, and a new one reads all. */
  async finish(): Promise<void> {
    const { administrator, applications, cluster, plan } = this;
    const calmMs = this.nowMs;
    await applications.endTroubles();
    const counts = applications.producers.map((it) => ({ ...it, before: it.sending.acknowledged }));
    const findStalled = () => counts.find((it) => it.sending.acknowledged <= it.before);
    await this.until(() => findStalled() === undefined, RECOVERY_MS);
    const stalled = findStalled();
    if (stalled !== undefined) throw new Violation(`${stalled.name} cannot send any more`);
    await Promise.all(applications.producers.map(({ sending }) => sending.stop()));
    await this.awaitDeliveries(STUCK_MS + 6 * DIAGNOSIS_MS);
    const debts = findOpenDebts(new History(this.events));
    if (debts.some(({ message }) => message.acknowledged.isPending)) {
      await this.awaitDeliveries(CHECK_MS_MAX);
    }
    await cluster.sleep(Math.max(0, calmMs + REGISTRATION_MS + LOOK_MS - this.nowMs));
    await administrator.inspectMasters();
    await administrator.inspectRoutes();
    for (const { name } of plan.topics) await applications.readAll(name, `${name}-audit`);
    await this.awaitDeliveries(3 * LOOK_MS);
    if (this.prices !== undefined) await this.prices.finish();
  }

  awaitDeliveries(limitMs: number): Promise<void> {
    return this.until(() => findOpenDebts(new History(this.events)).length === 0, limitMs);
  }

  /** Resolves after `limitMs` at the latest. */
  async until(isMet: () => boolean | Promise<boolean>, limitMs: number): Promise<void> {
    const endMs = this.nowMs + limitMs;
    do await this.cluster.sleep(LOOK_MS);
    while (this.nowMs < endMs && !(await isMet()));
  }

  async #addUser(): Promise<void> {
    const masters = await admin.lookUpMasters(this.administrator.connection);
    const { accessKey: user, secretKey: password } = SHOP;
    await admin.createUser(masters, user, { password }).catch(unless('UserExists'));
    const entries = ['Topic:*', 'Group:*'].map((resource) => {
      return { resource, decision: 'Allow', actions: ['Pub', 'Sub'], sourceIps: [] };
    });
    await admin.changeUsers(masters, (it) => masters.direct.putRules(it, user, [{ entries }]));
  }

  async #keepDiagnosing(): Promise<never> {
    for (let turn = 0; ; turn++) {
      await this.cluster.sleep(DIAGNOSIS_MS);
      const { groups } = this.applications;
      const group = groups[turn % groups.length];
      if (group !== undefined) await this.administrator.diagnose(group.plan.group);
    }
  }
}
