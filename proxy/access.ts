/** The access check of a proxy, for gRPC calls, for HTTP requests and for the requests of remoting clients. */
import {
  type Claim,
  ConnectionQuota,
  type CountedConnection,
  clientFieldsOf,
  Expiry,
  findAccount,
  findListRefusal,
  type Need,
  RemotingGuard,
  type Tokens,
  topicNeed,
} from '../network/access/mod.ts';
import { type Call, GRPC_STATUS } from '../network/grpc/mod.ts';
import {
  bufferBytesMaxOf,
  type NoteRefusal,
  type ServerConnection,
} from '../network/remoting/mod.ts';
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
  SECURITY_TOKEN,
} from '../protocol/mod.ts';
import { type Address, type Clock, type FairShares, type Runtime } from '../runtime/mod.ts';
import { type CallName, calls, type Request } from './api/calls.ts';
import { type CodeName, ignoreFailure, StatusError } from './api/status.ts';
import { AskedSignatures, type Proof, type SignedText } from './cluster/asked-signatures.ts';
import type { Users } from './cluster/users.ts';
import type { ProxyConfig } from './config.ts';
import type { ProxyMeter } from './metrics.ts';
import { signedTimeCheck } from './sign-in/signed-time.ts';
import { WaitingChecks } from './sign-in/waiting-checks.ts';

/** The gRPC metadata that the check reads. `call.metadata` has their values after the client id. */
export const ACCESS_METADATA_NAMES = ['authorization', 'x-mq-date-time', 'x-mq-session-token'];

interface Named {
  readonly name: string;
}

/** The credentials that a call presents to sign in. */
export interface Shown extends Pick<Claim, 'userName' | 'token' | 'isSignedWith' | 'whyOld'> {
  readonly clientId: string;
  /** What a broker can check in place of `isSignedWith`. */
  readonly findSigned?: (() => SignedText) | undefined;
  /** If set, the call is refused for this reason, and its credentials are not checked. */
  readonly whyRefused?: string | undefined;
  /** Status codes: `denied` for a missing right, `unchecked` after too many failed sign-ins. */
  readonly codes: { readonly denied: CodeName; readonly unchecked: CodeName };
  /** Size of the call's request. */
  readonly bytes: number;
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
  // Checks only the first topic. A request whose messages have different topics is refused later.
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

const WAITING_CALLS: ReadonlySet<CallName> = new Set([
  'Telemetry',
  'ReceiveMessage',
  'PullMessage',
]);
const GRPC_CODES: Shown['codes'] = { denied: 'UNAUTHORIZED', unchecked: 'UNAUTHORIZED' };
const AUTHORIZATION = { user: /\bCredential=([^/,\s]+)/, signature: /\bSignature=([\da-f]+)/i };

interface AccessParts {
  readonly runtime: Runtime;
  readonly tokens: Tokens | undefined;
  readonly config: ProxyConfig;
  readonly users: Users;
  readonly metrics: ProxyMeter;
  readonly noteRefusal: NoteRefusal;
  readonly shares: FairShares;
}

export class ProxyAccess {
  readonly #guard: RemotingGuard;
  readonly #shares: FairShares;
  readonly #users: Users;
  readonly #asked: AskedSignatures;
  readonly #clock: Clock;
  readonly #waiting: WaitingChecks;
  readonly #whyOld: ReturnType<typeof signedTimeCheck>;
  /**
   * Ends open calls when their token expires. Tokens are tracked by client id, because a stream cannot
   * send a new token. The client's other calls renew the token for the stream.
   */
  readonly #expiry: Expiry<string, Call>;
  readonly #streams = new WeakMap<Call, { readonly openedMs: number; signedInMs?: number }>();
  readonly #config: ProxyConfig;
  readonly #connections: ConnectionQuota;

  constructor({ runtime, config, users, metrics, noteRefusal, shares, tokens }: AccessParts) {
    const { clock, log } = runtime;
    this.#connections = new ConnectionQuota(clock, noteRefusal);
    this.#config = config;
    this.#shares = shares;
    this.#clock = clock;
    this.#waiting = new WaitingChecks(bufferBytesMaxOf(runtime.disk));
    this.#whyOld = signedTimeCheck(config);
    this.#expiry = new Expiry(clock, {
      isOpen: ({ isOpen }) => isOpen,
      end(call) {
        call.end(GRPC_STATUS.UNAUTHENTICATED, 'The token or certificate has expired');
        call.onCancel?.();
      },
    });
    this.#users = users;
    this.#asked = new AskedSignatures(clock, this.#users);
    this.#guard = new RemotingGuard({
      clock,
      log,
      random: runtime.random,
      metrics,
      settings: config,
      tokens,
      tables: [brokerRequests, nameServerRequests],
      clusterName: config.proxyClusterName,
      topicAt: () => undefined,
    });
  }

  /** Records when the stream was opened, because its first message may come much later. */
  noteStream(call: Call): void {
    this.#streams.set(call, { openedMs: this.#clock.wallMs() });
  }

  /** Returns header fields that identify the user to a broker. Throws `StatusError` or `Failure`. */
  checkCall<N extends CallName>(
    name: N,
    request: Request<N>,
    call: Call,
    bytes: number,
  ): Fields | Promise<Fields> {
    const [clientId = '', authorization = '', time = '', token] = call.metadata;
    const signature = AUTHORIZATION.signature.exec(authorization)?.[1] ?? '';
    const stream = name === 'Telemetry' ? this.#streams.get(call) : undefined;
    return this.checkShown(name, request, call, {
      clientId,
      userName: AUTHORIZATION.user.exec(authorization)?.[1] ?? '',
      token,
      isSignedWith: (password) => time !== '' && isTextSignedWith(time, signature, password),
      findSigned: () => ({ text: time, signature }),
      whyOld: () => this.#whyOld(time, stream?.openedMs ?? this.#clock.wallMs()),
      codes: GRPC_CODES,
      bytes,
    });
  }

  /** Like `checkCall`, for a call that does not sign in by gRPC metadata. */
  checkShown<N extends CallName>(
    name: N,
    request: Request<N>,
    call: Call,
    shown: Shown,
  ): Fields | Promise<Fields> {
    const { clientId, userName, whyRefused, bytes } = shown;
    const listedAs = `apache.rocketmq.v2.${name}${name === 'Telemetry' ? 'Command' : 'Request'}`;
    const signIn = this.#guard.signInOf(call.connection);
    const stream = name === 'Telemetry' ? this.#streams.get(call) : undefined;
    const findLastToken = () =>
      stream?.signedInMs === undefined ? undefined : this.#expiry.findToken(clientId, userName);
    let proof: Proof | undefined;
    const findProof = (user: StoredUser | undefined) =>
      (proof ??= this.#asked.findProofOfText(userName, user, shown.findSigned));
    const decide = (user: StoredUser | undefined): Fields | Promise<void> => {
      const { guard } = this.#guard;
      const token = findLastToken() ?? shown.token;
      const { isSignedWith, whyOld } = shown;
      const atMs = stream?.signedInMs;
      const claim: Claim = {
        userName,
        user,
        token,
        isSignedWith,
        whyOld,
        atMs,
        ...findProof(user),
      };
      const wait = guard.identifies(listedAs) ? signIn.prepare(claim) : undefined;
      if (wait !== undefined) return wait;
      const nowMs = this.#clock.wallMs();
      let code = shown.codes.denied;
      const refusal = guard.check({
        request: name,
        isForWholeClient: 'isForWholeClient' in calls[name],
        listedAs,
        remote: call.remote,
        userName,
        user,
        identify(refuses) {
          const stranger = whyRefused
            ? { reason: whyRefused, isTold: true, isUnchecked: false }
            : signIn.identify(claim, refuses);
          if (stranger !== undefined) {
            code = stranger.isUnchecked ? shown.codes.unchecked : 'UNAUTHORIZED';
          }
          return stranger;
        },
        needs: () => needsOfCalls[name](request),
        isChange: false,
      });
      if (refusal !== undefined) throw new StatusError(code, refusal.message);
      if (!guard.verifies(listedAs)) return {};
      if (stream !== undefined) stream.signedInMs ??= nowMs;
      const open = WAITING_CALLS.has(name) ? call : undefined;
      this.#expiry.note(clientId, userName, { endMs: signIn.endMs, token }, open);
      const named = this.#admit(userName, user, call.connection, call.remote);
      return name === 'ForwardMessageToDeadLetterQueue' ? this.#handBack(named, listedAs) : named;
    };
    return this.#waiting.run({ signIn, userName, user: this.#findUser(userName), bytes, decide });
  }

  /** Returns the request with the fields that the broker needs. Throws a `Failure`. */
  checkRequest(command: Command, connection: ServerConnection): Command | Promise<Command> {
    const { remote } = connection;
    const userName = command.fields[ACCESS_KEY] ?? '';
    const signIn = this.#guard.signInOf(connection);
    let proof: Proof | undefined;
    const decide = (user: StoredUser | undefined): Command | Promise<void> => {
      proof ??= this.#asked.findProofOfRequest(userName, user, command, connection);
      const refusal =
        findListRefusal(this.#shares, command, user) ??
        this.#guard.checkSigner(command, connection, user, proof);
      if (refusal instanceof Promise) return refusal;
      if (refusal !== undefined) throw refusal;
      const {
        [CLIENT_USER]: _user,
        [CLIENT_ADDRESS]: _address,
        [SECURITY_TOKEN]: _token,
        ...fields
      } = command.fields;
      const isVerified = this.#guard.signerOf(command) !== '';
      const named = isVerified ? this.#admit(userName, user, connection, remote) : {};
      const isHandedBack = command.code === brokerRequests.CONSUMER_SEND_MSG_BACK.code;
      const added = isHandedBack ? this.#handBack(named, String(command.code)) : named;
      return { ...command, fields: { ...fields, ...added } };
    };
    const bytes = command.body.length;
    return this.#waiting.run({ signIn, userName, user: this.#findUser(userName), bytes, decide });
  }

  /** Asks the broker to check the rules for a send-back: only the broker knows the message's topic. */
  #handBack(named: Fields, listedAs: string): Fields {
    return this.#guard.guard.enforcesRules(listedAs)
      ? { ...named, [ENFORCES_RULES]: 'true' }
      : named;
  }

  #findUser(name: string): ReturnType<Users['find']> {
    const user = this.#users.find(name);
    return user instanceof Promise && this.#config.accessLogOnly ? user.catch(ignoreFailure) : user;
  }

  /** Counts the connection of a verified user, and returns the fields that name the user to a broker. */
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
