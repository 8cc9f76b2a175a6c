/** The users of the cluster, as its brokers know them. */
import { ConfiguredUsers, isWithheld, makeUnusablePassword } from '../../network/access/mod.ts';
import { aclInfo, type StoredUser, userInfo } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { type Random, type Runtime, SampledWarning } from '../../runtime/mod.ts';
import { ignoreFailure } from '../api/status.ts';
import type { ProxyConfig } from '../config.ts';
import { Cache } from './cache.ts';
import type { Cluster } from './cluster.ts';
import { noBroker } from './masters.ts';

/** A change of a user or its rules takes effect within twice this time. */
export const USER_REFRESH_MS = 5000;
const NAME_LENGTH_MAX = 128;
const TIMEOUT_MS = 1200;
const REMEDY = 'give brokers and proxies the same innerClientAuthenticationCredentials';

/** A user, and the broker group that returned it. Both are undefined if the user does not exist. */
interface Found {
  readonly user?: StoredUser;
  readonly brokerName?: string;
}

export class Users {
  readonly #cluster: Cluster;
  readonly #cache: Cache<Found>;
  readonly #configured: ConfiguredUsers;
  readonly #untold: SampledWarning;
  readonly #random: Random;
  /** The users whose signatures a broker checks. Their password here is a random text. */
  readonly #asked = new WeakSet<StoredUser>();

  constructor(runtime: Runtime, config: ProxyConfig, cluster: Cluster) {
    const { clock } = runtime;
    this.#cluster = cluster;
    this.#random = runtime.random;
    this.#cache = new Cache(clock, USER_REFRESH_MS, (name, before) => this.#load(name, before));
    this.#configured = new ConfiguredUsers(runtime, config);
    this.#untold = new SampledWarning(runtime, 'A broker does not tell the password of a user');
  }

  /** The tenant of a user whose calls were checked. It asks no broker. */
  findTenant(name: string): string | undefined {
    return this.#cache.findLast(name)?.user?.tenant;
  }

  /** Finds a user. A cached user is returned without a promise, so that requests keep their order. */
  find(name: string): StoredUser | undefined | Promise<StoredUser | undefined> {
    if (name === '' || name.length > NAME_LENGTH_MAX) return undefined;
    const isOwn = name === this.#configured.own?.accessKey;
    const known = isOwn ? this.#configured.find(name) : this.#cache.find(name)?.user;
    return known ?? this.#cache.fresh(name).then(({ user }) => user);
  }

  /** Whether only `askSignature` can check the signatures of this user. */
  mustAsk(user: StoredUser | undefined): boolean {
    return user !== undefined && this.#asked.has(user);
  }

  /** Asks the broker group that has told the user. If that fails, asks any group. */
  async askSignature(username: string, body: Buffer, signature: string): Promise<boolean> {
    const { masters, remoting } = this.#cluster;
    const header = { username, signature };
    const request = { what: 'check a signature', timeoutMs: TIMEOUT_MS, header, body };
    const ask = (names: readonly string[]) =>
      masters.callAny(names, (address) =>
        remoting.request(address, brokerRequests.AUTH_CHECK_SIGNATURE, request),
      );
    const known = this.#cache.findLast(username)?.brokerName;
    const answer =
      (await ask(known === undefined || masters.hasFailed(known) ? [] : [known]).catch(
        ignoreFailure,
      )) ?? (await ask(await masters.names()));
    return answer.header.isRight;
  }

  /**
   * Asks the masters one by one until one has the complete user. A new broker group may lack the user
   * for a while. Throws if the master that had the user does not answer, so that the cache keeps the
   * user.
   */
  async #load(name: string, before: Found = {}): Promise<Found> {
    const { masters } = this.#cluster;
    const rank = (one: string) => (masters.hasFailed(one) ? 2 : Number(one !== before.brokerName));
    const names = (await masters.names()).sort((one, other) => rank(one) - rank(other));
    const failures = new Map<string, Error>();
    let partial: Found | undefined;
    for (const brokerName of names) {
      try {
        const user = await masters.callOnce(brokerName, (address) => this.#read(address, name));
        if (user === undefined) continue;
        if (![user.password, user.otherPassword].some(isWithheld)) return { user, brokerName };
        partial ??= { user: withKnownPasswords(user, before.user), brokerName };
      } catch (error) {
        ignoreFailure(error);
        failures.set(brokerName, error as Error);
      }
    }
    if (partial !== undefined) return partial;
    if (failures.size < names.length && !failures.has(before.brokerName ?? '')) return {};
    throw failures.values().next().value ?? noBroker();
  }

  async #read(address: string, username: string): Promise<StoredUser | undefined> {
    const { remoting } = this.#cluster;
    const common = { what: 'read a user', timeoutMs: TIMEOUT_MS };
    const subject = `User:${username}`;
    const [user, acl] = await Promise.all([
      remoting.request(address, brokerRequests.AUTH_GET_USER, {
        ...common,
        header: { username, mayWithhold: true },
      }),
      remoting.request(address, brokerRequests.AUTH_GET_ACL, { ...common, header: { subject } }),
    ]);
    if (user.body.length === 0) return undefined;
    const {
      password,
      passwordVersions: versions,
      userType = '',
      userStatus = '',
      ...settings
    } = userInfo.decode(user.body);
    const policies = acl.body.length === 0 ? [] : aclInfo.decode(acl.body).policies;
    const known = { ...settings, userType, userStatus, policies, versions };
    if (password) return { ...known, password };
    if (user.header.checksSignatures !== true) {
      this.#untold.raise({ broker: address, user: username, remedy: REMEDY });
      return undefined;
    }
    if (settings.hasPassword === false) {
      return { ...known, password: makeUnusablePassword(this.#random) };
    }
    const asked = { ...known, password: this.#random.bytes(24).toString('hex') };
    this.#asked.add(asked);
    return asked;
  }
}

/** Fills in passwords that the broker could not decrypt, from `known` if the versions are equal. */
function withKnownPasswords(user: StoredUser, known = user): StoredUser {
  const sourceOf = (field: 'password' | 'otherPassword'): StoredUser => {
    const version = user.versions?.get(field);
    const isSame = version !== undefined && version === known.versions?.get(field);
    return isSame && isWithheld(user[field]) ? known : user;
  };
  return {
    ...user,
    password: sourceOf('password').password,
    otherPassword: sourceOf('otherPassword').otherPassword,
  };
}
