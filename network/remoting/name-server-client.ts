/**
 * A client for the name servers of a cluster. They all have the same data, so requests go to one
 * name server until it fails, then to the next. A call fails when all of them have failed.
 */
import { type TopicRouteData, topicRouteData } from '../../protocol/bodies/mod.ts';
import { nameServerRequests, responseCodes } from '../../protocol/mod.ts';
import { NetworkError, type Random } from '../../runtime/mod.ts';
import { RemoteRefusal } from './remote-refusal.ts';
import type { RemotingClient, Reply, TypedRequest, TypedRow } from './remoting-client.ts';

const { TOPIC_NOT_EXIST } = responseCodes;

export class NameServerClient {
  readonly #remoting: RemotingClient;
  readonly #random: Random;
  #addresses: readonly string[] = [];
  #current = 0;

  constructor(remoting: RemotingClient, random: Random, addresses: readonly string[]) {
    this.#remoting = remoting;
    this.#random = random;
    this.follow(addresses);
  }

  follow(addresses: readonly string[]): void {
    this.#addresses = addresses;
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
        return { index, reply: await this.#remoting.request(address, row, request) };
      } catch (error) {
        if (!(error instanceof NetworkError || isStarting(error))) throw error;
        this.#leave(index);
        if (tries === addresses.length) throw error;
      }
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

  /**
   * Returns undefined if no broker has the topic. If a name server marks its "not found" answer as a
   * guess (`isGuessed`), the next name server is asked.
   */
  async findRouteData(topic: string, signal?: AbortSignal): Promise<TopicRouteData | undefined> {
    for (let tries = 1; ; tries++) {
      const { index, reply } = await this.#ask(nameServerRequests.GET_ROUTEINFO_BY_TOPIC, {
        header: { topic, acceptStandardJsonOnly: true },
        outcomes: [TOPIC_NOT_EXIST],
        what: `look up topic "${topic}"`,
        signal,
      });
      const { body, code, header } = reply;
      if (header.isGuessed === true) this.#leave(index);
      if (code !== TOPIC_NOT_EXIST) return topicRouteData.decode(body);
      if (header.isGuessed !== true || tries >= this.#addresses.length) return undefined;
    }
  }
}

/** Whether a name server refused a route request because it is starting (`needWaitForService`). */
function isStarting(error: unknown): boolean {
  return error instanceof RemoteRefusal && error.remark.includes('name server not ready');
}
