/** Reads and changes the users and access rules of one broker group, at the address of its master. */
import {
  type AclInfo,
  aclInfo,
  aclList,
  brokerGroupList,
  type Grant,
  type Policy,
  type StoredUser,
  type TenantChange,
  type TenantInfo,
  type TenantUse,
  tenantChange,
  tenantList,
  tenantUse,
  USER_QUOTAS,
  type UserInfo,
  userInfo,
  userList,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import { type DirectAdminOptions, DirectCalls } from './direct-calls.ts';

/** Members that are left out keep their values. An empty subject or `otherPassword`, or a quota of 0, removes it. */
export type UserSettings = Omit<UserInfo, 'username' | 'bounds'>;

/** With `hasPassword: false`, its `password` means nothing and may be empty. */
export type WholeUser = StoredUser & Pick<UserInfo, 'hasPassword'>;

export class UserAdmin implements AsyncDisposable {
  readonly #calls: DirectCalls;

  private constructor(runtime: Runtime, options: DirectAdminOptions) {
    this.#calls = new DirectCalls(runtime, options);
  }

  static start(...given: StartArguments<DirectAdminOptions>): UserAdmin {
    return new UserAdmin(...withRuntime(given));
  }

  async createUser(
    address: string,
    username: string,
    settings: UserSettings,
    onWarning?: (text: string) => void,
  ): Promise<void> {
    const { remark } = await this.#calls.ask(address, brokerRequests.AUTH_CREATE_USER, {
      what: `create user "${username}"`,
      header: { username },
      body: userInfo.encode({ ...settings, username }),
    });
    if (remark) onWarning?.(remark);
  }

  async updateUser(
    address: string,
    username: string,
    settings: UserSettings,
    onWarning?: (text: string) => void,
  ): Promise<void> {
    const { remark } = await this.#calls.ask(address, brokerRequests.AUTH_UPDATE_USER, {
      what: `change user "${username}"`,
      header: { username },
      body: userInfo.encode({ ...settings, username }),
    });
    if (remark) onWarning?.(remark);
  }

  /** Also deletes its rules. */
  async deleteUser(address: string, username: string): Promise<void> {
    const request = { what: `delete user "${username}"`, header: { username } };
    await this.#calls.ask(address, brokerRequests.AUTH_DELETE_USER, request);
  }

  /** Without passwords, also from RocketMQ's brokers. */
  async users(address: string): Promise<UserInfo[]> {
    const request = { what: 'list the users', header: {} };
    const { body } = await this.#calls.ask(address, brokerRequests.AUTH_LIST_USER, request);
    const users = body.length === 0 ? [] : userList.decode(body);
    return users.map(({ password: _first, otherPassword: _second, ...shown }) => shown);
  }

  /** The rules replace the old ones for the same resource in the same type of policy. */
  async putRules(address: string, username: string, policies: readonly Policy[]): Promise<void> {
    const subject = `User:${username}`;
    await this.#calls.ask(address, brokerRequests.AUTH_CREATE_ACL, {
      what: `add rules of user "${username}"`,
      header: { subject },
      body: aclInfo.encode({ subject, policies }),
    });
  }

  /** Without a resource, deletes all rules of the user. */
  async deleteRules(
    address: string,
    username: string,
    which: {
      readonly resource?: string | undefined;
      readonly policyType?: string | undefined;
    } = {},
  ): Promise<void> {
    await this.#calls.ask(address, brokerRequests.AUTH_DELETE_ACL, {
      what: `delete rules of user "${username}"`,
      header: { subject: `User:${username}`, ...which },
    });
  }

  async rules(address: string): Promise<readonly AclInfo[]> {
    const request = { what: 'list the access rules', header: {} };
    const { body } = await this.#calls.ask(address, brokerRequests.AUTH_LIST_ACL, request);
    return body.length === 0 ? [] : aclList.decode(body);
  }

  /**
   * A user with its rules. The password is empty unless the broker tells it: RocketMQ's do, and
   * Gantry's only to the user of the servers, if they have one.
   */
  async findUser(address: string, username: string): Promise<WholeUser | undefined> {
    const what = `read user "${username}"`;
    const { AUTH_GET_USER, AUTH_GET_ACL } = brokerRequests;
    const user = await this.#calls.ask(address, AUTH_GET_USER, { what, header: { username } });
    if (user.body.length === 0) return undefined;
    const header = { subject: `User:${username}` };
    const acl = await this.#calls.ask(address, AUTH_GET_ACL, { what, header });
    const { bounds: _bounds, username: _name, ...settings } = userInfo.decode(user.body);
    const { password = '', userType = 'Normal', userStatus = 'enable' } = settings;
    const policies = acl.body.length === 0 ? [] : aclInfo.decode(acl.body).policies;
    return { ...settings, password, userType, userStatus, policies };
  }

  /**
   * Creates or changes a user, so that it has these settings and exactly these rules. Without `tenant`
   * it stays in its tenant, and with an empty one it leaves.
   */
  async putUser(address: string, username: string, user: WholeUser): Promise<void> {
    const {
      policies,
      otherPassword = '',
      certificateSubject = '',
      tokenSubject = '',
      ...given
    } = user;
    const quota = Object.fromEntries(USER_QUOTAS.map((name) => [name, user.quota?.[name] ?? 0]));
    const settings = { ...given, certificateSubject, otherPassword, quota, tokenSubject };
    const before = await this.findUser(address, username);
    // A user can join a tenant only with rules that fit there.
    const joins = before !== undefined && Boolean(user.tenant) && user.tenant !== before.tenant;
    const first = joins ? { ...settings, tenant: '', isTenantAdmin: false } : settings;
    if (before === undefined) await this.createUser(address, username, first);
    else await this.updateUser(address, username, first);
    await this.#replaceRules(address, username, before?.policies ?? [], policies);
    if (joins) await this.updateUser(address, username, settings);
  }

  async #replaceRules(
    address: string,
    username: string,
    before: readonly Policy[],
    policies: readonly Policy[],
  ): Promise<void> {
    const wanted = keysOf(policies);
    if (wanted.length > 0) await this.putRules(address, username, policies);
    const removed = keysOf(before).filter(
      (old) =>
        !wanted.some(
          ({ resource, policyType }) => resource === old.resource && policyType === old.policyType,
        ),
    );
    // Denials go last, so that nothing is allowed for a moment that is denied before and after.
    for (const { resource, policyType } of removed.toSorted(
      (one, other) => Number(one.isDenial) - Number(other.isDenial),
    )) {
      await this.deleteRules(address, username, { resource, policyType });
    }
  }

  /**
   * Copies users with their passwords, rules and tenants, and returns their names. It leaves out users
   * whose password `from` does not tell, and Super users that `to` has already. May be repeated.
   */
  async copyUsers(
    from: string,
    to: string,
    signal?: AbortSignal,
    onlyAdds = false,
  ): Promise<string[]> {
    await this.#copyTenants(from, to);
    const copied: string[] = [];
    for (const { username = '' } of await this.users(from)) {
      signal?.throwIfAborted();
      const [user, present] = await Promise.all([
        this.findUser(from, username),
        this.findUser(to, username),
      ]);
      if (!user?.password || present?.userType === 'Super') continue;
      if (onlyAdds && present !== undefined) continue;
      if (JSON.stringify(user) !== JSON.stringify(present)) await this.putUser(to, username, user);
      copied.push(username);
    }
    return copied;
  }

  /** Only adds. A group that shares users has newer grants perhaps, so those of its tenants stay. */
  async #copyTenants(from: string, to: string): Promise<void> {
    const present = new Set((await this.tenants(to)).map(({ name }) => name));
    for (const tenant of await this.tenants(from)) {
      if (present.has(tenant.name)) continue;
      await this.putTenant(to, tenant.name, tenant);
      for (const grant of tenant.received) await this.putGrant(to, grant);
    }
  }

  /** The other groups that this one knows, also those that are down. RocketMQ's brokers know none. */
  async brokerGroups(address: string): Promise<readonly string[]> {
    return (await this.#findBrokerGroups(address)) ?? [];
  }

  /** For two groups of one cluster: whether `to` fetches the users of `from` by itself. */
  async sharesUsers(from: string, to: string): Promise<boolean> {
    const known = await this.brokerGroups(from);
    return known.length > 0 && (await this.#findBrokerGroups(to)) !== undefined;
  }

  async #findBrokerGroups(address: string): Promise<readonly string[] | undefined> {
    const request = { what: 'list the broker groups', header: {} };
    const asked = this.#calls.ask(address, brokerRequests.AUTH_LIST_BROKER_GROUPS, request);
    const answer = await asked.catch(ignoreUnsupported);
    return answer && brokerGroupList.decode(answer.body);
  }

  /** For a group that is gone for good. */
  async forgetBrokerGroup(address: string, group: string): Promise<void> {
    const request = { what: `forget broker group "${group}"`, header: { subject: group } };
    await this.#calls.ask(address, brokerRequests.AUTH_FORGET_BROKER_GROUP, request);
  }

  /** Creates the tenant if it is missing. */
  async putTenant(address: string, name: string, change: TenantChange): Promise<void> {
    await this.#calls.ask(address, brokerRequests.AUTH_PUT_TENANT, {
      what: `save tenant "${name}"`,
      header: { subject: name },
      body: tenantChange.encode(change),
    });
  }

  /** Its topics and groups stay. */
  async deleteTenant(address: string, name: string): Promise<void> {
    const request = { what: `delete tenant "${name}"`, header: { subject: name } };
    await this.#calls.ask(address, brokerRequests.AUTH_DELETE_TENANT, request);
  }

  /** RocketMQ's brokers and older ones have none. */
  async tenants(address: string): Promise<readonly TenantInfo[]> {
    const request = { what: 'list the tenants', header: {} };
    const asked = this.#calls.ask(address, brokerRequests.AUTH_LIST_TENANTS, request);
    const answer = await asked.catch(ignoreUnsupported);
    return answer ? tenantList.decode(answer.body) : [];
  }

  /** `clusterUseOf` combines the answers of all masters. */
  async tenantUse(address: string): Promise<TenantUse> {
    const request = { what: 'read the use of the tenants', header: {} };
    const asked = this.#calls.ask(address, brokerRequests.GET_TENANT_USE, request);
    const answer = await asked.catch(ignoreUnsupported);
    return answer ? tenantUse.decode(answer.body) : new Map();
  }

  /** Without actions, removes the grant. */
  async putGrant(address: string, { actions, tenant, topic }: Grant): Promise<void> {
    await this.#calls.ask(address, brokerRequests.AUTH_PUT_GRANT, {
      what: `change the grant of "${topic}"`,
      header: { subject: tenant, resource: topic, actions: actions.join(',') || undefined },
    });
  }

  close(): Promise<void> {
    return this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function ignoreUnsupported(error: unknown): undefined {
  if (error instanceof RemoteRefusal && error.failure === 'RequestNotSupported') return undefined;
  throw error;
}

function keysOf(policies: readonly Policy[]) {
  return policies.flatMap(({ policyType = 'Custom', entries }) =>
    Array.from(
      Map.groupBy(entries, ({ resource }) => resource),
      ([resource, rules]) => ({
        resource,
        policyType,
        isDenial: rules.some(({ decision }) => decision === 'Deny'),
      }),
    ),
  );
}
