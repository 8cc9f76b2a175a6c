/** The access check of a proxy, for gRPC calls and for the requests of remoting clients. */
import {
  ConnectionQuota,
  type CountedConnection,
  clientFieldsOf,
  findAccount,
  type Need,
  RemotingGuard,
  topicNeed,
} from '../access/mod.ts';
import type { Call } from '../grpc/mod.ts';
import type { StoredUser } from '../protocol/bodies/mod.ts';
import {
  ACCESS_KEY,
  type Action,
  brokerRequests,
  CLIENT_ADDRESS,
  CLIENT_USER,
  type Command,
  ENFORCES_RULES,
  isTextSignedWith,
  nameServerRequests,
} from '../protocol/mod.ts';
import type { NoteRefusal, ServerConnection } from '../remoting/mod.ts';
import { type Address, type FairShares, type Runtime } from '../runtime/mod.ts';
import type { CallName, Request } from './api/calls.ts';
import { ignoreFailure, StatusError } from './api/status.ts';
import type { Cluster } from './cluster/cluster.ts';
import { Users } from './cluster/users.ts';
import type { ProxyConfig } from './config.ts';
import type { ProxyMeter } from './metrics.ts';

/** They follow the client id in the metadata of a call. */
export const ACCESS_METADATA_NAMES = ['authorization', 'x-mq-date-time'];

interface Named {
  readonly name: string;
}

type Fields = Readonly<Record<string, string>>;

const topic = ({ name }: Named, ...actions: Action[]): Need => topicNeed(name, actions);
const group = ({ name }: Named): Need => ({ type: 'Group', name, actions: ['sub'] });
const groupIfAny = (request: { group: Named }): Need[] =>
  request.group.name === '' ? [] : [group(request.group)];
const consuming = (request: { group: Named; topic: Named }): Need[] => [
  group(request.group),
  topic(request.topic, 'sub'),
];
const consumingQueue = (request: { group: Named; messageQueue: { topic: Named } }): Need[] =>
  consuming({ ...request, topic: request.messageQueue.topic });

const needsOfCalls: { readonly [N in CallName]: (request: Request<N>) => Need[] } = {
  QueryRoute: (request) => [topic(request.topic, 'pub', 'sub', 'get')],
  QueryAssignment: consuming,
  Telemetry: ({ settings: { publishing, subscription } = {} as never }) => [
    ...(publishing?.topics.map((one) => topic(one, 'pub')) ?? []),
    ...(subscription === undefined ? [] : [group(subscription.group)]),
    ...(subscription?.subscriptions.map((one) => topic(one.topic, 'sub')) ?? []),
  ],
  Heartbeat: groupIfAny,
  NotifyClientTermination: groupIfAny,
  // A request whose messages have different topics is refused later.
  SendMessage: ({ messages: [first] }) => (first === undefined ? [] : [topic(first.topic, 'pub')]),
  EndTransaction: (request) => [topic(request.topic, 'pub')],
  RecallMessage: (request) => [topic(request.topic, 'pub')],
  ReceiveMessage: consumingQueue,
  AckMessage: consuming,
  ChangeInvisibleDuration: consuming,
  ForwardMessageToDeadLetterQueue: consuming,
  SyncLiteSubscription: consuming,
  PullMessage: consumingQueue,
  UpdateOffset: consumingQueue,
  GetOffset: (request) => [
    { ...group(request.group), actions: ['sub', 'get'] },
    topic(request.messageQueue.topic, 'sub', 'get'),
  ],
  QueryOffset: (request) => [topic(request.messageQueue.topic, 'sub', 'get')],
};

const AUTHORIZATION = { user: /\bCredential=([^/,\s]+)/, signature: /\bSignature=([\da-f]+)/i };

interface AccessParts {
  readonly runtime: Runtime;
  readonly config: ProxyConfig;
  readonly cluster: Cluster;
  readonly metrics: ProxyMeter;
  readonly noteRefusal: NoteRefusal;
  readonly shares: FairShares;
}

export class ProxyAccess {
  readonly #guard: RemotingGuard;
  readonly #shares: FairShares;
  readonly #users: Users;
  readonly #config: ProxyConfig;
  readonly #connections: ConnectionQuota;

  constructor({ runtime, config, cluster, metrics, noteRefusal, shares }: AccessParts) {
    const { clock, log } = runtime;
    this.#connections = new ConnectionQuota(clock, noteRefusal);
    this.#config = config;
    this.#shares = shares;
    this.#users = new Users(runtime, config, cluster);
    this.#guard = new RemotingGuard({
      clock,
      log,
      metrics,
      settings: config,
      tables: [brokerRequests, nameServerRequests],
      clusterName: config.proxyClusterName,
      topicAt: () => undefined,
    });
  }

  /** Returns the fields that name the client to a broker. Throws a `StatusError` or a `Failure`. */
  checkCall<N extends CallName>(
    name: N,
    request: Request<N>,
    call: Call,
  ): Fields | Promise<Fields> {
    const [, authorization = '', time = ''] = call.metadata;
    const userName = AUTHORIZATION.user.exec(authorization)?.[1] ?? '';
    const signature = AUTHORIZATION.signature.exec(authorization)?.[1] ?? '';
    const listedAs = `apache.rocketmq.v2.${name}${name === 'Telemetry' ? 'Command' : 'Request'}`;
    return this.#withUser(userName, (user) => {
      const { guard } = this.#guard;
      const refusal = guard.check({
        request: name,
        listedAs,
        remote: call.remote,
        userName,
        user,
        isSignedWith: (password) => time !== '' && isTextSignedWith(time, signature, password),
        needs: () => needsOfCalls[name](request),
        isChange: false,
      });
      if (refusal !== undefined) throw new StatusError('UNAUTHORIZED', refusal.message);
      if (!guard.verifies(listedAs)) return {};
      const named = this.#admit(userName, user, call.connection, call.remote);
      return name === 'ForwardMessageToDeadLetterQueue' ? this.#handBack(named, listedAs) : named;
    });
  }

  /** Returns the request as a broker must get it. Throws a `Failure`. */
  checkRequest(command: Command, connection: ServerConnection): Command | Promise<Command> {
    const { remote } = connection;
    const userName = command.fields[ACCESS_KEY] ?? '';
    return this.#withUser(userName, (user) => {
      const refusal = this.#guard.checkSigner(command, remote, user);
      if (refusal !== undefined) throw refusal;
      const { [CLIENT_USER]: _user, [CLIENT_ADDRESS]: _address, ...fields } = command.fields;
      const isVerified = this.#guard.signerOf(command) !== '';
      const named = isVerified ? this.#admit(userName, user, connection, remote) : {};
      const isHandedBack = command.code === brokerRequests.CONSUMER_SEND_MSG_BACK.code;
      const added = isHandedBack ? this.#handBack(named, String(command.code)) : named;
      return { ...command, fields: { ...fields, ...added } };
    });
  }

  /** Only the broker knows the topic at an offset, so it completes the check of the rules. */
  #handBack(named: Fields, listedAs: string): Fields {
    return this.#guard.guard.enforcesRules(listedAs)
      ? { ...named, [ENFORCES_RULES]: 'true' }
      : named;
  }

  #withUser<T>(name: string, then: (user: StoredUser | undefined) => T): T | Promise<T> {
    const user = this.#users.find(name);
    if (!(user instanceof Promise)) return then(user);
    return (this.#config.accessLogOnly ? user.catch(ignoreFailure) : user).then(then);
  }

  /** Counts the connection of a verified user, and returns the fields that name it to a broker. */
  #admit(
    name: string,
    user: StoredUser | undefined,
    connection: CountedConnection & Call['connection'],
    remote: Address,
  ): Fields {
    connection.account = findAccount(this.#shares, user);
    const refusal = this.#connections.check(name, user, connection);
    if (refusal !== undefined) throw refusal;
    return clientFieldsOf(name, remote);
  }
}
