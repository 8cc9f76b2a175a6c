/** Limits for the connections that several clients in one process make, and for their buffers. */
import { type Clock, NetworkError } from '../../../runtime/mod.ts';
import type { Channel } from '../channel.ts';
import { MemoryBudget } from './memory-budget.ts';
import type { NoteRefusal } from './refusals.ts';

export interface SharedLimitsParts {
  readonly clock: Clock;
  readonly connectionsMax: number;
  readonly bufferBytesMax: number;
  readonly noteRefusal: NoteRefusal;
}

/** The share of connections that each kind of client is guaranteed, even at the limit. */
const OWN_RATIO = 1 / 4;

export class SharedLimits {
  readonly budget: MemoryBudget;
  readonly #parts: SharedLimitsParts;
  /** The open connections, oldest first, each with the kind of its client. */
  readonly #open = new Map<Channel, string>();
  /** Open connections and those being made, by kind of client. */
  readonly #counts = new Map<string, number>();
  #dialling = 0;

  constructor(parts: SharedLimitsParts) {
    this.#parts = parts;
    this.budget = new MemoryBudget(parts.clock, parts.bufferBytesMax);
  }

  /**
   * Connects within the limit. At the limit, an idle connection is closed to make room. If none is idle
   * and this `kind` of client has less than its share, a connection of another kind is closed.
   * Otherwise rejects with a `NetworkError`.
   */
  async dial<C extends Channel>(address: string, connect: () => Promise<C>, kind = ''): Promise<C> {
    const isFull = this.#open.size + this.#dialling >= this.#parts.connectionsMax;
    if (isFull) this.#makeRoom(address, kind);
    this.#dialling++;
    this.#count(kind, 1);
    try {
      const connection = await connect();
      this.#open.set(connection, kind);
      this.#count(kind, 1);
      connection.onClose(() => this.#forget(connection));
      return connection;
    } finally {
      this.#dialling--;
      this.#count(kind, -1);
    }
  }

  #makeRoom(address: string, kind: string): void {
    const { connectionsMax, noteRefusal } = this.#parts;
    noteRefusal('brokerConnections', { address, allowed: connectionsMax });
    const lacksShare = (this.#counts.get(kind) ?? 0) + 1 <= connectionsMax * OWN_RATIO;
    const [closed] =
      this.#open.entries().find(([{ hasCalls }]) => !hasCalls) ??
      this.#open.entries().find(([, other]) => lacksShare && other !== kind) ??
      [];
    if (closed === undefined) {
      const reason = `this process makes at most ${connectionsMax} connections; raise its limit of open files, or with TLS its memory`;
      throw new NetworkError('Other', `Cannot connect to ${address}: ${reason}`);
    }
    this.#forget(closed);
    closed.close();
  }

  #forget(connection: Channel): void {
    const kind = this.#open.get(connection);
    if (kind !== undefined) this.#count(kind, -1);
    this.#open.delete(connection);
  }

  #count(kind: string, change: number): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + change);
  }
}
