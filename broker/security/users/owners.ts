/**
 * Decides which user a transaction or a client id belongs to (ADR 59). Clients share the names of
 * producer groups and choose their own ids, so a name or id is unique only together with the user.
 *
 * The user name is empty if the request was not verified.
 */
import {
  isBoundByRules,
  isEverPermitted,
  isOpenToAll,
  ownedPartOf,
  topicNeed,
} from '../../../network/access/mod.ts';
import {
  brokerRequests,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
} from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Users } from './users.ts';

export class Owners {
  readonly #config: BrokerConfig;
  readonly #users: Users;

  constructor(config: BrokerConfig, users: Users) {
    this.#config = config;
    this.#users = users;
  }

  /** Records the sender in a half message, unless the sender is a server that forwards the message. */
  mark(half: PropertyList, userName: string): void {
    if (userName === '') return;
    const user = this.#users.find(userName);
    if (user?.role !== undefined) return;
    half.set(PROPERTY.OWNER, userName);
    if (user?.tenant === undefined) half.delete(PROPERTY.OWNER_TENANT);
    else half.set(PROPERTY.OWNER_TENANT, user.tenant);
  }

  /** Whether the user may get a transaction check, which reveals the message. */
  mayGetCheck(userName: string, half: PropertyLookup): boolean {
    if (isOpenToAll(this.#config, String(brokerRequests.HEART_BEAT.code))) return true;
    const user = this.#users.find(userName);
    if (user?.userStatus !== 'enable' || !this.#owns(userName, half)) return false;
    const topic = half.get(PROPERTY.REAL_TOPIC) ?? '';
    return !isBoundByRules(this.#config, user) || isEverPermitted(user, topicNeed(topic, ['pub']));
  }

  /** Whether the user may end the transaction. The guard has already checked access to the topic. */
  mayEnd(userName: string, half: PropertyLookup): boolean {
    if (userName === '' || this.#owns(userName, half)) return true;
    return this.#users.find(userName)?.userType === 'Super';
  }

  /**
   * Chooses the recipient of a reply among the users that have the target client id. It is the first
   * user in the sender's tenant, or else the only user that could have sent the request through a
   * granted topic.
   */
  findRecipient(sender: string, holders: readonly string[]): string | undefined {
    const tenantOf = (name: string) => this.#users.find(name)?.tenant;
    const own = tenantOf(sender);
    const others = holders.filter((one) => this.#shareTopic(one, sender));
    return (
      holders.find((one) => tenantOf(one) === own) ?? (others.length === 1 ? others[0] : undefined)
    );
  }

  /** The transactions of a user that is deleted or disabled pass to the other users of its tenant. */
  #owns(userName: string, half: PropertyLookup): boolean {
    const name = half.get(PROPERTY.OWNER);
    if (name === undefined || name === userName) return true;
    const owner = this.#users.find(name);
    const tenant = owner ? owner.tenant : half.get(PROPERTY.OWNER_TENANT);
    return owner?.userStatus !== 'enable' && this.#users.find(userName)?.tenant === tenant;
  }

  /** Whether the users share a granted topic. Both also need a rule for it, as anyone can grant. */
  #shareTopic(producerName: string, consumerName: string): boolean {
    const producer = this.#users.find(producerName);
    const consumer = this.#users.find(consumerName);
    // A user without a tenant needs no grant.
    if (producer?.tenant === undefined || consumer?.tenant === undefined) return true;
    return [producer, consumer]
      .flatMap(({ bounds }) => bounds?.received ?? [])
      .some(
        ({ topic }) =>
          ownedPartOf(topic) !== '' &&
          isEverPermitted(producer, topicNeed(topic, ['pub'])) &&
          isEverPermitted(consumer, topicNeed(topic, ['sub'])),
      );
  }
}
