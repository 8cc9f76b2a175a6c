/** One bound for the memory that a server keeps for its clients. Finds the client that uses the most. */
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

  /** With 0 bytes, the owner is forgotten. */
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
   * An owner with one of the largest shares, if the total is above the bound. Among owners with about
   * equal shares it chooses `newcomer`, so that a full server keeps its present clients.
   */
  findOffender(newcomer: Owner): Owner | undefined {
    if (this.#totalBytes <= this.bytesMax) return undefined;
    const largest = this.#holders.largest(newcomer);
    return this.bytesOf(largest) > 2 * this.bytesOf(newcomer) ? largest : newcomer;
  }
}
