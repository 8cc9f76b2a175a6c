/** The way of every send of a producer: it waits for room, is encoded and compressed, and then leaves. */
import type { OutgoingMessage } from '../messages/message.ts';
import { isMessage } from '../messages/message-check.ts';
import type { Session } from '../session/session.ts';
import { Compressor } from './compressor.ts';
import type { SendSettings } from './send-options.ts';
import type { SendPayload } from './send-payload.ts';
import { SendRoom, type Ticket } from './send-room.ts';
import { Sender } from './sender.ts';

/** What differs between the kinds of send. `leave` must end the ticket, sooner or later. */
export interface SendKind<I, R> {
  readonly encode: (input: I) => SendPayload;
  readonly leave: (payload: SendPayload, ticket: Ticket<I, R>) => void;
}

export class SendLine {
  readonly room: SendRoom;
  readonly sender: Sender;
  readonly #compressor: Compressor;

  /** See `ProducerOptions` for `isIdempotent`. */
  constructor(session: Session, settings: SendSettings, isIdempotent: boolean | undefined) {
    const { runtime } = session;
    this.room = new SendRoom(runtime.clock, settings, () => this.sender.hasDetour());
    this.sender = new Sender(session, settings, { isIdempotent, time: this.room.time });
    this.#compressor = new Compressor(runtime, settings);
  }

  /** Returns the function with which `room.enter` starts such a send. */
  starterOf<I, R>({ encode, leave }: SendKind<I, R>): (ticket: Ticket<I, R>) => void {
    return (ticket) => {
      const payload = encode(ticket.input);
      this.room.weigh(ticket, payload.body.length + payload.properties.length);
      if (this.#compressor.isReady(payload)) leave(payload, ticket);
      else this.#leaveInTurn(payload, ticket, leave);
    };
  }

  /**
   * Copies a message that must wait, because a loop may change it for its next send. A wrong message
   * stays as it is, because its copy could pass the check.
   */
  keep(message: OutgoingMessage): OutgoingMessage {
    if (!this.room.isFull || !isMessage(message)) return message;
    const copy = { ...message };
    if (copy.body instanceof Uint8Array) copy.body = Buffer.from(copy.body);
    if (typeof copy.keys === 'object') copy.keys = Array.from(copy.keys);
    if (copy.properties !== undefined) copy.properties = { ...copy.properties };
    return copy;
  }

  /** Call it when no send is left. */
  stop(): void {
    this.sender.close();
    this.room.time.stop();
  }

  #leaveInTurn<I, R>(payload: SendPayload, ticket: Ticket<I, R>, leave: SendKind<I, R>['leave']) {
    this.#compressor
      .inTurn(payload, (ready) => leave(ready, ticket))
      .catch((error: unknown) => ticket.reject(error));
  }
}
