/**
 * The common part of every client: its id, connections, name servers, routes, and the heartbeat
 * that tells brokers which groups the client is in.
 */

import {
  type ClientConnection,
  clientTls,
  RemoteRefusal,
  RemotingClient,
  type Reply,
  signing,
  type TypedRequest,
  type TypedRow,
} from '../../network/remoting/mod.ts';
import { type HeartbeatData, heartbeatData } from '../../protocol/bodies/mod.ts';
import {
  ANSWER_FLAG,
  AUTO_CREATE_TOPIC,
  brokerRequests,
  type Command,
  MASTER_ID,
  NO_BODY,
  NO_FIELDS,
  NODE_JS,
  ONEWAY_FLAG,
  parseIp,
  responseCodes,
  type UniqueKeys,
  uniqueKeys,
  VERSION,
} from '../../protocol/mod.ts';
import { NetworkError, type Runtime, type Timer } from '../../runtime/mod.ts';
import type { OutgoingMessage } from '../messages/message.ts';
import { type Stamp, Tracing } from '../messages/tracing.ts';
import { type ClientOptions, clientIdOf, nameServerList } from './options.ts';
import { type ClientProblem, Problems } from './problems.ts';
import type { TopicRoute } from './route.ts';
import { NameServers, Routes } from './routes.ts';
import { unlessRefused } from './unless-refused.ts';
import { type Role, Watch } from './watch.ts';

const POLL_MS = 30_000;
const HEARTBEAT_MS = 30_000;
const REQUEST_TIMEOUT_MS = 3000;
/** Timeout of the probe that checks whether a broker is running. */
const ANSWER_TIMEOUT_MS = 1000;
/** A producer that has asked no name server after this time does so, to learn whether it can. */
const IDLE_MS = 1000;

export type Membership = Pick<HeartbeatData, 'producerDataSet' | 'consumerDataSet'>;

export interface SessionParts {
  /** By default `producer` if there is a membership. Without a role, the client is a tool: it reports nothing. */
  readonly role?: Role;
  readonly onProblem?: ((problem: ClientProblem) => void) | undefined;
  /** Absent if the client is in no group. */
  readonly membership?: () => Membership;
  /**
   * Handles a request from a broker. Returns the body of the answer, if there is one. Returns false for
   * an unknown request, which the session then refuses.
   */
  readonly onRequest?: (command: Command, connection: ClientConnection) => Buffer | boolean;
}

export class Session {
  readonly runtime: Runtime;
  readonly clientId: string;
  readonly remoting: RemotingClient;
  readonly nameServers: NameServers;
  readonly routes: Routes;
  readonly uniqueKeys: UniqueKeys;
  readonly tracing: Tracing | undefined;
  readonly problems: Problems;
  readonly #watch: Watch | undefined;
  readonly #parts: SessionParts;
  readonly #timers: Timer[] = [];
  /** The connections on which a broker has accepted a heartbeat. */
  readonly #greeted = new WeakSet<ClientConnection>();
  /** For each address, the pending first heartbeat, which other requests wait for. */
  readonly #greetings = new Map<string, Promise<void>>();

  constructor(runtime: Runtime, options: ClientOptions, parts: SessionParts = {}) {
    const { host = '127.0.0.1', requestTimeoutMs = REQUEST_TIMEOUT_MS } = options;
    const addresses = nameServerList(options);
    const instanceName = options.instanceName ?? runtime.random.bytes(6).toString('hex');
    this.runtime = runtime;
    this.#parts = parts;
    this.clientId = clientIdOf(host, instanceName, options.label);
    this.tracing = options.tracing && new Tracing(options.tracing, this.clientId);
    const role = roleOf(parts);
    this.problems = new Problems(runtime, { clientId: this.clientId }, parts.onProblem);
    this.#watch = role && new Watch(this.problems, role, () => this.routes.all());
    this.remoting = new RemotingClient(signing(runtime, options.credentials), {
      observer: this.#watch,
      language: role && NODE_JS,
      callTimeoutMs: requestTimeoutMs,
      tls: options.tls && clientTls(options.tls, runtime),
      onRequest: (command, connection) => {
        const answer = parts.onRequest?.(command, connection) ?? false;
        if (answer === true || (command.flag & ONEWAY_FLAG) !== 0) return;
        connection.send(answer === false ? notSupported(command) : answered(command, answer));
      },
    });
    this.nameServers = new NameServers(this.remoting, runtime.random, addresses, this.#watch);
    this.routes = new Routes(runtime.clock, this.nameServers, options.routePollMs ?? POLL_MS);
    this.uniqueKeys = uniqueKeys(runtime, parseIp(host));
    if (parts.membership !== undefined) this.#startTimers(options, role);
  }

  /** The route from which brokers create the missing `topic` at its first message, if they do. */
  async findModelRoute(topic: string): Promise<TopicRoute | undefined> {
    const model = await this.nameServers.findRoute(AUTO_CREATE_TOPIC);
    if (model === undefined) this.#watch?.noteMissing(topic);
    return model;
  }

  /** Sends a heartbeat to every broker in use. Unreachable brokers are skipped until the next time. */
  async heartbeat(): Promise<void> {
    const beat = this.#heartbeatData();
    if (beat === undefined) return;
    const addresses = [...this.#brokers(beat.isConsumer)];
    await Promise.allSettled(addresses.map((address) => this.heartbeatTo(address)));
  }

  async heartbeatTo(address: string): Promise<void> {
    const request = { header: {}, ...this.#heartbeatData()?.request, what: 'send a heartbeat' };
    const connection = await this.remoting.connect(address);
    await this.remoting.request(address, brokerRequests.HEART_BEAT, request);
    // Mark the current connection, which may be a new one. If the broker forced a reconnect, the
    // heartbeat was sent again on the new connection.
    if (!connection.closed) this.#greeted.add(await this.remoting.connect(address));
  }

  /**
   * Resolves when a heartbeat has been sent on the current connection to the broker. A broker needs the
   * heartbeat to know which client uses the connection. If the broker refuses the heartbeat, this call
   * still resolves, and the next call tries again.
   */
  async greet(address: string): Promise<void> {
    while (!this.#greeted.has(await this.remoting.connect(address))) {
      const greeting =
        this.#greetings.get(address) ??
        this.heartbeatTo(address).finally(() => this.#greetings.delete(address));
      this.#greetings.set(address, greeting);
      try {
        await greeting;
      } catch (error) {
        if (error instanceof RemoteRefusal) return;
        throw error;
      }
    }
  }

  /** Sends a request as a group's member. On a new connection, a heartbeat is sent first. */
  async ask<Q, A>(
    address: string,
    row: TypedRow<Q, A>,
    request: TypedRequest<Q>,
  ): Promise<Reply<A>> {
    await this.greet(address);
    return this.remoting.request(address, row, request);
  }

  sendTraced<T>(
    messages: readonly OutgoingMessage[],
    send: (stamp: Stamp) => Promise<T>,
  ): Promise<T> {
    return this.tracing?.send(messages, send) ?? send((message) => message);
  }

  /** Whether the broker at `address` answers a heartbeat, even with a refusal. */
  async answers(address: string): Promise<boolean> {
    const request = { ...this.#heartbeatData()?.request, timeoutMs: ANSWER_TIMEOUT_MS };
    try {
      await this.remoting.request(address, brokerRequests.HEART_BEAT, { header: {}, ...request });
      return true;
    } catch (error) {
      if (error instanceof RemoteRefusal) return true;
      if (error instanceof NetworkError) return false;
      throw error;
    }
  }

  isInUse(address: string): boolean {
    return this.#brokers(true).has(address);
  }

  async leave(leaving: { readonly producerGroup?: string; readonly consumerGroup?: string }) {
    this.problems.close();
    const header = { clientID: this.clientId, ...leaving };
    const connected = new Set(this.remoting.connected);
    const calls = [...this.#brokers(true)]
      .filter((address) => connected.has(address))
      .map((address) =>
        this.remoting.request(address, brokerRequests.UNREGISTER_CLIENT, {
          header,
          timeoutMs: 1000,
        }),
      );
    await Promise.allSettled(calls);
  }

  async close(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.problems.close();
    this.routes.close();
    await this.remoting.close();
  }

  #startTimers({ heartbeatMs = HEARTBEAT_MS }: ClientOptions, role: Role | undefined): void {
    const { clock } = this.runtime;
    const beat = (): void => {
      void this.heartbeat();
      this.#tryNameServers();
    };
    this.#timers.push(clock.every(heartbeatMs, beat));
    if (role === 'producer') this.#timers.push(clock.after(IDLE_MS, () => this.#tryNameServers()));
  }

  #tryNameServers(): void {
    if (this.#watch?.hasFoundNameServer !== false) return;
    void unlessRefused(this.nameServers.findRoute(AUTO_CREATE_TOPIC));
  }

  #heartbeatData() {
    if (this.#parts.membership === undefined) return undefined;
    const content = {
      clientID: this.clientId,
      heartbeatFingerprint: 0,
      withoutSub: false,
      ...this.#parts.membership(),
    };
    const body = heartbeatData.encode(content, 'standard');
    const isConsumer = content.consumerDataSet.length > 0;
    return { isConsumer, request: { header: {}, body } };
  }

  /** The addresses of the brokers in use. Producers use only masters; consumers use replicas too. */
  #brokers(replicasToo: boolean): Set<string> {
    const addresses = new Set<string>();
    for (const { brokers } of this.routes.all()) {
      for (const broker of brokers) {
        for (const [id, address] of broker.addresses) {
          if (replicasToo || id === MASTER_ID) addresses.add(address);
        }
      }
    }
    return addresses;
  }
}

function roleOf({ membership, role }: SessionParts): Role | undefined {
  return role ?? (membership && 'producer');
}

function notSupported(command: Command): Command {
  const remark = ` request type ${command.code} not supported`;
  const code = responseCodes.REQUEST_CODE_NOT_SUPPORTED;
  return { ...answered(command, NO_BODY), code, remark };
}

function answered({ opaque, serialization }: Command, body: Buffer): Command {
  return {
    code: responseCodes.SUCCESS,
    remark: undefined,
    opaque,
    serialization,
    flag: ANSWER_FLAG,
    version: VERSION,
    language: NODE_JS,
    fields: NO_FIELDS,
    body,
  };
}
