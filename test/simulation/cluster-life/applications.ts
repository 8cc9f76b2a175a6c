/** The running producers and consumers of a life. Their names say their kinds. */
import type { Runtime } from '../../../runtime/mod.ts';
import type { Access, ConsumingClient } from '../../applications/client.ts';
import { type ProducerKind, type ProducerName, producerKinds } from '../../applications/clients.ts';
import { type ReceivingPlan, startReceiving } from '../../applications/receiving.ts';
import { Sending, type SendingPlan } from '../../applications/sending.ts';
import type { Write } from '../../history/events.ts';
import { type ConsumerPlan, TAGS, type TopicPlan } from './plan.ts';
import { TroubledMember } from './troubled-member.ts';
import { drawProducerOptions, troubleSender } from './troubled-sender.ts';
import type { Troubles } from './troubles.ts';

export interface RunningGroup {
  readonly topic: TopicPlan;
  /** For members that start from now on. */
  plan: ConsumerPlan;
  /** The oldest first. */
  readonly members: ConsumingClient[];
  readonly hangsMs: number[];
}

const PAUSE_MS = 400;
const KEYS = 3;
const DELAY_MS_MAX = 8000;
/** Longer than the first retry of a message that holds up an ordered key or queue. */
const WITHIN_MS = 40_000;
/** For RocketMQ's clients, the end is only the default. They also get a topic that is this young. */
const RECENT_MS = 30 * 60_000;

export class Applications {
  readonly groups: RunningGroup[] = [];
  readonly producers: { readonly name: string; readonly sending: Sending }[] = [];
  /** The topics that have lost their first messages on every broker group. */
  readonly oldTopics = new Set<string>();
  readonly #access: Access;
  readonly #write: Write;
  readonly #troubles: Troubles | undefined;
  #count = 0;

  constructor(access: Access, write: Write, troubles: Troubles | undefined) {
    this.#troubles = troubles;
    this.#access = access;
    this.#write = write;
  }

  async startProducer(topic: TopicPlan, kind: ProducerName): Promise<void> {
    const name = `${kind}#${this.#count++}`;
    const process = isOurs(kind) ? this.#troubles?.boot(name) : undefined;
    const access = process && {
      runtime: process.runtime,
      nodeProducerOptions: drawProducerOptions(process),
    };
    const sending = await this.openProducer(topic, kind, { name }, access);
    this.producers.push({ name, sending: sending.start() });
    if (process !== undefined) troubleSender(process, sending);
  }

  /** It sends only when it is told to. */
  async openProducer(
    topic: TopicPlan,
    kind: ProducerName,
    own: Partial<SendingPlan> = {},
    ownAccess: Partial<Access> = {},
  ): Promise<Sending> {
    const { isOnceIn, start }: ProducerKind = producerKinds[kind];
    const access = { ...this.#access, ...ownAccess };
    const client = await start(access, topic.name);
    const isOnce = isOnceIn === 'all';
    const plan = {
      name: `${kind}#${this.#count++}`,
      topic: topic.name,
      pauseMs: PAUSE_MS,
      tags: TAGS,
      keys: topic.type === 'FIFO' ? KEYS : undefined,
      delayMsMax: topic.type === 'DELAY' ? DELAY_MS_MAX : undefined,
      // A broker that ends while it delivers delayed messages may repeat them.
      isOnce: isOnce && topic.type !== 'DELAY',
      isSure: isOurs(kind) && own.isForbidden !== true,
      ...own,
    };
    return new Sending(access.runtime, client, plan, this.#write);
  }

  async startGroup(topic: TopicPlan, plan: ConsumerPlan): Promise<void> {
    const group = { topic, plan, members: [], hangsMs: [] };
    for (let count = 0; count < plan.members; count++) await this.addMember(group);
    this.groups.push(group);
  }

  async addMember(group: RunningGroup): Promise<void> {
    group.members.push(await this.#startLasting(this.#planMember(group)));
  }

  /** It is not among the `members` of its group. */
  async startMember(group: RunningGroup, runtime: Runtime) {
    const plan = this.#planMember(group);
    const client = await startReceiving({ ...this.#access, runtime }, plan, this.#write);
    return { member: plan.member, client };
  }

  /** Its group is not among `groups`: brokers know no lag of it, and no change is made to it. */
  async startBroadcast({ name: topic }: TopicPlan): Promise<void> {
    await this.#startLasting({
      kind: 'node',
      group: `${topic}-broadcast`,
      member: `node-broadcast#${this.#count++}`,
      topic,
      from: 'first',
      followsGroup: true,
      offsets: new Map(),
      withinMs: WITHIN_MS,
      isMoody: true,
    });
  }

  /** Resolves when all clients run again. Producers rest until then, which keeps the life cheap. */
  async endTroubles(): Promise<void> {
    if (this.#troubles === undefined) return;
    const sendings = this.producers.map(({ sending }) => sending);
    await Promise.all([this.#troubles.end(), ...sendings.map((it) => it.stop())]);
    for (const sending of sendings) sending.start();
  }

  async stopGroup(group: RunningGroup): Promise<void> {
    this.groups.splice(this.groups.indexOf(group), 1);
    await Promise.all(group.members.splice(0).map((member) => member.close()));
  }

  /** A new group that reads the whole topic as fast as it can, and is promised no time. */
  readAll(topic: string, group: string): Promise<ConsumingClient> {
    const plan = { kind: 'node', group, member: group, topic, from: 'first' } as const;
    return startReceiving(this.#access, plan, this.#write);
  }

  #planMember({ topic, plan, hangsMs }: RunningGroup): ReceivingPlan {
    return {
      ...plan,
      member: `${plan.kind}#${this.#count++}`,
      topic: topic.name,
      withinMs: WITHIN_MS,
      recentMs: isOurs(plan.kind) || this.oldTopics.has(topic.name) ? 0 : RECENT_MS,
      isMoody: true,
      hangsMs,
    };
  }

  #startLasting(plan: ReceivingPlan): Promise<ConsumingClient> {
    const process = isOurs(plan.kind) ? this.#troubles?.boot(plan.member) : undefined;
    if (process === undefined) return startReceiving(this.#access, plan, this.#write);
    return TroubledMember.start(process, this.#access, plan);
  }
}

function isOurs(kind: string): boolean {
  return kind.startsWith('node');
}
