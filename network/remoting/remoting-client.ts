/**
 * The client side of the remoting protocol. All calls to an address share one connection. The first
 * call opens the connection, and a later call reopens it if it has broken.
 *
 * A connection is closed if a call times out and no byte has arrived since the call was sent. The peer
 * may have died without closing the connection. The next call detects this when it reconnects.
 *
 * A heartbeat that is answered with `GO_AWAY` is repeated on a new connection, as in the Java client.
 */
import {
  brokerRequests,
  type Command,
  type HeaderCodec,
  responseCodes,
} from '../../protocol/mod.ts';
import {
  type Address,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  NetworkError,
  parseAddress,
  type Runtime,
  startTimeout,
} from '../../runtime/mod.ts';
import { CHANNEL_LIMITS, type ChannelLimits } from './channel.ts';
import { ClientConnection, type ClientConnectionOwner } from './client-connection.ts';
import type { Outgoing } from './command-to-send.ts';
import type { SharedLimits } from './limits/shared-limits.ts';
import type { SilenceWatch } from './limits/silence-watch.ts';
import { RemoteRefusal } from './remote-refusal.ts';
import { credentialsOf, overTls } from './secured-runtime.ts';
import type { ClientTls } from './tls-client.ts';
import { Turn } from './turn.ts';

const SWEEPS = 8;
const ANSWER_MS_MIN = 1000;

export interface RemotingClientOptions {
  readonly connectTimeoutMs?: number;
  readonly callTimeoutMs?: number;
  /** A connection is closed after this time without input or output. */
  readonly idleMs?: number;
  /** A larger frame from a server closes the connection. */
  readonly frameBytesMax?: number;
  /**
   * Receives requests from servers. Answer with `connection.send`, unless the request is oneway. If
   * this is absent, the requests are dropped.
   */
  readonly onRequest?: (command: Command, connection: ClientConnection) => void;
  /** Receives all frames undecoded, for callers that encode requests. If set, `call` never resolves. */
  readonly onFrame?: ClientConnectionOwner['onFrame'];
  /** Called for each new connection, also after a reconnect. */
  readonly onConnected?: (address: string) => void;
  /** Connection and memory limits that this client shares with other clients. */
  readonly sharedLimits?: SharedLimits;
  /** The kind of this client. In `sharedLimits`, each kind has a share of the connections. */
  readonly kind?: string;
  /** Large answers stay unread while this returns false. It needs `sharedLimits`. */
  readonly mayRead?: (frameBytes: number) => boolean;
  readonly tls?: ClientTls | undefined;
  /** The language that `request` and `notify` name; `JAVA` if absent. */
  readonly language?: number | undefined;
  readonly observer?: CallObserver | undefined;
}

/** Hears how each `request` ends, and of each failed `connect`. It must not throw. */
export interface CallObserver {
  /** The answer has a code that the caller accepts, unless `refusal` is given. */
  onAnswer(address: string, request: Outgoing, refusal?: RemoteRefusal): void;
  onFailure(address: string, error: NetworkError): void;
}

export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called when a connection takes the request. A call that fails before that has had no effect. */
  readonly onSent?: (() => void) | undefined;
  /** For long polls. It ends the call before its timeout if the server goes silent. */
  readonly silenceWatch?: SilenceWatch | undefined;
}

export interface TypedRequest<Q> extends CallOptions, Pick<Outgoing, 'isUrgent'> {
  readonly header: Q;
  readonly body?: Buffer;
  readonly fields?: Readonly<Record<string, string>> | undefined;
  readonly remark?: string | undefined;
  /** Codes that are accepted besides success. Any other code rejects with a `RemoteRefusal`. */
  readonly outcomes?: readonly number[];
  /** The action for the error message "Cannot <what>", if the request is refused. */
  readonly what?: string;
  readonly binary?: boolean;
}

export interface Reply<A> {
  readonly code: number;
  readonly remark: string;
  readonly header: A;
  readonly body: Buffer;
  readonly command: Command;
}

export interface TypedRow<Q, A> {
  readonly code: number;
  readonly request: HeaderCodec<Q>;
  readonly response: HeaderCodec<A>;
}

const { HEART_BEAT, UNREGISTER_CLIENT } = brokerRequests;

export class RemotingClient implements AsyncDisposable {
  readonly #runtime: Runtime;
  readonly #options: Required<
    Pick<RemotingClientOptions, 'connectTimeoutMs' | 'callTimeoutMs' | 'idleMs'>
  > &
    RemotingClientOptions;
  readonly #turn: Turn;
  readonly #limits: ChannelLimits;
  readonly #connections = new Map<string, ClientConnection>();
  /** Replaced connections. They stay open to receive pending answers, until they are idle. */
  readonly #former = new Map<ClientConnection, string>();
  readonly #newestHeartbeats = new WeakMap<ClientConnection, Promise<Command>>();
  readonly #dialling = new Map<string, Promise<ClientConnection>>();
  readonly #sweeps: { cancel(): void };
  #closed = false;

  constructor(runtime: Runtime, options: RemotingClientOptions = {}) {
    this.#runtime = options.tls === undefined ? runtime : overTls(runtime, options.tls);
    this.#options = { connectTimeoutMs: 3000, callTimeoutMs: 3000, idleMs: 120_000, ...options };
    const { frameBytesMax = CHANNEL_LIMITS.frameBytesMax } = options;
    this.#limits = { ...CHANNEL_LIMITS, frameBytesMax, cutWhenSilent: true };
    this.#turn = new Turn(runtime.clock);
    this.#sweeps = runtime.clock.every(this.#options.idleMs / SWEEPS, () => this.#sweep());
  }

  /** Sends a request and resolves with its answer, whatever its code. */
  async call(
    address: string | Address,
    request: Outgoing,
    { timeoutMs = this.#options.callTimeoutMs, signal, onSent, silenceWatch }: CallOptions = {},
  ): Promise<Command> {
    const startMs = this.#runtime.clock.monotonicMs();
    const connection = await this.#connect(
      address,
      Math.min(timeoutMs, this.#options.connectTimeoutMs),
    );
    // This process may have stalled while it connected. The server still gets time to answer.
    const leftMs = Math.max(
      timeoutMs - (this.#runtime.clock.monotonicMs() - startMs),
      Math.min(timeoutMs / 4, ANSWER_MS_MIN),
    );
    onSent?.();
    silenceWatch?.add(connection);
    const answer = connection.call(request, Math.max(1, leftMs), signal);
    if (request.code === UNREGISTER_CLIENT.code) this.#newestHeartbeats.delete(connection);
    if (request.code !== HEART_BEAT.code) return answer;
    this.#newestHeartbeats.set(connection, answer);
    const command = await answer;
    if (command.code !== responseCodes.GO_AWAY) return command;
    // If a newer heartbeat was sent meanwhile, repeating the older one would undo its effect. So
    // report success instead. The next heartbeat reconnects.
    if (this.#newestHeartbeats.get(connection) !== answer) {
      return { ...command, code: responseCodes.SUCCESS, remark: undefined };
    }
    this.#replace(shown(address), connection, request);
    return (await this.connect(address)).call(request, timeoutMs, signal);
  }

  /** Sends a oneway request. Resolves when the request has left the connection's queue. */
  async notify(address: string | Address, request: Outgoing): Promise<void> {
    const connection = await this.connect(address);
    const { language } = this.#options;
    connection.notify(language === undefined ? request : { ...request, language });
    await connection.queueEnd;
  }

  connect(address: string | Address): Promise<ClientConnection> {
    const connecting = this.#connect(address, this.#options.connectTimeoutMs);
    const isOpen = this.#connections.get(shown(address))?.closed === false;
    if (!isOpen) connecting.catch((error: unknown) => this.#noteFailure(address, error));
    return connecting;
  }

  async request<Q, A>(
    address: string | Address,
    row: TypedRow<Q, A>,
    {
      header,
      body,
      fields,
      remark,
      outcomes = [],
      what,
      binary = false,
      isUrgent,
      ...limits
    }: TypedRequest<Q>,
  ): Promise<Reply<A>> {
    const outgoing: Outgoing = {
      code: row.code,
      fields: { ...row.request.encode(header), ...fields },
      remark,
      body,
      isUrgent,
      language: this.#options.language,
      serialization: binary ? 'ROCKETMQ' : 'JSON',
    };
    const { observer } = this.#options;
    let command: Command;
    try {
      command = await this.call(address, outgoing, limits);
    } catch (error) {
      this.#noteFailure(address, error);
      throw error;
    }
    if (command.code !== 0 && !outcomes.includes(command.code)) {
      const shownWhat = what ?? `get request ${row.code} done`;
      const refusal = new RemoteRefusal(`${shownWhat} at ${shown(address)}`, command);
      observer?.onAnswer(shown(address), outgoing, refusal);
      throw refusal;
    }
    observer?.onAnswer(shown(address), outgoing);
    return {
      code: command.code,
      remark: command.remark ?? '',
      header: row.response.decode(command.fields),
      body: command.body,
      command,
    };
  }

  /** Sends a request whose answer switches the connection to another protocol. Later calls dial again. */
  async upgrade(
    address: Address,
    request: Outgoing,
    accept: (stream: Connection) => ConnectionEvents,
  ): Promise<Connection> {
    const key = shown(address);
    const connection = await this.#dial(key);
    this.#connections.delete(key);
    this.#former.set(connection, key);
    try {
      const answer = await connection.call(request, this.#options.callTimeoutMs);
      if (answer.code !== 0) throw new RemoteRefusal(`change the protocol at ${key}`, answer);
      return connection.upgrade(accept);
    } catch (error) {
      connection.destroy();
      throw error;
    }
  }

  get connected(): string[] {
    return [...this.#connections.keys()];
  }

  findRemote(address: string | Address): Address | undefined {
    return this.#connections.get(shown(address))?.remote;
  }

  disconnect(address: string | Address): void {
    this.#connections.get(shown(address))?.close();
    for (const [connection, key] of this.#former) if (key === shown(address)) connection.close();
  }

  /** Closes every connection once its output has been sent. Pending calls are rejected. */
  close(): Promise<void> {
    this.#closed = true;
    this.#sweeps.cancel();
    for (const connection of this.#all()) connection.close();
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #noteFailure(address: string | Address, error: unknown): void {
    if (error instanceof NetworkError) this.#options.observer?.onFailure(shown(address), error);
  }

  #all(): ClientConnection[] {
    return [...this.#connections.values(), ...this.#former.keys()];
  }

  /**
   * Replaces a connection. New calls wait until the old connection has answered one more heartbeat, so
   * that they do not overtake older calls.
   */
  #replace(key: string, connection: ClientConnection, heartbeat: Outgoing): void {
    if (this.#connections.get(key) !== connection || connection.closed) return;
    this.#connections.delete(key);
    this.#former.set(connection, key);
    const last = Promise.allSettled([connection.call(heartbeat, this.#options.callTimeoutMs)]);
    this.#dialling.set(
      key,
      last.then(() => this.#dialInTurn(key)),
    );
  }

  #connect(address: string | Address, timeoutMs: number): Promise<ClientConnection> {
    const key = shown(address);
    const connection = this.#connections.get(key);
    if (connection?.closed === false) return Promise.resolve(connection);
    const dialling = this.#dialling.get(key) ?? this.#dialInTurn(key);
    this.#dialling.set(key, dialling);
    return this.#withTimeout(dialling, key, timeoutMs);
  }

  /** Calls share one attempt to connect. Each call waits for it up to its own timeout. */
  async #withTimeout(
    dialling: Promise<ClientConnection>,
    key: string,
    timeoutMs: number,
  ): Promise<ClientConnection> {
    const late = Promise.withResolvers<never>();
    const timer = startTimeout(this.#runtime.clock, timeoutMs, () => {
      const message = `Cannot connect to ${key}: no answer within ${Math.round(timeoutMs)} ms`;
      late.reject(new NetworkError('TimedOut', message));
    });
    try {
      return await Promise.race([dialling, late.promise]);
    } finally {
      timer.cancel();
    }
  }

  #dialInTurn(key: string): Promise<ClientConnection> {
    const { kind, sharedLimits } = this.#options;
    const limited = sharedLimits?.dial(key, () => this.#dial(key), kind);
    return (limited ?? this.#dial(key)).finally(() => this.#dialling.delete(key));
  }

  async #dial(key: string): Promise<ClientConnection> {
    const address = parseAddress(key);
    if (address === undefined) {
      throw new NetworkError('UnknownHost', `Cannot connect to "${key}": expected host:port`);
    }
    if (this.#isClosed()) {
      throw new NetworkError('Reset', `Cannot connect to ${key}: client is closed`);
    }
    const life: { client?: ClientConnection; ended?: boolean } = {};
    const events: ConnectionEvents = {
      onData: (bytes) => life.client?.events.onData(bytes),
      onDrain: () => life.client?.events.onDrain(),
      onClose: (error) => {
        life.ended = true;
        life.client?.events.onClose(error);
      },
    };
    const { connectTimeoutMs } = this.#options;
    const connection = await this.#runtime.network.dial(address, events, connectTimeoutMs);
    if (life.ended === true || this.#isClosed()) {
      connection.destroy();
      throw new NetworkError('Reset', `Cannot connect to ${key}: closed at once`);
    }
    const { mayRead, sharedLimits } = this.#options;
    const budget = sharedLimits?.budget;
    const credentials = credentialsOf(this.#runtime);
    const parts = {
      clock: this.#runtime.clock,
      limits: this.#limits,
      budget,
      mayRead,
      credentials,
    };
    const client = new ClientConnection(connection, this.#turn, this.#ownerOf(key), parts);
    life.client = client;
    connection.handTo(client.events);
    this.#connections.set(key, client);
    this.#options.onConnected?.(key);
    return client;
  }

  /** Reads `#closed` after an `await`, where TypeScript would assume that the field is unchanged. */
  #isClosed(): boolean {
    return this.#closed;
  }

  #ownerOf(key: string): ClientConnectionOwner {
    return {
      onFrame: this.#options.onFrame,
      onRequest: (command, connection) => this.#options.onRequest?.(command, connection),
      onMalformed: (connection, reason) => {
        const { facts } = connection;
        // A port of another protocol does this at each try. An observer hears of the failed calls.
        const level = this.#options.observer === undefined ? 'warn' : 'info';
        this.#runtime.log[level]('Closed a connection: malformed frame', { ...facts, reason });
      },
      onEnd: (connection) => {
        this.#former.delete(connection);
        if (this.#connections.get(key) === connection) this.#connections.delete(key);
      },
    };
  }

  #sweep(): void {
    for (const connection of this.#all()) {
      connection.quietSweeps++;
      if (connection.quietSweeps > SWEEPS) connection.close();
      else connection.trim();
    }
  }
}

function shown(address: string | Address): string {
  return typeof address === 'string' ? address : formatAddress(address);
}
