/**
 * Controllers may give brokers more time if these stop answering and return again and again. This counts
 * how often the faults have done that to a broker.
 */
import type { Host } from '../host.ts';
import type { Cluster } from './cluster.ts';

/** Half of the controllers' usual timeout, because a heartbeat may have been due. */
const SILENCE_MS = 600;

export class Silences {
  count = 0;
  readonly #sinceMs = new Map<Host, number>();

  /** Call it often. */
  sample({ brokers, controllers, simulation: { network, nowMs } }: Cluster): void {
    for (const host of brokers) {
      const isCut = controllers.some(({ name }) => network.isCut(host.name, name));
      const sinceMs = this.#sinceMs.get(host) ?? nowMs;
      if (host.isPaused || isCut) this.#sinceMs.set(host, sinceMs);
      else if (this.#sinceMs.delete(host) && nowMs - sinceMs >= SILENCE_MS) this.count++;
    }
  }
}
