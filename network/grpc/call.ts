/** The gRPC interface that a service implements: methods and calls. Messages are plain bytes. */
import { type Address, type TimeAccount, type TlsPeer } from '../../runtime/mod.ts';

export const GRPC_STATUS = {
  OK: 0,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  RESOURCE_EXHAUSTED: 8,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
} as const;

export interface Method {
  /** If true, the client may send any number of messages. Otherwise it sends exactly one. */
  readonly isClientStream: boolean;
  /** If set, an overloaded server gives this response to a call that has waited too long. */
  readonly lateResponse?: Buffer | undefined;
  /** Called when the headers of a call have arrived. */
  onOpen?(call: Call): void;
  /**
   * Called with a whole, uncompressed message. If the message fits into a frame of 16 KiB, its bytes
   * are valid only until this function returns. A larger message is never overwritten.
   */
  onMessage(call: Call, buffer: Buffer, start: number, end: number): void;
  /** Called when the client has sent its last message. If absent, the call then ends with OK. */
  onLastMessage?(call: Call): void;
}

export interface Call {
  /** The address of the client, from its PROXY header if there is one. */
  readonly remote: Address;
  /** The same object for all calls of a connection. Time spent on input is charged to `account`. */
  readonly connection: {
    readonly closed: boolean;
    readonly remote: Address;
    readonly tls: TlsPeer | undefined;
    account?: TimeAccount | undefined;
  };
  /** The values of the server's `metadataNames`, in their order. */
  readonly metadata: readonly (string | undefined)[];
  /** The time that the client allowed when the call began; `Infinity` without a deadline. */
  readonly timeoutMs: number;
  /** False after `end` or a cancellation. `write` and `end` then do nothing. */
  readonly isOpen: boolean;
  /** The bytes that all calls on this connection have written and that are not sent yet. */
  readonly unsentBytes: number;
  /** Whether the server has the memory for a large response of this size now. */
  hasRoomFor(bytes: number): boolean;
  /**
   * Called once if the call ends without `end`: the client cancelled it, its deadline passed, its
   * connection closed, or its stream of messages ended and the method has no `onLastMessage`.
   */
  onCancel: (() => void) | undefined;
  /** Sends a copy of one message at the end of the turn, or when flow control allows it. */
  write(buffer: Buffer, start: number, end: number): void;
  /** Ends the call after its messages, by default with OK. */
  end(status?: number, message?: string): void;
}
