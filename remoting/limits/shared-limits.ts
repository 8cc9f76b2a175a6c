/** Limits for the connections that several clients in one process make, and for their buffers. */
import { type Clock, findFirst, NetworkError } from '../../runtime/mod.ts';
import type { Channel } from '../channel.ts';
import { MemoryBudget } from './memory-budget.ts';
import type { NoteRefusal } from './refusals.ts';

export interface SharedLimitsParts {
  readonly clock: Clock;
  readonly connectionsMax: number;
  readonly bufferBytesMax: number;
  readonly noteRefusal: NoteRefusal;
}

export class SharedLimits {
  readonly budget: MemoryBudget;
  readonly #parts: SharedLimitsParts;
  /** The oldest first. */
  readonly #open = new Set<Channel>();
  #dialling = 0;

  constructor(parts: SharedLimitsParts) {
    this.#parts = parts;
    this.budget = new MemoryBudget(parts.clock, parts.bufferBytesMax);
  }

  /** At the limit, a connection without calls makes room. Rejects with a `NetworkError` if none can. */
  async dial<C extends Channel>(address: string, connect: () => Promise<C>): Promise<C> {
    if (this.#open.size + this.#dialling >= this.#parts.connectionsMax) this.#makeRoom(address);
    this.#dialling++;
    try {
      const connection = await connect();
      this.#open.add(connection);
      connection.onClose(() => this.#open.delete(connection));
      return connection;
    } finally {
      this.#dialling--;
    }
  }

  #makeRoom(address: string): void {
    const { connectionsMax, noteRefusal } = this.#parts;
    noteRefusal('brokerConnections', { address, allowed: connectionsMax });
    const idle = findFirst(this.#open.values(), ({ hasCalls }) => !hasCalls);
    if (idle === undefined) {
      const reason = `this process makes at most ${connectionsMax} connections; raise its limit of open files, or with TLS its memory`;
      throw new NetworkError('Other', `Cannot connect to ${address}: ${reason}`);
    }
    this.#open.delete(idle);
    idle.close();
  }
}
