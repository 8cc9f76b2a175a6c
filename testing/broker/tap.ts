/**
 * Stands between the broker and one client's connection. It shows each command to a listener, which may
 * change a request, cut the connection in place of an answer, or ask the client itself.
 */
import { FrameCutter } from '../../network/remoting/mod.ts';
import { type Command, decodeCommand, encodeCommand, MalformedFrame } from '../../protocol/mod.ts';
import type { Address, Connection, ConnectionEvents } from '../../runtime/mod.ts';

/** The body of a command is valid only during the call. */
export interface TapListener {
  /** Returns the command for the broker, if there is one. */
  onInput(command: Command): Command | undefined;
  /** Returns false to cut the connection. */
  onOutput(command: Command): boolean;
  onClose(): void;
}

/** `send` writes a command to the client. It returns false if that is not possible now. */
export type Listen = (send: (command: Command) => boolean) => TapListener;

export function tap(
  connection: Connection,
  listen: Listen,
  accept: (connection: Connection) => ConnectionEvents,
): ConnectionEvents {
  const tapped = new TappedConnection(connection, listen);
  tapped.handTo(accept(tapped));
  return tapped;
}

class TappedConnection implements Connection, ConnectionEvents {
  readonly local: Address;
  readonly remote: Address;
  readonly #inner: Connection;
  readonly #listener: TapListener;
  readonly #input = new FrameCutter();
  readonly #output = new FrameCutter();
  #events: ConnectionEvents | undefined;

  constructor(inner: Connection, listen: Listen) {
    this.local = inner.local;
    this.remote = inner.remote;
    this.#inner = inner;
    this.#listener = listen((command) => {
      const isBetweenFrames = this.#output.waitingBytes === 0;
      if (isBetweenFrames) inner.write(encodeCommand(command));
      return isBetweenFrames;
    });
  }

  get unsentBytes(): number {
    return this.#inner.unsentBytes;
  }

  onData(bytes: Buffer): void {
    const frames: Buffer[] = [];
    try {
      this.#input.push(bytes, (buffer, start, end) => {
        const frame = Buffer.from(buffer.subarray(start, end));
        const command = decodeCommand(frame);
        const changed = this.#listener.onInput(command);
        if (changed) frames.push(changed === command ? frame : encodeCommand(changed));
        return true;
      });
    } catch (error) {
      if (!(error instanceof MalformedFrame)) throw error;
      this.destroy();
      return;
    }
    if (frames.length > 0) this.#events?.onData(Buffer.concat(frames));
  }

  onDrain(): void {
    this.#events?.onDrain();
  }

  onClose(error?: Error): void {
    this.#listener.onClose();
    this.#events?.onClose(error);
  }

  handTo(events: ConnectionEvents): void {
    this.#events = events;
  }

  write(bytes: Buffer): boolean {
    return this.writeAll([bytes]);
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    for (const bytes of buffers) {
      this.#output.push(bytes, (buffer, start, end) => {
        const isPassed = this.#listener.onOutput(decodeCommand(buffer.subarray(start, end)));
        if (!isPassed) this.destroy();
        return isPassed;
      });
    }
    return this.#inner.writeAll(buffers);
  }

  pause(): void {
    this.#inner.pause();
  }

  resume(): void {
    this.#inner.resume();
  }

  close(): void {
    this.#inner.close();
  }

  destroy(): void {
    this.#inner.destroy();
  }
}
