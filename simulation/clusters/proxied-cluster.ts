/** A simulated name server, brokers and two proxies, with shortcuts for the calls of clients. */
import { Admin, Consumer, type ConsumerOptions, Producer } from '../../client/mod.ts';
import {
  type SubscriptionGroupConfig,
  subscriptionGroupConfig,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { codeName, type RunningProxy } from '../../proxy/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiClient } from '../clients/api-client.ts';
import { GrpcClient, type RequestOf, type ResponseOf } from '../clients/grpc-client.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { brokerProgram, nameServerProgram, proxyProgram, SMALL_FILES } from './servers.ts';

export interface ProxiedOptions {
  readonly seed?: number;
  readonly brokers?: number;
  readonly brokerSettings?: readonly string[];
  readonly proxySettings?: readonly string[];
  readonly proxyMemoryBytes?: number;
}

export const TOPIC = { name: 'orders' };
export const GROUP = { name: 'billing' };
const NAME_SERVER = 'names:9876';

export type SentMessage = NonNullable<RequestOf<'SendMessage'>['messages']>[number];
export type ReceivedMessage = NonNullable<ResponseOf<'ReceiveMessage'>['message']>;

export class ProxiedCluster {
  readonly simulation: Simulation;
  /** Of the host on which clients run. */
  readonly runtime: Runtime;
  readonly remoting: RemotingClient;
  readonly admin: Admin;
  readonly nameServer: Host;
  readonly brokers: readonly Host[];
  readonly proxyHosts: readonly Host[];
  readonly proxies: RunningProxy[] = [];

  private constructor({ seed = 1, brokers = 1 }: ProxiedOptions) {
    const simulation = new Simulation(seed, { eventsATurn: 64 });
    this.simulation = simulation;
    this.runtime = simulation.host('clients').boot();
    this.remoting = new RemotingClient(this.runtime);
    this.admin = Admin.start(this.runtime, { nameServers: NAME_SERVER });
    this.nameServer = simulation.host('names');
    this.brokers = Array.from({ length: brokers }, (_, index) =>
      simulation.host(`broker-${index}`),
    );
    this.proxyHosts = [simulation.host('proxy-0'), simulation.host('proxy-1')];
  }

  /** Runs `body` with `TOPIC`, which takes all types of messages, and a client of the first proxy. */
  static run<T>(
    options: ProxiedOptions,
    body: (cluster: ProxiedCluster, client: GrpcClient) => Promise<T>,
  ): Promise<T> {
    const cluster = new ProxiedCluster(options);
    const running = cluster.#start(options).then((client) => body(cluster, client));
    return cluster.simulation.settle(running, 3_600_000);
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.runtime.clock, durationMs);
  }

  connect(id: string, proxy = 0, port = 8081): Promise<GrpcClient> {
    return GrpcClient.connect(this.runtime, { host: `proxy-${proxy}`, port }, id);
  }

  connectHttp(proxy = 0, port = 8081): Promise<ApiClient> {
    return ApiClient.connect(this.runtime, { host: `proxy-${proxy}`, port });
  }

  /** Clients of the remoting protocol. */
  producer(nameServers = NAME_SERVER): Producer {
    return Producer.start(this.runtime, { nameServers });
  }

  consumer(options: ConsumerOptions): Promise<Consumer> {
    return Consumer.start(this.runtime, options);
  }

  async putTopic(topic: string, type: string): Promise<void> {
    await this.admin.putTopic({
      topic,
      cluster: 'DefaultCluster',
      attributes: { 'message.type': type },
    });
    await this.sleep(500);
  }

  async putGroup(
    settings: Partial<SubscriptionGroupConfig>,
    brokers = this.brokers,
  ): Promise<void> {
    const group = { ...subscriptionGroupConfig.fallback(), groupName: GROUP.name, ...settings };
    const request = { header: {}, body: subscriptionGroupConfig.encode(group) };
    for (const { name } of brokers) {
      await this.remoting.request(
        `${name}:10911`,
        brokerRequests.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
        request,
      );
    }
  }

  /** The samples of a metric of the first proxy. */
  metric(name: string): Record<string, string | number>[] {
    const family = [...(this.proxies[0]?.registry.families() ?? [])].find(
      (one) => one.name === name,
    );
    return [...(family?.samples() ?? [])].map(({ labels, value }) => ({ ...labels, value }));
  }

  async #start(options: ProxiedOptions): Promise<GrpcClient> {
    const { brokerSettings = [], proxyMemoryBytes: memoryBytes, proxySettings = [] } = options;
    const names = `namesrvAddr=${NAME_SERVER}`;
    this.nameServer.start(nameServerProgram(this.nameServer));
    await this.sleep(100);
    for (const host of this.brokers) {
      host.start(brokerProgram(host, [names, ...SMALL_FILES, ...brokerSettings]));
    }
    for (const [index, host] of this.proxyHosts.entries()) {
      const program = proxyProgram(host, [names, ...proxySettings], (proxy) => {
        this.proxies[index] = proxy;
      });
      host.start((runtime) => {
        if (memoryBytes !== undefined) Object.assign(runtime.disk, { memoryBytes });
        return program(runtime);
      });
    }
    await this.sleep(1000);
    await this.putTopic(TOPIC.name, 'MIXED');
    return this.connect('client');
  }
}

/** Its id is also its body. */
export function message(id: string, system: SentMessage['systemProperties'] = {}): SentMessage {
  return { topic: TOPIC, body: Buffer.from(id), systemProperties: { messageId: id, ...system } };
}

export function send(
  client: GrpcClient,
  ...messages: SentMessage[]
): Promise<ResponseOf<'SendMessage'>> {
  return client.call('SendMessage', { messages });
}

export const RECEIVE: RequestOf<'ReceiveMessage'> = {
  group: GROUP,
  messageQueue: { topic: TOPIC },
  batchSize: 32,
  invisibleDuration: 10_000,
  longPollingTimeout: 5000,
};

export async function receive(
  client: GrpcClient,
  request: RequestOf<'ReceiveMessage'> = {},
): Promise<ReceivedMessage[]> {
  const responses = await client.open('ReceiveMessage', { ...RECEIVE, ...request }, 30_000).ended;
  return responses.flatMap((response) => response.message ?? []);
}

export async function pull(client: GrpcClient, request: RequestOf<'PullMessage'>) {
  const responses = await client.open(
    'PullMessage',
    { group: GROUP, batchSize: 32, ...request },
    30_000,
  ).ended;
  return {
    code: codeOf(responses[0]),
    messages: responses.flatMap((response) => response.message ?? []),
    nextOffset: responses.at(-1)?.nextOffset,
  };
}

/** Returns the name of the status. */
export async function ack(
  client: GrpcClient,
  messages: readonly ReceivedMessage[],
): Promise<string> {
  const entries = messages.map(({ systemProperties }) => systemProperties);
  return codeOf(await client.call('AckMessage', { group: GROUP, topic: TOPIC, entries }));
}

export function codeOf(
  response: { readonly status: { readonly code: number } } | undefined,
): string {
  return codeName(response?.status.code ?? 0);
}

/** `id#attempt` of each message, sorted. */
export function deliveries(messages: readonly ReceivedMessage[]): string[] {
  return messages
    .map(
      ({ systemProperties: { messageId, deliveryAttempt = 0 } }) =>
        `${messageId}#${deliveryAttempt}`,
    )
    .sort();
}
