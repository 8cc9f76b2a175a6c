/** Enforces the connection limits of tenants and users. Each server counts only its own connections. */
import type { StoredUser, TenantInfo } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import type { Clock, Facts } from '../../runtime/mod.ts';

export interface CountedConnection {
  readonly closed: boolean;
}

/**
 * Minimum time between two searches for closed connections. It keeps a flood of refusals cheap. The
 * first search after a quota becomes full does not wait. Some clients open a new connection for each
 * request, so many of the counted connections may already be closed.
 */
const SWEEP_MS = 100;
/** Users and tenants without an open connection are forgotten at this interval. */
const SWEEP_OF_ALL_MS = 60_000;
/** Extra connections above a tenant's limit, so that its administrators can still get in. */
const RESERVED_CONNECTIONS = 4;

interface Counted {
  readonly connections: Set<CountedConnection>;
  sweptMs: number;
}

type User = (StoredUser & { readonly bounds?: TenantInfo | undefined }) | undefined;

export class ConnectionQuota {
  readonly #noteRefusal: (limit: string, facts: Facts) => void;
  readonly #ofUsers: Connections;
  readonly #ofTenants: Connections;
  readonly #reserved: Connections;

  constructor(clock: Clock, noteRefusal: (limit: string, facts: Facts) => void) {
    this.#noteRefusal = noteRefusal;
    this.#ofUsers = new Connections(clock);
    this.#ofTenants = new Connections(clock);
    this.#reserved = new Connections(clock);
  }

  countOfTenant(name: string): number {
    return this.#ofTenants.of(name).size + this.#reserved.of(name).size;
  }

  /**
   * Returns true and counts the connection if the quotas of the user and its tenant allow it. Lowering
   * a quota evicts no counted connection.
   */
  admits(name: string, user: User, connection: CountedConnection): boolean {
    return this.#findFull(name, user, connection) === undefined;
  }

  /** Like `admits`, but returns undefined on success, and a `Failure` if a quota is full. */
  check(name: string, user: User, connection: CountedConnection): Failure | undefined {
    const full = this.#findFull(name, user, connection);
    if (full === undefined) return undefined;
    if (full === 'user') {
      this.#noteRefusal('quota.connections', { user: name });
      return refusal(`user ${name} has used its quota of ${user?.quota?.connections} connections`);
    }
    const used = this.countOfTenant(full.name);
    const allowed = full.limits.get('connections');
    this.#noteRefusal('tenant.connections', { tenant: full.name, used, allowed });
    return refusal(
      `tenant ${full.name} uses ${used} connections, and its limit connections is ${allowed}`,
    );
  }

  /** Counts the connection for both the user and its tenant, or for neither. */
  #findFull(name: string, user: User, connection: CountedConnection) {
    const userMax = user?.quota?.connections;
    const isNew = userMax !== undefined && !this.#ofUsers.has(name, connection);
    if (isNew && this.#ofUsers.of(name).size >= userMax) return 'user';
    const tenant = user?.bounds;
    if (tenant !== undefined && !this.#joins(tenant, user, connection)) return tenant;
    if (isNew) this.#ofUsers.admits(name, connection, userMax);
    return undefined;
  }

  #joins({ limits, name }: TenantInfo, user: User, connection: CountedConnection): boolean {
    const isAdmin = user?.isTenantAdmin === true;
    if (isAdmin && this.#reserved.has(name, connection)) return true;
    if (this.#ofTenants.admits(name, connection, limits.get('connections'))) return true;
    return isAdmin && this.#reserved.admits(name, connection, RESERVED_CONNECTIONS);
  }
}

function refusal(reason: string): Failure {
  return new Failure('FlowControl', `Cannot serve this connection: ${reason} on this server`);
}

class Connections {
  readonly #clock: Clock;
  readonly #byName = new Map<string, Counted>();
  #sweptMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(name: string, connection: CountedConnection): boolean {
    return this.#byName.get(name)?.connections.has(connection) === true;
  }

  admits(name: string, connection: CountedConnection, max = Infinity): boolean {
    if (this.has(name, connection)) return true;
    const open = this.of(name);
    if (open.size >= max) return false;
    open.add(connection);
    if (open.size >= max) (this.#byName.get(name) as Counted).sweptMs = -Infinity;
    return true;
  }

  of(name: string): Set<CountedConnection> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sweptMs >= SWEEP_OF_ALL_MS) this.#sweepAll(nowMs);
    const counted = this.#byName.get(name) ?? { connections: new Set(), sweptMs: -Infinity };
    this.#byName.set(name, counted);
    if (nowMs - counted.sweptMs >= SWEEP_MS) sweep(counted, nowMs);
    return counted.connections;
  }

  #sweepAll(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const [name, counted] of this.#byName) {
      sweep(counted, nowMs);
      if (counted.connections.size === 0) this.#byName.delete(name);
    }
  }
}

function sweep(counted: Counted, nowMs: number): void {
  counted.sweptMs = nowMs;
  for (const one of counted.connections) if (one.closed) counted.connections.delete(one);
}
