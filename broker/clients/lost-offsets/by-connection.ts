/** Values by connection and key. When it is full, the connection with the most values is cleared. */
interface Connection {
  readonly closed: boolean;
}

export class ByConnection<V> {
  readonly #tables = new Map<Connection, Map<string, V>>();
  readonly #sizeMax: number;
  #size = 0;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  find(connection: Connection, key: string): V | undefined {
    return this.#tables.get(connection)?.get(key);
  }

  set(connection: Connection, key: string, value: V): void {
    if (this.find(connection, key) === undefined) {
      if (this.#size >= this.#sizeMax) this.#makeRoom();
      this.#size++;
    }
    const table = this.#tables.get(connection) ?? new Map<string, V>();
    this.#tables.set(connection, table.set(key, value));
  }

  forgetClosed(): void {
    for (const connection of this.#tables.keys()) if (connection.closed) this.#forget(connection);
  }

  #makeRoom(): void {
    this.forgetClosed();
    if (this.#size < this.#sizeMax) return;
    const [largest] = [...this.#tables].reduce((one, other) =>
      other[1].size > one[1].size ? other : one,
    );
    this.#forget(largest);
  }

  #forget(connection: Connection): void {
    this.#size -= this.#tables.get(connection)?.size ?? 0;
    this.#tables.delete(connection);
  }
}
