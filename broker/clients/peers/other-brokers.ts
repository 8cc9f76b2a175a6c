/**
 * Sends requests to other brokers, for example about their parts of a static topic. A broker's address
 * comes from the newest route that names it. It is looked up again if the broker does not answer, or
 * is no master any more.
 */

import {
  isStandbyRefusal,
  RemoteRefusal,
  RemotingClient,
  type Reply,
  type TypedRequest,
  type TypedRow,
} from '../../../network/remoting/mod.ts';
import {
  brokerMemberGroupAnswer,
  type TopicRouteData,
  topicRouteData,
} from '../../../protocol/bodies/mod.ts';
import { Failure, MASTER_ID, nameServerRequests, responseCodes } from '../../../protocol/mod.ts';
import { NetworkError, type Runtime } from '../../../runtime/mod.ts';
import type { NameServerList } from './name-server-list.ts';

/** RocketMQ's default for `forwardTimeout`. */
const ANSWER_MS = 3000;
const NOT_MASTER: readonly number[] = [
  responseCodes.SERVICE_NOT_AVAILABLE,
  responseCodes.SLAVE_NOT_AVAILABLE,
];

export class OtherBrokers {
  readonly #runtime: Runtime;
  readonly #nameServers: Pick<NameServerList, 'addresses'>;
  #client: RemotingClient | undefined;
  readonly #known = new Map<string, string>();

  constructor(runtime: Runtime, nameServers: Pick<NameServerList, 'addresses'>) {
    this.#runtime = runtime;
    this.#nameServers = nameServers;
  }

  /** Sends a request about `topic` to the broker `brokerName`. Throws a `Failure` if it refuses. */
  async ask<Q, A>(
    { brokerName, topic }: { readonly brokerName: string; readonly topic: string },
    row: TypedRow<Q, A>,
    request: TypedRequest<Q>,
  ): Promise<Reply<A>> {
    const { client } = this;
    try {
      const address = this.#known.get(brokerName) ?? (await this.#find(brokerName, topic));
      return await client.request(address, row, { timeoutMs: ANSWER_MS, ...request });
    } catch (error) {
      if (isWrongAddress(error)) this.#known.delete(brokerName);
      if (!(error instanceof RemoteRefusal)) throw error;
      throw new Failure(error.failure ?? 'InternalError', `Broker ${brokerName}: ${error.remark}`);
    }
  }

  /** The broker that takes sends for a logical queue, according to the newest mapping. */
  async findLeader(topic: string, queueId: number): Promise<string> {
    const leader = await this.#firstIn(topic, ({ topicQueueMappingByBroker = new Map() }) => {
      const claims = [...topicQueueMappingByBroker.values()];
      const leaders = claims.filter(({ currIdMap }) => currIdMap.has(queueId));
      return leaders.toSorted((a, b) => b.epoch - a.epoch)[0]?.bname;
    });
    if (leader !== undefined) return leader;
    const message = `No name server knows which broker serves queue ${queueId} of topic ${topic}`;
    throw new NetworkError('UnknownHost', message);
  }

  /** Undefined if no name server knows the topic. */
  findRoute(topic: string): Promise<TopicRouteData | undefined> {
    return this.#firstIn(topic, (route) => route);
  }

  /** Like `findRoute`, but tells a name server's denial of the topic from silence. */
  askRoute(topic: string): Promise<TopicRouteData | 'denied' | 'unanswered'> {
    const answers = this.#askEach(topic, (route) => route);
    return Promise.any(answers).catch(({ errors }: AggregateError) =>
      errors.some(isDenial) ? 'denied' : 'unanswered',
    );
  }

  /** Asks the name servers for the other brokers of a group. Undefined if none knows any. */
  async findMembers(
    header: { readonly brokerName: string; readonly clusterName: string },
    ownId: number,
  ): Promise<{ readonly address: string }[] | undefined> {
    const row = nameServerRequests.GET_BROKER_MEMBER_GROUP;
    const answers = this.#nameServers.addresses.map(async (nameServer) => {
      const { body } = await this.client.request(nameServer, row, { header, timeoutMs: ANSWER_MS });
      const all = brokerMemberGroupAnswer.decode(body).brokerMemberGroup?.brokerAddrs ?? [];
      const others = [...all].flatMap(([id, address]) => (id === ownId ? [] : { address }));
      if (others.length > 0) return others;
      throw new NetworkError('UnknownHost', 'it knows no other broker of the group');
    });
    return Promise.any(answers).catch(() => undefined);
  }

  async close(): Promise<void> {
    await this.#client?.close();
  }

  get client(): RemotingClient {
    return (this.#client ??= new RemotingClient(this.#runtime));
  }

  async #find(brokerName: string, topic: string): Promise<string> {
    const address = await this.#firstIn(topic, (route) => addressesIn(route).get(brokerName));
    if (address !== undefined) return address;
    const reason = `no name server knows it as a broker of topic ${topic}`;
    throw new NetworkError('UnknownHost', `Cannot ask broker ${brokerName}: ${reason}`);
  }

  #firstIn<T>(topic: string, find: (route: TopicRouteData) => T | undefined) {
    return Promise.any(this.#askEach(topic, find)).catch(() => undefined);
  }

  #askEach<T>(topic: string, find: (route: TopicRouteData) => T | undefined): Promise<T>[] {
    const { client } = this;
    const row = nameServerRequests.GET_ROUTEINFO_BY_TOPIC;
    return this.#nameServers.addresses.map(async (nameServer): Promise<T> => {
      const request = { header: { topic }, timeoutMs: ANSWER_MS };
      const { body } = await client.request(nameServer, row, request);
      const route = topicRouteData.decode(body);
      for (const [brokerName, address] of addressesIn(route)) this.#known.set(brokerName, address);
      const found = find(route);
      if (found !== undefined) return found;
      throw new NetworkError('UnknownHost', 'it is in no route');
    });
  }
}

/** By broker group: its master, or else any of its brokers. */
function addressesIn({ brokerDatas }: TopicRouteData): Map<string, string> {
  const addresses = new Map<string, string>();
  for (const { brokerName, brokerAddrs } of brokerDatas) {
    const address = brokerAddrs.get(MASTER_ID) ?? brokerAddrs.values().next().value;
    if (address !== undefined) addresses.set(brokerName, address);
  }
  return addresses;
}

function isWrongAddress(error: unknown): boolean {
  if (error instanceof NetworkError || isStandbyRefusal(error)) return true;
  return error instanceof RemoteRefusal && NOT_MASTER.includes(error.code);
}

function isDenial(error: unknown): boolean {
  return error instanceof RemoteRefusal && error.code === responseCodes.TOPIC_NOT_EXIST;
}
