/**
 * The interfaces of a replication protocol, for the master and for the slave. `plain-protocol.ts`
 * implements them for a fixed master, and `epoch-protocol.ts` for an elected one.
 */

/** How a master talks to one replica. */
export interface ReplicaProtocol {
  /** The replica's id in its group, if it has sent one. */
  readonly replicaId: number | undefined;
  /**
   * Reads bytes from the replica, and calls `answer` with any immediate reply. Returns the end of
   * its log, if it has reported one. Throws a `StoreError` for invalid bytes.
   */
  read(bytes: Buffer, answer: (bytes: Buffer) => void): number | undefined;
  header(logOffset: number, bytes: number): Buffer;
  /** No frame that begins at `logOffset` goes beyond this. */
  frameEnd(logOffset: number): number;
}

/** Gets the log bytes of a frame; `bytes[start, end)` is valid only during the call. */
export type OnTransfer = (logOffset: number, bytes: Buffer, start: number, end: number) => void;

/** How a replica talks to its master, on one connection. */
export interface MasterProtocol {
  /** The first bytes on a connection; undefined if the protocol has no handshake. */
  readonly handshake: Buffer | undefined;
  /** Whether the handshake is complete, so that reports may be sent. */
  readonly isReady: boolean;
  /** Throws a `StoreError` for invalid bytes, and if the logs do not match. */
  read(bytes: Buffer, onTransfer: OnTransfer): void;
  report(logEnd: number): Buffer;
}
