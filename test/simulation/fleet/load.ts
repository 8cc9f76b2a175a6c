/**
 * The topics and clients of a fleet. Each topic is on two groups. The clients are those of `client/`,
 * and each has its own connections. A producer sends a message every 20 seconds on average, so the
 * clients load name servers and connections, but not the logs. Only topics on real brokers have consumers.
 */
import { Consumer, Producer } from '../../../client/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { topicConfigList } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { requireCallError } from './call-error.ts';
import { type Fleet, type Group, NAME_SERVERS } from './fleet.ts';
import { COPIED } from './stand-in.ts';

export const TOPICS_A_GROUP = 100;
export const CLIENTS_A_GROUP = 50;
const CONSUMERS_A_GROUP = 5;
/** Clients repeat their lookups and heartbeats after this time. */
const CLIENT_PERIOD_MS = 30_000;
const FIRST_SEND_MS_MAX = 4000;
const PAUSE_MS_MAX = 40_000;
const PROBE = { callTimeoutMs: 1000, pauseMs: 20 };

export class Load {
  readonly counts = { connected: 0, sent: 0, failed: 0, consumed: 0 };
  readonly #fleet: Fleet;
  readonly #runtime: Runtime;
  readonly #client: RemotingClient;
  readonly #begin = Promise.withResolvers<void>();

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#runtime = fleet.simulation.host('administrator').boot();
    this.#client = new RemotingClient(this.#runtime);
  }

  /** The clients start one by one, so that their timers are spread. They wait for `begin`. */
  async startClients(): Promise<void> {
    const { groups, simulation } = this.#fleet;
    for (const [at, { isReal, name }] of groups.entries()) {
      const runtime = simulation.host(`clients of ${name}`).boot();
      const consumers = isReal && groups[(at + 1) % groups.length]?.isReal ? CONSUMERS_A_GROUP : 0;
      for (let index = 0; index < CLIENTS_A_GROUP; index++) {
        const run = index < consumers ? this.#consume : this.#produce;
        const topic = topicOf(name, index < consumers ? index : index - consumers);
        const startMs = runtime.random.below(CLIENT_PERIOD_MS);
        runtime.clock.after(startMs, () => void run(runtime, topic));
      }
    }
    await simulation.run(CLIENT_PERIOD_MS);
  }

  async createTopics(): Promise<void> {
    const { groups, simulation } = this.#fleet;
    const create = (group: Group, at: number) => {
      const body = topicConfigList.encode({
        topicConfigList: [group, groups.at(at - 1) ?? group].flatMap(topicConfigsOf),
      });
      const address = this.#fleet.findRoutedMaster(group) ?? '';
      const row = brokerRequests.UPDATE_AND_CREATE_TOPIC_LIST;
      return this.#client.request(address, row, { header: {}, body });
    };
    await simulation.settle(Promise.all(groups.map(create)));
  }

  /** Asks a real broker for the answers that stand-ins repeat. */
  async copyAnswers(): Promise<void> {
    const { copiedBodies, groups, simulation } = this.#fleet;
    const address = (groups[0] && this.#fleet.findRoutedMaster(groups[0])) ?? '';
    for (const name of COPIED) {
      const call = this.#client.call(address, { code: brokerRequests[name].code });
      copiedBodies.set(name, (await simulation.settle(call)).body);
    }
  }

  begin(): void {
    this.#begin.resolve();
  }

  /** Resolves when the master that the routes name has acknowledged a message. */
  async probe(group: Group): Promise<void> {
    const { clock } = this.#runtime;
    const header = {
      producerGroup: 'probe',
      topic: topicOf(group.name, TOPICS_A_GROUP - 1),
      defaultTopic: 'TBW102',
      defaultTopicQueueNums: 1,
      queueId: 0,
      sysFlag: 0,
      bornTimestamp: clock.wallMs(),
      flag: 0,
    };
    const request = { header, body: Buffer.from('probe'), timeoutMs: PROBE.callTimeoutMs };
    for (; ; await sleep(clock, PROBE.pauseMs)) {
      const address = this.#fleet.findRoutedMaster(group);
      if (address === undefined) continue;
      const sending = this.#client.request(address, brokerRequests.SEND_MESSAGE, request);
      if (await sending.catch(requireCallError)) return;
    }
  }

  readonly #produce = async (runtime: Runtime, topic: string): Promise<never> => {
    const { clock, random } = runtime;
    const producer = Producer.start(runtime, { nameServers: NAME_SERVERS });
    const send = async (): Promise<void> => {
      const result = await producer.send({ topic, body: 'message' }).catch(requireCallError);
      this.counts[result === undefined ? 'failed' : 'sent']++;
    };
    await this.#begin.promise;
    await sleep(clock, random.below(FIRST_SEND_MS_MAX));
    await send();
    this.counts.connected++;
    for (;;) {
      await sleep(clock, random.below(PAUSE_MS_MAX));
      await send();
    }
  };

  readonly #consume = async (runtime: Runtime, topic: string): Promise<void> => {
    await this.#begin.promise;
    await sleep(runtime.clock, runtime.random.below(FIRST_SEND_MS_MAX));
    await Consumer.start(runtime, {
      nameServers: NAME_SERVERS,
      group: `readers-of-${topic}`,
      subscriptions: { [topic]: '*' },
      startFrom: 'first',
      onMessage: () => void this.counts.consumed++,
    });
    this.counts.connected++;
  };
}

function topicOf(groupName: string, index: number): string {
  return `orders-${groupName}-${index}`;
}

function topicConfigsOf({ name }: Group) {
  return Array.from({ length: TOPICS_A_GROUP }, (_, index) => ({
    topicName: topicOf(name, index),
    readQueueNums: 1,
    writeQueueNums: 1,
    perm: 6,
    topicFilterType: 'SINGLE_TAG' as const,
    topicSysFlag: 0,
    order: false,
    attributes: new Map<string, string>(),
  }));
}
