/** One limit for the memory that a server holds for its clients. Finds the client that uses most. */
import { Holders } from './holders.ts';

export class Shares<Owner> {
  readonly bytesMax: number;
  readonly #bytes = new Map<Owner, number>();
  readonly #holders = new Holders<Owner>((owner) => this.bytesOf(owner));
  #totalBytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  bytesOf(owner: Owner): number {
    return this.#bytes.get(owner) ?? 0;
  }

  set(owner: Owner, bytes: number): void {
    this.#totalBytes += bytes - this.bytesOf(owner);
    if (bytes === 0) {
      this.#bytes.delete(owner);
      this.#holders.delete(owner);
    } else {
      this.#bytes.set(owner, bytes);
      this.#holders.note(owner);
    }
  }

  add(owner: Owner, bytes: number): void {
    this.set(owner, this.bytesOf(owner) + bytes);
  }

  /**
   * If the total is above the limit, returns an owner with one of the largest shares. Among owners with
   * about equal shares it chooses `newcomer`, so that a full server keeps its existing clients.
   */
  findOffender(newcomer: Owner): Owner | undefined {
    if (this.#totalBytes <= this.bytesMax) return undefined;
    const largest = this.#holders.largest(newcomer);
    return this.bytesOf(largest) > 2 * this.bytesOf(newcomer) ? largest : newcomer;
  }
}
