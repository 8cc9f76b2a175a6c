/**
 * The broker group that an idempotent message stays with. Only this group can tell that it has the
 * message already, so a try elsewhere might store it twice.
 */
import type { MessageQueue } from '../messages/message.ts';
import { homeOf, type TopicRoute } from '../session/route.ts';
import { mayBeStored } from './tries.ts';

export class Holder {
  /** Whether the message is idempotent; others have no holder. */
  readonly isIdempotent: boolean;
  /** Undefined while the message may go to any group. */
  name: string | undefined;
  readonly #givenId: string | undefined;

  /** `givenId`: an id of the application, which may have sent the message before. */
  constructor(isIdempotent: boolean, givenId: string | undefined) {
    this.isIdempotent = isIdempotent;
    this.#givenId = givenId;
  }

  noteRoute(route: TopicRoute): void {
    if (!this.isIdempotent || this.#givenId === undefined) return;
    this.name ??= homeOf(route, this.#givenId);
  }

  noteFailure(error: unknown, queue: MessageQueue | undefined): void {
    if (this.isIdempotent && mayBeStored(error)) this.name = queue?.brokerName;
  }
}
