/**
 * A client's connection to one server. While too much output is unsent, new commands wait in a queue.
 * They keep their order and are not copied.
 */
import {
  type Command,
  type Credentials,
  decodeCommand,
  isOneway,
  isResponse,
  signed,
} from '../../protocol/mod.ts';
import type { Connection } from '../../runtime/mod.ts';
import { BudgetedChannel, type BudgetedParts } from './limits/budgeted-channel.ts';
import type { Turn } from './turn.ts';

/** The connection is closed if this many commands are queued because the server does not read. */
const QUEUED_MAX = 100_000;

export interface ClientConnectionOwner {
  /** If set, this function receives all frames. A frame's bytes are valid only during the call. */
  readonly onFrame?: ((buffer: Buffer, start: number, end: number) => void) | undefined;
  onRequest(command: Command, connection: ClientConnection): void;
  onMalformed(connection: ClientConnection, reason: string): void;
  onEnd(connection: ClientConnection): void;
}

interface Queued {
  readonly command: Command;
  readonly left: PromiseWithResolvers<void>;
}

export class ClientConnection extends BudgetedChannel {
  readonly credentials: Credentials | undefined;
  /** For `SilenceWatch`: its ticks since the last input. */
  silentTicks = 0;
  readonly #owner: ClientConnectionOwner;
  readonly #queue: Queued[] = [];

  constructor(
    connection: Connection,
    turn: Turn,
    owner: ClientConnectionOwner,
    parts: BudgetedParts & { readonly credentials?: Credentials | undefined },
  ) {
    super(connection, turn, parts);
    this.credentials = parts.credentials;
    this.#owner = owner;
  }

  /** Resolves when all currently queued commands have left the queue. Undefined if none is queued. */
  get queueEnd(): Promise<void> | undefined {
    return this.#queue.at(-1)?.left.promise;
  }

  /** Whether a call is open, and its answer would be read now. */
  get awaitsInput(): boolean {
    return this.hasCalls && !this.waitsForMemory && !this.isPutOff;
  }

  override send(command: Command): void {
    if (this.closed) return;
    if (this.#queue.length === 0 && this.waitingBytes <= this.outputBytesMax) this.put(command);
    else if (this.#queue.length === QUEUED_MAX) this.destroy();
    else this.#queue.push({ command, left: Promise.withResolvers() });
  }

  override close(): void {
    this.#dequeue(Number.POSITIVE_INFINITY);
    super.close();
  }

  override evict(): void {
    this.destroy();
  }

  protected override put(command: Command): void {
    const { credentials } = this;
    super.put(
      credentials === undefined || isResponse(command) ? command : signed(command, credentials),
    );
  }

  protected override emptied(): void {
    super.emptied();
    if (this.#queue.length > 0) this.#dequeue(this.outputBytesMax);
  }

  protected override onRead(bytes: number): void {
    this.silentTicks = 0;
    super.onRead(bytes);
  }

  protected override onFrame(buffer: Buffer, start: number, end: number): void {
    this.noteFrame();
    if (this.#owner.onFrame !== undefined) {
      this.#owner.onFrame(buffer, start, end);
      return;
    }
    // Take the frame out of the input buffer, which is reused before the waiting caller runs.
    const command = decodeCommand(this.cutter.detach(buffer, start, end));
    if (isResponse(command)) this.settle(command);
    else this.#owner.onRequest(command, this);
  }

  protected override onMalformed(reason: string): void {
    this.#owner.onMalformed(this, reason);
  }

  protected override onEnd(): void {
    this.budget?.remove(this);
    this.#dequeue(Number.POSITIVE_INFINITY);
    this.#owner.onEnd(this);
  }

  #dequeue(bytesMax: number): void {
    let count = 0;
    for (const { command, left } of this.#queue) {
      if (this.waitingBytes > bytesMax) break;
      const isWanted =
        isOneway(command) || isResponse(command) || this.awaitsAnswer(command.opaque);
      if (isWanted && !this.closed) this.put(command);
      left.resolve();
      count++;
    }
    this.#queue.splice(0, count);
  }
}
