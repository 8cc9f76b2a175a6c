/**
 * What a message takes from tenants: the rate of its sender's, and bytes, a timer and light queues of
 * the owner of its topic. Only requests of clients come here, never the copies that a broker makes of
 * what it has accepted. `counts.ts` replaces the amounts that are added here with exact ones.
 */
import {
  DELAY_PROPERTIES,
  HALF_TOPIC,
  isDerivedTopic,
  isLiteQueue,
  liteQueueOf,
  PROPERTY,
  type PropertyLookup,
} from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { Topic } from '../topics/topic.ts';
import type { Accounts, Use } from './accounts.ts';
import { type DiskShareParts, isAboveDiskShare, refuseForDisk } from './disk-shares.ts';
import { TenantRates } from './rates.ts';

/** Retries and dead letters may go above a limit, so that consumers can finish their messages. */
const RETRIES_FACTOR = 2;
/** Users of other tenants leave the rest of a limit to its owner. */
const GRANTEES_FACTOR = 3 / 4;
/** What a record has at least besides its body. */
const RECORD_BYTES = 128;

type Named = { readonly name: string } | undefined;

export interface SendLimitParts {
  readonly clock: Clock;
  readonly config: DiskShareParts['config'] & { readonly enableLmq: boolean };
  readonly accounts: Accounts;
  readonly store: DiskShareParts['store'] & Pick<MessageStore, 'light'>;
}

export class SendLimits {
  readonly #parts: SendLimitParts;
  readonly #accounts: Accounts;
  readonly #rates: TenantRates;

  constructor(parts: SendLimitParts) {
    this.#parts = parts;
    this.#accounts = parts.accounts;
    this.#rates = new TenantRates(parts.clock, parts.accounts, 'send');
  }

  hasCredit(topic: Named, userName: string): boolean {
    const bytes = this.#findBytes(topic, userName);
    if (bytes !== undefined && this.#isFull(bytes, topic, userName)) return false;
    if (bytes !== undefined && this.#fillsDisk(bytes, topic)) return false;
    return this.#rates.hasCredit(topic, userName);
  }

  requireCredit(topic: Named, userName: string): void {
    const bytes = this.#findBytes(topic, userName);
    if (bytes !== undefined && this.#isFull(bytes, topic, userName)) this.#refuse(bytes, userName);
    if (bytes !== undefined && this.#fillsDisk(bytes, topic)) refuseForDisk(this.#parts, bytes);
    this.#rates.requireCredit(topic, userName);
  }

  count(topic: Named, userName: string, messages: number, bytes: number): void {
    const use = this.#findBytes(topic, userName);
    if (use !== undefined) use.added += bytes + messages * RECORD_BYTES;
    this.#rates.count(topic, userName, messages, bytes);
  }

  /**
   * Takes the timer and the new light queues of a message for `topic` that is about to be stored in
   * `storedIn`. If a limit has no room, takes nothing and returns it.
   */
  take(topic: Topic, storedIn: Topic, properties: PropertyLookup, userName: string) {
    if (this.#accounts.all.size === 0) return undefined;
    const owner = this.#accounts.findOfTopic(topic);
    const timers = owner && hasDelay(storedIn, properties) ? owner.timers : undefined;
    if (timers !== undefined && this.#isFull(timers, topic, userName)) return timers;
    const full = this.#takeLightQueues(topic, properties, userName);
    if (timers !== undefined && full === undefined) timers.added++;
    return full;
  }

  /** Like `take`, but throws a `Failure`. */
  require(topic: Topic, storedIn: Topic, properties: PropertyLookup, userName: string): void {
    const full = this.take(topic, storedIn, properties, userName);
    if (full !== undefined) this.#refuse(full, userName);
  }

  #takeLightQueues(topic: Topic, properties: PropertyLookup, userName: string): Use | undefined {
    const { config, store } = this.#parts;
    const liteTopic = properties.get(PROPERTY.LITE_TOPIC);
    const listed = config.enableLmq ? properties.get(PROPERTY.INNER_MULTI_DISPATCH) : undefined;
    if ((liteTopic ?? listed) === undefined || !topic.stored.feedsLightQueues) return undefined;
    const names = listed?.split(',').filter((name) => !isLiteQueue(name)) ?? [];
    if (liteTopic !== undefined) names.push(liteQueueOf(topic.name, liteTopic));
    const fresh = names.filter((name) => store.light.nextOffset(name) === 0);
    return fresh.length === 0 ? undefined : this.#takeNames(topic, fresh, userName);
  }

  #takeNames(topic: Topic, names: readonly string[], userName: string): Use | undefined {
    const taken: Use[] = [];
    for (const name of names) {
      const use = this.#accounts.findOwner(name)?.liteTopics;
      if (use === undefined) continue;
      if (this.#isFull(use, topic, userName)) {
        for (const one of taken) one.added--;
        return use;
      }
      use.added++;
      taken.push(use);
    }
    return undefined;
  }

  #findBytes(topic: Named, userName: string): Use | undefined {
    const accounts = this.#accounts;
    return (topic ? accounts.findOfTopic(topic) : accounts.findOfUser(userName))?.storedBytes;
  }

  #isFull(use: Use, topic: Named, userName: string): boolean {
    const { max, total } = use;
    if (total < max * GRANTEES_FACTOR) return false;
    if (this.#isGrantee(use, userName)) return true;
    return total >= (topic && isDerivedTopic(topic.name) ? max * RETRIES_FACTOR : max);
  }

  #fillsDisk(bytes: Use, topic: Named): boolean {
    if (!isAboveDiskShare(this.#parts, bytes, 1)) return false;
    return (
      !(topic && isDerivedTopic(topic.name)) || isAboveDiskShare(this.#parts, bytes, RETRIES_FACTOR)
    );
  }

  #isGrantee(use: Use, userName: string): boolean {
    return (this.#accounts.findOfUser(userName)?.[use.limit] ?? use) !== use;
  }

  #refuse(use: Use, userName: string): never {
    const more = this.#isGrantee(use, userName) ? '. Other tenants may fill three quarters' : '';
    return this.#accounts.refuse('store the message', use, use.total, more);
  }
}

/** The commit of a transaction cannot be refused, so its delay counts when it begins. */
function hasDelay({ name, stored }: Topic, properties: PropertyLookup): boolean {
  if (name !== HALF_TOPIC) return stored.isDelayTopic || stored.isTimerTopic;
  for (const property of DELAY_PROPERTIES) if (properties.has(property)) return true;
  return false;
}
