/** A greedy and a quiet tenant on small disks, and the ways to fill them. */

import { type Command, parseOffsetMessageId } from '../../protocol/mod.ts';
import { ADMIN } from '../cluster/spec.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { withClosedCluster } from '../fakes/closed-cluster.ts';
import { type Changes, countAccepted, LimitedTenant } from './limited-tenant.ts';
import { BROKER_SETTINGS } from './team.ts';

export const REFUSAL = 'the disk';
const TRACES = 'RMQ_SYS_TRACE_TOPIC';
const KEYS = Array.from({ length: 2000 }, (_, n) => n.toString(36)).join(' ');
const DISK_BYTES = 12e6;
const SETTINGS = [
  ...BROKER_SETTINGS,
  'traceTopicEnable=true',
  'compactionScheduleInternal=20000',
  'cleanResourceInterval=1000',
  'transactionCheckInterval=1000',
  'transactionTimeOut=1000',
];

export class World {
  readonly cluster: ClosedCluster;
  readonly greedy: LimitedTenant;
  readonly quiet: LimitedTenant;
  /** The acknowledged messages that must reach the greedy tenant's topic, and the first of them. */
  promised = 0;
  logOffset = 0;

  constructor(cluster: ClosedCluster) {
    this.cluster = cluster;
    this.greedy = new LimitedTenant(cluster);
    this.quiet = new LimitedTenant(cluster, 'beta');
    this.greedy.text = 'x'.repeat(28_000);
    this.quiet.text = 'little';
  }

  static run(more: string[], body: (world: World) => Promise<void>): Promise<void> {
    const options = { diskBytes: DISK_BYTES, brokers: [...SETTINGS, ...more] };
    return withClosedCluster(options, async (cluster) => {
      const world = new World(cluster);
      await world.greedy.create();
      await (await world.quiet.create()).send();
      for (const one of [world.greedy, world.quiet]) await one.require('HEART_BEAT');
      await using users = cluster.users;
      await world.quiet.setTopic('beta-granted');
      for (const topic of [TRACES, 'beta-granted']) {
        await users.putGrant(cluster.master, { tenant: 'alpha', topic, actions: ['Pub'] });
      }
      const attributes = { '+cleanup.policy': 'COMPACTION' };
      await world.greedy.setTopic('alpha-compacted', 1, { attributes });
      world.logOffset = logOffsetOf(await world.send());
      await body(world);
    });
  }

  get store() {
    return this.cluster.masterBroker.store;
  }

  countIn(topic: string): number {
    return this.store.topic(topic).queue(0).maxOffset;
  }

  async send(changes: Changes = {}): Promise<Command> {
    const answer = await this.greedy.send(changes);
    this.promised++;
    return answer;
  }

  pop(group: string): Promise<Command> {
    const bornTime = this.cluster.plain.clock.wallMs();
    const header = { invisibleTime: 1000, maxMsgNums: 32, initMode: 0, bornTime };
    return this.greedy.ask('POP_MESSAGE', { group, header });
  }

  async fillWithoutTenant(ratio: number, name = 'old'): Promise<void> {
    const old = new LimitedTenant(this.cluster, name);
    Object.assign(old, { user: ADMIN, text: this.greedy.text });
    // Its connection may be from before a restart.
    await old.ask('GET_MAX_OFFSET').catch(() => undefined);
    while (this.store.disks.log.freeBytes > DISK_BYTES * (1 - ratio)) {
      await old.send();
      await this.cluster.sleep(10);
    }
  }

  async restart(hosts = this.cluster.brokerHosts): Promise<void> {
    await this.cluster.sleep(500);
    for (const host of hosts) host.crash();
    await this.cluster.sleep(hosts.length === 1 ? 12_000 : 100);
    for (const host of hosts) host.restart();
    await this.cluster.sleep(12_000);
    // Clients learn only now that their connections are gone.
    for (const one of [this.greedy, this.quiet]) {
      await one.ask('GET_MAX_OFFSET').catch(() => undefined);
    }
  }

  /** Until a pause makes no more room. */
  async fill(attempt: (n: number) => Promise<unknown> = () => this.send()): Promise<void> {
    while ((await countAccepted(REFUSAL, attempt)) > 0) await this.cluster.sleep(1200);
  }
}

const logOffsetOf = ({ fields }: Command) => parseOffsetMessageId(fields['msgId'] ?? '').logOffset;

export const WAYS: Record<string, (world: World, n: number) => Promise<unknown>> = {
  sends: (world) => world.send(),
  granted: ({ greedy }, n) =>
    greedy.send({ topic: 'beta-granted', properties: n % 2 ? { DELAY: 1 } : {} }),
  keys: (world) => world.send({ properties: { KEYS } }),
  queues: ({ greedy }, n) => greedy.send({ topic: `alpha-q${n}` }),
  forged: ({ greedy }, n) =>
    greedy.require(n % 3 ? 'SEND_MESSAGE_V2' : 'SEND_BATCH_MESSAGE', {
      properties: { GANTRY_SENDER_TENANT: 'beta', ...(n % 3 === 1 && { DELAY: 1 }) },
    }),
  batches: ({ greedy }) => greedy.require('SEND_BATCH_MESSAGE', { topic: TRACES }),
  delays: (world) => world.send({ properties: { DELAY: 1 } }),
  timers: (world) => world.send({ properties: { TIMER_DELAY_MS: 15_000 } }),
  transactions: ({ greedy }, n) =>
    greedy.send({ properties: { TRAN_MSG: true, UNIQ_KEY: `t${n}` } }),
  lite: (world, n) => world.send({ properties: { __LITE_TOPIC: `l${n % 4}` } }),
  compacted: ({ greedy }, n) =>
    greedy.send({ topic: 'alpha-compacted', properties: { KEYS: `k${n}` } }),
  traces: ({ greedy }) =>
    greedy.send({ topic: TRACES, properties: { GANTRY_SENDER_TENANT: 'beta' } }),
  retries: ({ greedy, logOffset }, n) =>
    greedy.require('CONSUMER_SEND_MSG_BACK', { logOffset, header: { delayLevel: n % 2 ? 1 : -1 } }),
  pops: (world, n) => (n % 8 === 0 ? world.pop(`alpha-${n % 3}`) : world.send()),
  commits: ({ greedy }, n) =>
    greedy.require('UPDATE_CONSUMER_OFFSET', { header: { commitOffset: n % 2 } }),
  deletions: async ({ greedy }, n) => {
    await greedy.send({ topic: 'alpha-brief' });
    if (n % 20 === 19) await greedy.require('DELETE_TOPIC_IN_BROKER', { topic: 'alpha-brief' });
  },
};
