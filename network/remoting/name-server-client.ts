/**
 * A client for the name servers of a cluster. Requests go to one name server until it fails, or until
 * another one has a better route. A call fails when all of them have failed.
 */
import { type TopicRouteData, topicRouteData } from '../../protocol/bodies/mod.ts';
import { nameServerRequests, type ResponseHeader, responseCodes } from '../../protocol/mod.ts';
import { NetworkError, type Random } from '../../runtime/mod.ts';
import { RemoteRefusal } from './remote-refusal.ts';
import type { RemotingClient, Reply, TypedRequest, TypedRow } from './remoting-client.ts';

const { TOPIC_NOT_EXIST } = responseCodes;
const { GET_ROUTEINFO_BY_TOPIC } = nameServerRequests;

/** From worst to best. The marks of `GET_ROUTEINFO_BY_TOPIC` give it. */
const CERTAINTIES = ['guessed', 'incomplete', 'certain'] as const;

export interface RouteLookup {
  /** Undefined if the name server does not have the topic. */
  readonly route: TopicRouteData | undefined;
  readonly certainty: (typeof CERTAINTIES)[number];
}

type RouteReply = Reply<ResponseHeader<typeof nameServerRequests, 'GET_ROUTEINFO_BY_TOPIC'>>;
type RouteRequest = ReturnType<typeof routeRequestOf>;

interface Opinion extends RouteLookup {
  readonly address: string;
}

export class NameServerClient {
  readonly #remoting: RemotingClient;
  readonly #random: Random;
  #addresses: readonly string[] = [];
  #current = 0;
  /** The name servers whose last request failed, and not at once. No second opinion waits for them. */
  readonly #silent = new Set<string>();

  constructor(remoting: RemotingClient, random: Random, addresses: readonly string[]) {
    this.#remoting = remoting;
    this.#random = random;
    this.follow(addresses);
  }

  follow(addresses: readonly string[]): void {
    this.#addresses = addresses;
    this.#silent.clear();
    // Start at a random name server, so that clients that start together are spread out.
    if (addresses.length > 0) this.#current = this.#random.below(addresses.length);
  }

  get addresses(): readonly string[] {
    return this.#addresses;
  }

  /** Asks one name server. If none can be reached, rejects with the error of the last attempt. */
  async request<Q, A>(row: TypedRow<Q, A>, request: TypedRequest<Q>): Promise<Reply<A>> {
    return (await this.#ask(row, request)).reply;
  }

  async #ask<Q, A>(row: TypedRow<Q, A>, request: TypedRequest<Q>) {
    const addresses = this.#addresses;
    const first = this.#current;
    if (addresses.length === 0) {
      throw new NetworkError('UnknownHost', 'Cannot ask a name server: none has been found yet');
    }
    for (let tries = 1; ; tries++) {
      const index = (first + tries - 1) % addresses.length;
      const address = addresses[index] ?? '';
      try {
        return { address, reply: await this.#askOne(address, row, request) };
      } catch (error) {
        if (!(error instanceof NetworkError || isUnable(error))) throw error;
        this.#leave(index);
        if (tries === addresses.length) throw error;
      }
    }
  }

  async #askOne<Q, A>(address: string, row: TypedRow<Q, A>, request: TypedRequest<Q>) {
    let isSilent = false;
    try {
      return await this.#remoting.request(address, row, request);
    } catch (error) {
      isSilent =
        error instanceof NetworkError && error.code !== 'Refused' && error.code !== 'Reset';
      throw error;
    } finally {
      if (isSilent) this.#silent.add(address);
      else this.#silent.delete(address);
    }
  }

  /** Moves on to the next server. If several calls fail at once, only the first moves on. */
  #leave(index: number): void {
    if (this.#current === index) this.#current = (index + 1) % Math.max(1, this.#addresses.length);
  }

  /**
   * Sends the request to every name server, as they do not sync with each other. Rejects if any fails.
   */
  async requestAll<Q, A>(row: TypedRow<Q, A>, request: TypedRequest<Q>): Promise<Reply<A>[]> {
    const calls = this.#addresses.map((address) => this.#remoting.request(address, row, request));
    return Promise.all(calls);
  }

  /** Returns undefined if no broker has the topic. */
  async findRouteData(topic: string, signal?: AbortSignal): Promise<TopicRouteData | undefined> {
    return (await this.lookUpRoute(topic, signal)).route;
  }

  /** If the answer is not certain, asks the other name servers too, and stays with the best one. */
  async lookUpRoute(topic: string, signal?: AbortSignal): Promise<RouteLookup> {
    const request = routeRequestOf(topic, signal);
    const { address, reply } = await this.#ask(GET_ROUTEINFO_BY_TOPIC, request);
    const first = opinionOf(address, reply);
    if (first.certainty === 'certain') return first;
    const best = await this.#findBest(first, request);
    signal?.throwIfAborted();
    if (best !== first) this.#current = Math.max(0, this.#addresses.indexOf(best.address));
    return best;
  }

  /** Resolves at the first certain answer, or when all but the silent servers have answered or failed. */
  async #findBest(first: Opinion, request: RouteRequest): Promise<Opinion> {
    const certain = Promise.withResolvers<void>();
    let best = first;
    const hear = async (address: string): Promise<void> => {
      const other = opinionOf(
        address,
        await this.#askOne(address, GET_ROUTEINFO_BY_TOPIC, request),
      );
      if (isBetter(other, best)) best = other;
      if (other.certainty === 'certain') certain.resolve();
    };
    const awaited = this.#addresses
      .filter((address) => address !== first.address)
      .flatMap((address) => {
        const isSilent = this.#silent.has(address);
        // Whatever fails here, the first answer stands.
        const hearing = hear(address).catch(() => undefined);
        return isSilent ? [] : [hearing];
      });
    await Promise.race([certain.promise, Promise.all(awaited)]);
    return best;
  }
}

function routeRequestOf(topic: string, signal: AbortSignal | undefined) {
  return {
    header: { topic, acceptStandardJsonOnly: true },
    outcomes: [TOPIC_NOT_EXIST],
    what: `look up topic "${topic}"`,
    signal,
  };
}

function opinionOf(address: string, { body, code, header }: RouteReply): Opinion {
  const route = code === TOPIC_NOT_EXIST ? undefined : topicRouteData.decode(body);
  if (header.isGuessed === true) return { address, route, certainty: 'guessed' };
  return { address, route, certainty: header.isIncomplete === true ? 'incomplete' : 'certain' };
}

/** Certainty counts before size, because a guess may have a group that is gone or a deleted topic. */
function isBetter(one: RouteLookup, other: RouteLookup): boolean {
  const rankOf = ({ certainty }: RouteLookup): number => CERTAINTIES.indexOf(certainty);
  const sizeOf = ({ route }: RouteLookup): number => route?.queueDatas.length ?? 0;
  return (rankOf(one) - rankOf(other) || sizeOf(one) - sizeOf(other)) > 0;
}

/** Whether the server refused because it is starting (`needWaitForService`), or is no name server. */
function isUnable(error: unknown): boolean {
  if (!(error instanceof RemoteRefusal)) return false;
  const isOtherServer = error.code === responseCodes.REQUEST_CODE_NOT_SUPPORTED;
  return isOtherServer || error.remark.includes('name server not ready');
}
