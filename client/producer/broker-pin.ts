/**
 * Pins an idempotent message to one broker group. Only that group can recognize a message that it
 * has stored already, so a retry on another group might store it twice.
 */
import type { MessageQueue } from '../messages/message.ts';
import { brokerForId, type TopicRoute } from '../session/route.ts';
import { mayBeStored } from './send-retries.ts';

export class BrokerPin {
  /** Whether the message is idempotent. Other messages are never pinned. */
  readonly isIdempotent: boolean;
  /** The broker group; undefined while the message may go to any group. */
  brokerName: string | undefined;
  readonly #givenId: string | undefined;

  /** `givenId`: the id that the application chose. It may have sent the message before. */
  constructor(isIdempotent: boolean, givenId: string | undefined) {
    this.isIdempotent = isIdempotent;
    this.#givenId = givenId;
  }

  noteRoute(route: TopicRoute): void {
    if (!this.isIdempotent || this.#givenId === undefined) return;
    this.brokerName ??= brokerForId(route, this.#givenId);
  }

  noteFailure(error: unknown, queue: MessageQueue | undefined): void {
    if (this.isIdempotent && mayBeStored(error)) this.brokerName = queue?.brokerName;
  }
}
