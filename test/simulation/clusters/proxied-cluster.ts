/** Single brokers behind two proxies, with shortcuts for the calls of clients. */

import assert from 'node:assert/strict';
import { Admin, Consumer, type ConsumerOptions, Producer } from '../../../client/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  type SubscriptionGroupConfig,
  subscriptionGroupConfig,
} from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { codeName, type RunningProxy } from '../../../proxy/mod.ts';
import { serversOf } from '../../cluster/running-cluster.ts';
import { ApiClient } from '../clients/api-client.ts';
import { GrpcClient, type RequestOf, type ResponseOf } from '../clients/grpc-client.ts';
import type { Host } from '../host.ts';
import { SMALL_FILES } from './servers.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { NAME_SERVER, singleBroker } from './specs.ts';

export interface ProxiedOptions {
  readonly seed?: number;
  readonly brokers?: number;
  readonly brokerSettings?: readonly string[];
  readonly proxySettings?: readonly string[];
  readonly proxyMemoryBytes?: number;
}

export const TOPIC = { name: 'orders' };
export const GROUP = { name: 'billing' };

export type SentMessage = NonNullable<RequestOf<'SendMessage'>['messages']>[number];
export type ReceivedMessage = NonNullable<ResponseOf<'ReceiveMessage'>['message']>;

/** Runs `body` with `TOPIC`, which takes all types of messages, and a client of the first proxy. */
export function withProxiedCluster<T>(
  options: ProxiedOptions,
  body: (cluster: ProxiedCluster, client: GrpcClient) => Promise<T>,
): Promise<T> {
  return new ProxiedCluster(options).run(async (cluster) => {
    await cluster.putTopic(TOPIC.name, 'MIXED');
    return body(cluster, await cluster.connect('client'));
  });
}

/** Its brokers are `broker-0`, `broker-1` and so on. */
export class ProxiedCluster extends SimulatedCluster {
  readonly remoting = new RemotingClient(this.runtime);
  readonly admin = Admin.start(this.runtime, { nameServers: NAME_SERVER });
  readonly brokers: readonly Host[] = serversOf(this, 'broker').map(({ host }) => host);

  constructor(options: ProxiedOptions) {
    const { brokers = 1, brokerSettings = [], proxySettings = [], seed = 1 } = options;
    const groups = Array.from({ length: brokers }, (_, index) =>
      singleBroker(`broker-${index}`, brokerSettings),
    );
    super(
      { groups, proxies: 2, settings: { broker: SMALL_FILES, proxy: proxySettings } },
      { seed },
    );
    for (const proxy of serversOf(this, 'proxy')) proxy.memoryBytes = options.proxyMemoryBytes;
  }

  /** The first one. */
  get proxy(): RunningProxy {
    return this.server('proxy0').running.proxy ?? assert.fail('the proxy runs');
  }

  connect(id: string, proxy = 0, port = 8081): Promise<GrpcClient> {
    return GrpcClient.connect(this.runtime, { host: `proxy${proxy}`, port }, id);
  }

  connectHttp(proxy = 0, port = 8081): Promise<ApiClient> {
    return ApiClient.connect(this.runtime, { host: `proxy${proxy}`, port });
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
    const family = [...this.proxy.registry.families()].find((one) => one.name === name);
    return [...(family?.samples() ?? [])].map(({ labels, value }) => ({ ...labels, value }));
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
