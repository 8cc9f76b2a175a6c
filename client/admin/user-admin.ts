/** Reads and changes the users and access rules of one broker group, at the address of its master. */
import {
  type AclInfo,
  aclInfo,
  aclList,
  type Policy,
  type UserInfo,
  userInfo,
  userList,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import { type DirectAdminOptions, DirectCalls } from './direct-calls.ts';

/** Members that are left out keep their values. An empty `otherPassword` removes it. */
export type UserSettings = Omit<UserInfo, 'username'>;

export class UserAdmin implements AsyncDisposable {
  readonly #calls: DirectCalls;

  private constructor(runtime: Runtime, options: DirectAdminOptions) {
    this.#calls = new DirectCalls(runtime, options);
  }

  static start(...given: StartArguments<DirectAdminOptions>): UserAdmin {
    return new UserAdmin(...withRuntime(given));
  }

  async createUser(address: string, username: string, settings: UserSettings): Promise<void> {
    await this.#calls.ask(address, brokerRequests.AUTH_CREATE_USER, {
      what: `create user "${username}"`,
      header: { username },
      body: userInfo.encode({ ...settings, username }),
    });
  }

  async updateUser(address: string, username: string, settings: UserSettings): Promise<void> {
    await this.#calls.ask(address, brokerRequests.AUTH_UPDATE_USER, {
      what: `change user "${username}"`,
      header: { username },
      body: userInfo.encode({ ...settings, username }),
    });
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
    return users.map(({ username, userType, userStatus }) => ({ username, userType, userStatus }));
  }

  /** A rule replaces the one for the same resource in the same type of policy. */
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

  close(): Promise<void> {
    return this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
