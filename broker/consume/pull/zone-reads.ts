/**
 * Lets consumers that name their zone read from the slave in that zone (`brokerZones`).
 *
 * A slave serves a queue to a group only for a limited time, called a lease. Then the slave sends the
 * reader back to the master for one pull. This way, only the master resets and corrects offsets, and
 * decides whether a slave keeps up. The master redirects a reader at most once per lease. If the slave
 * cannot serve the reader, the reader stays at the master until the lease ends.
 */
import { MASTER_ID } from '../../../protocol/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Replication } from '../../replication/replication.ts';
import type { BrokerRole } from '../../storing/role.ts';

const LEASE_MS = 5000;
/** A lease is forgotten this long after its end, because its group may be gone. */
const KEPT_MS = 600_000;
/** How long a stopping slave waits, so that busy readers pull once more and are redirected. */
const STOP_MS = 200;

/** `near`: this slave is in the reader's zone. `stray`: the slave must redirect the reader. */
export type Visit = 'ordinary' | 'near' | 'stray';

interface ZoneParts {
  readonly config: BrokerConfig;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly replication: Pick<Replication, 'canBeFenced' | 'caughtUpIds' | 'ownId'>;
}

export class ZoneReads {
  readonly #parts: ZoneParts;
  /** The ends of leases, by queue and group, the oldest first. */
  readonly #leases = new WeakMap<object, Map<string, number>>();
  #newestEndMs = -Infinity;
  #isStopping = false;
  #parsed = { text: '', zones: new Map<number, string>() };

  constructor(parts: ZoneParts) {
    this.#parts = parts;
  }

  /** Classifies a pull. A `stray` pull is not refused: a Java client would retry the same slave. */
  visitFrom(zone: string): Visit {
    const { config, replication, role } = this.#parts;
    if (role.isMaster) return 'ordinary';
    if (this.#zoneOf(replication.ownId) === zone) return 'near';
    return areSlavesReadable(config) ? 'ordinary' : 'stray';
  }

  /** On a slave: returns the end of the lease, which begins with the group's first pull. */
  takeLease(queue: object, group: string, nowMs: number): number {
    const leases = this.#leasesOf(queue);
    return leases.get(group) ?? (this.#newestEndMs = beginLease(leases, group, nowMs));
  }

  /** On a slave: returns the id of the broker that the reader should use for its next pull. */
  keepOrReturn(queue: object, group: string, nowMs: number, hasAdvanced: boolean): number {
    const leases = this.#leasesOf(queue);
    const isLeased = !this.#isStopping && nowMs < (leases.get(group) ?? 0);
    if (hasAdvanced && isLeased) return this.#parts.replication.ownId;
    leases.delete(group);
    return MASTER_ID;
  }

  /** On a master: returns the id of a slave in the reader's zone, if the next pull should use it. */
  findSlave(queue: object, group: string, nowMs: number, zone: string): number | undefined {
    const { replication } = this.#parts;
    if (this.#zoneOf(replication.ownId) === zone) return undefined;
    for (const id of replication.caughtUpIds) {
      // The slave must be connected and support zones. Only a connected Gantry slave can be fenced.
      if (this.#zoneOf(id) !== zone || !replication.canBeFenced(id)) continue;
      const leases = this.#leasesOf(queue);
      if (nowMs < (leases.get(group) ?? 0)) return undefined;
      beginLease(leases, group, nowMs);
      return id;
    }
    return undefined;
  }

  /** Sends readers back to the master, or Java clients would call this slave until routes change. */
  stop(clock: Clock): Promise<void> | undefined {
    this.#isStopping = true;
    return clock.monotonicMs() < this.#newestEndMs + LEASE_MS ? sleep(clock, STOP_MS) : undefined;
  }

  #leasesOf(queue: object): Map<string, number> {
    let leases = this.#leases.get(queue);
    if (leases === undefined) this.#leases.set(queue, (leases = new Map()));
    return leases;
  }

  #zoneOf(id: number): string | undefined {
    const text = this.#parts.config.brokerZones;
    if (text !== this.#parsed.text) {
      const pairs = text.toLowerCase().matchAll(/(\d+):([^;]+)/g);
      const zones = new Map(Array.from(pairs, ([, key, zone = '']) => [Number(key), zone]));
      this.#parsed = { text, zones };
    }
    return this.#parsed.zones.get(id);
  }
}

export function areSlavesReadable(config: BrokerConfig): boolean {
  return config.slaveReadEnable || config.enableSlaveActingMaster;
}

/** Returns the end of the lease. */
function beginLease(leases: Map<string, number>, group: string, nowMs: number): number {
  for (const [name, endMs] of leases) {
    if (nowMs < endMs + KEPT_MS) break;
    leases.delete(name);
  }
  leases.delete(group);
  leases.set(group, nowMs + LEASE_MS);
  return nowMs + LEASE_MS;
}
