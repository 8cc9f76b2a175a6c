/**
 * Looks up host names for outgoing connections. Node runs only two lookups at a time and cannot cancel
 * one, so a name that gets no answer must not delay the others:
 *
 * - A name has one lookup at a time, which all callers share.
 * - Names whose last lookup got no answer are looked up one at a time, so Node's second lookup stays
 *   free for other names.
 * - While a lookup is slow, callers get the addresses from the name's last lookup.
 */
import type { LookupAddress } from 'node:dns';
import { BoundedMap } from '../limits/bounded-map.ts';

/** A lookup is slow after this time: longer than normal DNS, shorter than any connect timeout. */
const SLOW_MS = 250;
/** Beyond this limit, a new name replaces the least recently used name. */
const NAMES_MAX = 4096;

type Addresses = readonly LookupAddress[];

interface Name {
  last?: Addresses | undefined;
  running?: Promise<Addresses> | undefined;
  isSilent: boolean;
}

export class HostLookups {
  readonly #lookUp: (host: string) => Promise<Addresses>;
  readonly #names = new BoundedMap<string, Name>(NAMES_MAX);
  #silentTurns: Promise<unknown> = Promise.resolve();

  constructor(lookUp: (host: string) => Promise<Addresses>) {
    this.#lookUp = lookUp;
  }

  /** Rejects with the error of the system's lookup. */
  addressesOf(host: string): Promise<Addresses> {
    const name: Name = this.#names.get(host) ?? { isSilent: false };
    this.#names.renew(host, name);
    const running = (name.running ??= this.#begin(host, name));
    const { last } = name;
    if (last === undefined) return running;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => resolve(last), SLOW_MS);
      void running.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }

  #begin(host: string, name: Name): Promise<Addresses> {
    if (!name.isSilent) return this.#run(host, name);
    const turn = this.#silentTurns.then(() => this.#run(host, name));
    this.#silentTurns = turn.catch(() => undefined);
    return turn;
  }

  async #run(host: string, name: Name): Promise<Addresses> {
    try {
      name.last = await this.#lookUp(host);
      name.isSilent = false;
      return name.last;
    } catch (error) {
      name.isSilent = (error as NodeJS.ErrnoException).code === 'EAI_AGAIN';
      if (name.isSilent && name.last !== undefined) return name.last;
      name.last = undefined;
      throw error;
    } finally {
      name.running = undefined;
    }
  }
}
