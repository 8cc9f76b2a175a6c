/**
 * A static topic on simulated brokers, created and moved by the same requests as mqadmin sends.
 */

import { RemotingClient } from '../../network/remoting/mod.ts';
import {
  type LogicQueueMappingItem,
  topicQueueMappingDetail,
  topicStatsTable,
} from '../../protocol/bodies/mod.ts';
import type { brokerRequests } from '../../protocol/mod.ts';
import { type Command, type RequestHeader } from '../../protocol/mod.ts';
import { type ClusterSpec } from '../cluster/spec.ts';
import { SimulatedCluster } from '../simulation/clusters/simulated-cluster.ts';
import { singleBroker } from '../simulation/clusters/specs.ts';
import { topicOf } from '../simulation/life/group-client.ts';
import type { Simulation } from '../simulation/mod.ts';
import { requestOf } from './broker-world.ts';

type Requests = typeof brokerRequests;
type Name = Extract<keyof Requests, string>;

export const TOPIC = 'orders';
/** mqadmin leaves a gap between the parts of a queue, so that late messages have offsets too. */
const BLOCK = 10_000;

export class StaticTopic {
  readonly cluster: SimulatedCluster;
  readonly #client: RemotingClient;
  readonly #queues = new Map<number, LogicQueueMappingItem[]>();
  /** Number of physical queues by broker. */
  readonly #counts = new Map<string, number>();
  #epoch = 1;
  /** For a group whose host has another name. */
  hostOf = (broker: string): string => broker;

  constructor(cluster: SimulatedCluster) {
    this.cluster = cluster;
    this.#client = new RemotingClient(cluster.runtime, { callTimeoutMs: 30_000 });
  }

  /** On single brokers with these names. */
  static async start(names: readonly string[], more: Partial<ClusterSpec> = {}) {
    const groups = names.map((name) => singleBroker(name));
    const topic = new StaticTopic(new SimulatedCluster({ groups, ...more }));
    await topic.heal();
    return topic;
  }

  get simulation(): Simulation {
    return this.cluster.simulation;
  }

  heal(): Promise<void> {
    return this.simulation.settle(this.cluster.heal());
  }

  /** Resolves with any answer, even a refusal. */
  ask<N extends Name>(broker: string, name: N, header: RequestHeader<Requests, N>, body?: Buffer) {
    const request = requestOf(name, header, body);
    return this.simulation.settle(this.#client.call(`${this.hostOf(broker)}:10911`, request));
  }

  /** Creates a logical queue on each of the brokers, with ids from 0 on. */
  async create(...brokers: readonly string[]): Promise<void> {
    for (const [id, bname] of brokers.entries()) this.#queues.set(id, [this.#newPart(bname, 0, 0)]);
    for (const broker of new Set(brokers)) await this.#sendMapping(broker);
  }

  /** Moves a logical queue to another broker. */
  async move(id: number, to: string): Promise<void> {
    const parts = this.#queues.get(id) ?? [];
    const old = parts.at(-1) as LogicQueueMappingItem;
    const next = this.#newPart(to, old.gen + 1, -1);
    this.#queues.set(id, [...parts, next]);
    this.#epoch++;
    await this.#sendMapping(to);
    await this.#sendMapping(old.bname);
    const stats = await this.ask(old.bname, 'GET_TOPIC_STATS_INFO', { topic: TOPIC });
    const ends = [...topicStatsTable.decode(stats.body).offsetTable];
    const [, end] = ends.find(([queue]) => queue.queueId === old.queueId) ?? [];
    const logicOffset = old.logicOffset + (end?.maxOffset ?? 0) + BLOCK;
    this.#queues.set(id, [...parts, { ...next, logicOffset }]);
    await this.#sendMapping(to);
  }

  async #sendMapping(broker: string): Promise<void> {
    const answer = await this.map(broker, this.#epoch);
    if (answer.code !== 0) throw new Error(answer.remark);
  }

  /** Sends the mapping of this broker as it is now. */
  map(broker: string, epoch: number, force = false): Promise<Command> {
    const count = this.#counts.get(broker) ?? 0;
    const header = { ...topicOf(TOPIC, '', count), force };
    const own = [...this.#queues].filter(([, parts]) =>
      parts.some(({ bname }) => bname === broker),
    );
    const mapping = {
      ...topicQueueMappingDetail.fallback(),
      topic: TOPIC,
      bname: broker,
      epoch,
      totalQueues: this.#queues.size,
      hostedQueues: new Map(own),
    };
    const body = topicQueueMappingDetail.encode(mapping);
    return this.ask(broker, 'UPDATE_AND_CREATE_STATIC_TOPIC', header, body);
  }

  #newPart(bname: string, gen: number, logicOffset: number): LogicQueueMappingItem {
    const queueId = this.#counts.get(bname) ?? 0;
    this.#counts.set(bname, queueId + 1);
    const unknown = { endOffset: -1, timeOfStart: -1, timeOfEnd: -1 };
    return { gen, bname, queueId, logicOffset, startOffset: 0, ...unknown };
  }
}
