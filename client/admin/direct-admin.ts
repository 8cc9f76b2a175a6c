/**
 * Sends admin requests to single processes at their addresses, without a name server. For callers
 * that know all addresses already and need the answer of each process.
 *
 * Every function that a file in `calls/` exports is a method here, with an address in place of its
 * `Server`. Each method takes a `timeoutMs` and a `signal` in its last object argument.
 */

import type { CallOptions } from '../../network/remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { type StartArguments, withRuntime } from '../session/options.ts';
import * as groupState from './calls/group-state.ts';
import * as groups from './calls/groups.ts';
import * as lite from './calls/lite.ts';
import * as messages from './calls/messages.ts';
import * as servers from './calls/servers.ts';
import * as site from './calls/site.ts';
import * as survey from './calls/survey.ts';
import * as topics from './calls/topics.ts';
import * as users from './calls/users.ts';
import { ConnectionPool, type DirectAdminOptions } from './connection-pool.ts';
import { type Member, type MemberState, readMemberState } from './member-state.ts';
import { queryMessages } from './message-search.ts';
import { Server } from './server.ts';

type Methods<Calls> = {
  -readonly [N in keyof Calls]: Calls[N] extends (server: Server, ...args: infer A) => infer R
    ? (address: string, ...args: [...A, limits?: CallOptions]) => R
    : never;
};

interface NamedBroker {
  readonly address: string;
  readonly brokerName: string;
}

class PoolClient implements AsyncDisposable {
  protected readonly pool: ConnectionPool;
  readonly #limits: CallOptions;

  constructor(pool: ConnectionPool, limits: CallOptions = {}) {
    this.pool = pool;
    this.#limits = limits;
  }

  /** The server at `address`, for sending a request that has no method in this class. */
  at(address: string, limits: CallOptions = {}): Server {
    const { signal = this.#limits.signal, timeoutMs = this.#limits.timeoutMs } = limits;
    return new Server(this.pool, address, { signal, timeoutMs });
  }

  /** The addresses to which a connection is open. */
  get connected(): string[] {
    return this.pool.connected;
  }

  close(): Promise<void> {
    return this.pool.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

type Calls = typeof servers & typeof topics & typeof groups & typeof messages & typeof users;

export class DirectAdmin extends clientWith<Calls>({
  ...servers,
  ...topics,
  ...groups,
  ...messages,
  ...users,
}) {
  readonly groups: Methods<typeof groupState> = methodsOf(groupState, this);
  readonly lite: Methods<typeof lite> = methodsOf(lite, this);
  readonly site: Methods<typeof site> = methodsOf(site, this);
  #questions = new MemberQuestions<MemberState>();

  static start(options: DirectAdminOptions): DirectAdmin;
  static start(runtime: Runtime, options: DirectAdminOptions): DirectAdmin;
  static start(...given: StartArguments<DirectAdminOptions>): DirectAdmin {
    return new DirectAdmin(new ConnectionPool(...withRuntime(given)));
  }

  /** Returns a client that shares the connections, and uses `limits` as the default for its calls. */
  within(limits: CallOptions): DirectAdmin {
    const limited = new DirectAdmin(this.pool, limits);
    limited.#questions = this.#questions;
    return limited;
  }

  /** Finds the messages with this `messageId` in a topic on one broker. */
  async findCopies(broker: NamedBroker, topic: string, id: string): Promise<ReceivedMessage[]> {
    const query = { topic, key: id, _UNIQUE_KEY_QUERY: true };
    const found = await queryMessages(this.at(broker.address), broker.brokerName, query);
    return found.filter(({ messageId }) => messageId === id);
  }

  /** Finds the newest messages with this key in a topic on one broker. */
  async findByKey(broker: NamedBroker, topic: string, key: string): Promise<ReceivedMessage[]> {
    const found = await queryMessages(this.at(broker.address), broker.brokerName, { topic, key });
    return found.filter(({ keys }) => keys.includes(key));
  }

  /**
   * The state that a group member reports about itself. Rejects if the member does not answer. Requests
   * to one client are sent one at a time. With `isGrpc` they are not, because the client's proxy
   * answers.
   */
  memberState(
    broker: string,
    { group, clientId }: Member,
    { withStacks, isGrpc = false }: { readonly withStacks: boolean; readonly isGrpc?: boolean },
  ): Promise<MemberState> {
    const call = () => readMemberState(this.at(broker), { group, clientId }, withStacks);
    return isGrpc ? call() : this.#questions.ask(clientId, `${group} ${withStacks}`, call);
  }

  /** Counts the client's answers. If the count grows while `memberState` waits, the client is alive. */
  countMemberAnswers(clientId: string): number {
    return this.#questions.countAnswers(clientId);
  }
}

/** Reads whole tables and histories. It has its own connections, separate from short calls. */
export class SurveyClient extends clientWith<typeof survey>(survey) {
  static start(runtime: Runtime, options: DirectAdminOptions): SurveyClient {
    return new SurveyClient(new ConnectionPool(runtime, options));
  }
}

type ClientWith<C> = new (pool: ConnectionPool, limits?: CallOptions) => PoolClient & Methods<C>;

function clientWith<C extends object>(calls: C): ClientWith<C> {
  class Client extends PoolClient {}
  Object.assign(Client.prototype, methodsOf(calls));
  return Client as unknown as ClientWith<C>;
}

/** Turns `calls` into methods. The methods use `client`, or `this` if `client` is left out. */
function methodsOf<C extends object>(calls: C, client?: PoolClient): Methods<C> {
  const all = Object.entries(calls as Record<string, (...args: unknown[]) => unknown>);
  const methods = all.map(([name, call]) => {
    function method(this: PoolClient, address: string, ...args: unknown[]): unknown {
      return call((client ?? this).at(address, limitsIn(args)), ...args);
    }
    return [name, method] as const;
  });
  return Object.fromEntries(methods) as Methods<C>;
}

/** Finds the limits in the last object argument. Checks types, as settings may have the same keys. */
function limitsIn(args: readonly unknown[]): CallOptions {
  const { signal, timeoutMs }: CallOptions = args.findLast((one) => typeof one === 'object') ?? {};
  return {
    signal: typeof signal === 'object' ? signal : undefined,
    timeoutMs: typeof timeoutMs === 'number' ? timeoutMs : undefined,
  };
}

/**
 * Sends each client only one request at a time. A Java client has one thread per core. These threads
 * answer our requests, and also receive the broker's responses that such an answer may need. So if
 * every thread is answering a request, the client is blocked for seconds. A Java broker also uses one
 * of its 16 admin threads for each open request.
 *
 * Bound: if the same request is already open, it is not sent again, and both callers share the answer.
 */
export class MemberQuestions<Answer> {
  /** Contains only the clients that have an open request. */
  readonly #clients = new Map<string, AskedClient<Answer>>();

  ask(clientId: string, question: string, call: () => Promise<Answer>): Promise<Answer> {
    const client: AskedClient<Answer> = this.#clients.get(clientId) ?? {
      open: new Map(),
      answers: 0,
    };
    const { open } = client;
    const shared = open.get(question);
    if (shared !== undefined) return shared;
    const answer = Promise.allSettled(open.values())
      .then(async () => {
        const value = await call();
        client.answers++;
        return value;
      })
      .finally(() => {
        open.delete(question);
        if (open.size === 0) this.#clients.delete(clientId);
      });
    open.set(question, answer);
    this.#clients.set(clientId, client);
    return answer;
  }

  /** Number of answers from the client. The count restarts whenever it has no open request. */
  countAnswers(clientId: string): number {
    return this.#clients.get(clientId)?.answers ?? 0;
  }
}

interface AskedClient<Answer> {
  /** The open requests, in the order in which they are sent. */
  readonly open: Map<string, Promise<Answer>>;
  answers: number;
}
