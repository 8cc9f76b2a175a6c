/** The users of the cluster, as its brokers know them. */
import { ConfiguredUsers } from '../../access/mod.ts';
import { aclInfo, type StoredUser, userInfo } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { ProxyConfig } from '../config.ts';
import { Cache } from './cache.ts';
import type { Cluster } from './cluster.ts';

/** A change of a user or its rules applies after this time, at most twice as long. */
const REFRESH_MS = 5000;
const NAME_LENGTH_MAX = 128;
const TIMEOUT_MS = 1200;

export class Users {
  readonly #cluster: Cluster;
  readonly #cache: Cache<{ readonly user: StoredUser | undefined }>;
  readonly #configured: ConfiguredUsers;

  constructor(runtime: Runtime, config: ProxyConfig, cluster: Cluster) {
    const { clock } = runtime;
    this.#cluster = cluster;
    this.#cache = new Cache(clock, REFRESH_MS, async (name) => ({ user: await this.#load(name) }));
    this.#configured = new ConfiguredUsers(runtime, config);
  }

  /** A promise only if the user is not cached, so that the requests of a client keep their order. */
  find(name: string): StoredUser | undefined | Promise<StoredUser | undefined> {
    if (name === '' || name.length > NAME_LENGTH_MAX) return undefined;
    const isOwn = name === this.#configured.own?.accessKey;
    const known = isOwn ? this.#configured.find(name) : this.#cache.find(name)?.user;
    return known ?? this.#cache.fresh(name).then(({ user }) => user);
  }

  async #load(username: string): Promise<StoredUser | undefined> {
    const { masters, remoting } = this.#cluster;
    const common = { what: 'read a user', timeoutMs: TIMEOUT_MS };
    return masters.callAny(await masters.names(), async (address) => {
      const [user, acl] = await Promise.all([
        remoting.request(address, brokerRequests.AUTH_GET_USER, {
          ...common,
          header: { username },
        }),
        remoting.request(address, brokerRequests.AUTH_GET_ACL, {
          ...common,
          header: { subject: `User:${username}` },
        }),
      ]);
      if (user.body.length === 0) return undefined;
      const {
        password,
        otherPassword,
        quota,
        userType = '',
        userStatus = '',
      } = userInfo.decode(user.body);
      const policies = acl.body.length === 0 ? [] : aclInfo.decode(acl.body).policies;
      return password
        ? { password, otherPassword, quota, userType, userStatus, policies }
        : undefined;
    });
  }
}
