/**
 * Lets consumers that name their zone read from the slave there (`brokerZones`).
 *
 * A slave serves a queue to a group only for a lease, and then sends the reader back to the master for
 * one pull. So the master alone resets and corrects offsets, and decides whether a slave keeps up. It
 * sends a reader away at most once in a lease, so one that a slave cannot serve stays for the rest.
 */
import type { BrokerConfig } from '../config.ts';
import type { BrokerRole } from '../role.ts';

const LEASE_MS = 5000;
const MASTER_ID = 0;

/** `near`: this is the slave in the reader's zone. `stray`: a slave that only sends it to the master. */
export type Visit = 'ordinary' | 'near' | 'stray';

interface ReplicationPort {
  readonly config: BrokerConfig;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly ownId: number;
  /** A slave has no members. */
  readonly core: { readonly caughtUp: { readonly members: readonly number[] } };
}

export class ZoneReads {
  readonly #replication: ReplicationPort;
  /** The ends of leases, by queue and by the settings of a group. They vanish with either. */
  readonly #leases = new WeakMap<object, WeakMap<object, number>>();
  #parsed = { text: '', zones: new Map<number, string>() };

  constructor(replication: ReplicationPort) {
    this.#replication = replication;
  }

  /** A refusal would not do for a stray: a Java client asks the same slave until it gets a result. */
  visitFrom(zone: string): Visit {
    const { config, ownId, role } = this.#replication;
    if (role.isMaster) return 'ordinary';
    if (this.#zoneOf(ownId) === zone) return 'near';
    return areSlavesReadable(config) ? 'ordinary' : 'stray';
  }

  /** On a slave: when the lease ends. It begins with the first pull. */
  takeLease(queue: object, group: object, nowMs: number): number {
    const leases = this.#leasesOf(queue);
    const endMs = leases.get(group) ?? nowMs + LEASE_MS;
    leases.set(group, endMs);
    return endMs;
  }

  /** On a slave: the broker for the next pull. */
  keepOrReturn(queue: object, group: object, nowMs: number, hasAdvanced: boolean): number {
    const leases = this.#leasesOf(queue);
    if (hasAdvanced && nowMs < (leases.get(group) ?? 0)) return this.#replication.ownId;
    leases.delete(group);
    return MASTER_ID;
  }

  /** On a master: the slave for the next pull, if there is a nearer one. */
  findSlave(queue: object, group: object, nowMs: number, zone: string): number | undefined {
    const { core, ownId } = this.#replication;
    if (this.#zoneOf(ownId) === zone) return undefined;
    for (const id of core.caughtUp.members) {
      if (this.#zoneOf(id) !== zone) continue;
      const leases = this.#leasesOf(queue);
      if (nowMs < (leases.get(group) ?? 0)) return undefined;
      leases.set(group, nowMs + LEASE_MS);
      return id;
    }
    return undefined;
  }

  #leasesOf(queue: object): WeakMap<object, number> {
    let leases = this.#leases.get(queue);
    if (leases === undefined) this.#leases.set(queue, (leases = new WeakMap()));
    return leases;
  }

  #zoneOf(id: number): string | undefined {
    const text = this.#replication.config.brokerZones;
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
