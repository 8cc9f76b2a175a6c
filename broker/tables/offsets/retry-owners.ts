/**
 * Decides who owns a retry topic with a name in RocketMQ's first format. `%RETRY%a_b_c` could belong to
 * group `a` for topic `b_c`, to `a_b` for `c`, or to the pulling group `a_b_c`.
 *
 * The owner is the group that has offsets in the topic. This needs no extra state, even with RocketMQ.
 * Other POP groups use the second format, `%RETRY%group+topic`, which cannot collide. A topic has
 * several owners only if they shared it before, or if a user has the rights of both.
 *
 * If authorization is on, new POP retries always use the second format. A group only finishes the
 * retries that it already has in a topic of the first format.
 */
import {
  isRetryTopic,
  namedGroupOf,
  popRetryTopicV1,
  realTopicOf,
  retryOwnersAmong,
} from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { SubscriptionGroups } from '../groups/subscription-groups.ts';
import type { ConsumerOffsets } from './consumer-offsets.ts';

interface OwnerParts {
  readonly config: BrokerConfig;
  readonly groups: Pick<SubscriptionGroups, 'peek'>;
  readonly offsets: Pick<ConsumerOffsets, 'isReading' | 'readersOf'>;
}

export class RetryOwners {
  readonly #parts: OwnerParts;

  constructor(parts: OwnerParts) {
    this.#parts = parts;
  }

  of(retries: string): string[] {
    return retryOwnersAmong(retries, this.#parts.offsets.readersOf(retries));
  }

  isOnlyOwner(retries: string, group: string): boolean {
    const owners = this.of(retries);
    return owners.length === 1 && owners[0] === group;
  }

  mayUse(retries: string, group: string): boolean {
    const { config, offsets } = this.#parts;
    if (offsets.isReading(retries, group)) return true;
    return !config.authorizationEnabled && !this.isPulled(retries) && this.of(retries).length === 0;
  }

  /** Whether a pulling group may have its retries in the topic `retries`. */
  isPulled(retries: string): boolean {
    const { groups, offsets } = this.#parts;
    const pulling = namedGroupOf(retries);
    return groups.peek(pulling) !== undefined || offsets.isReading(retries, pulling);
  }

  /** The topic for new retries. Uses the second name format if another group uses the first name. */
  targetOf(topic: string, group: string): string {
    const { config } = this.#parts;
    if (config.enableRetryTopicV2 || config.authorizationEnabled || isRetryTopic(topic)) {
      return realTopicOf(topic, group, 2);
    }
    const retries = popRetryTopicV1(group, topic);
    const isAlone =
      this.mayUse(retries, group) && this.of(retries).length <= 1 && !this.isPulled(retries);
    return isAlone ? retries : realTopicOf(topic, group, 2);
  }
}
