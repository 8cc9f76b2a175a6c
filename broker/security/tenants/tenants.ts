/**
 * The tenants of the cluster and the grants between them. They are stored and shared with the users
 * (ADR 59). Each tenant and each grant has a version, and the higher version wins.
 */
import { indexOwners } from '../../../network/access/mod.ts';
import {
  type Grant,
  type TenantEntry,
  type TenantInfo,
  tenantEntry,
} from '../../../protocol/bodies/mod.ts';
import { UsersTable } from '../../tables/files/users-table.ts';

/**
 * Maximum number of remembered deletions. Users have one such limit; tenants and grants share another.
 * If a deletion is forgotten, a broker group that missed it brings the entry back.
 */
const DELETIONS_MAX = 10_000;
export const GRANTS_MAX = { ofOwner: 500, inAll: 10_000 };
/**
 * Maximum number of revoked grants kept for each pair of owner and receiver. An owner can revoke this
 * many grants at once. Proxies get the list of revoked grants with each user.
 */
const REVOKED_MAX = GRANTS_MAX.ofOwner;

interface Index {
  readonly byName: ReadonlyMap<string, TenantInfo>;
  readonly findOwner: (name: string) => TenantInfo | undefined;
}

export class Tenants {
  readonly table: UsersTable<TenantEntry>;
  /** Grows with each change, so that other parts can cache what they have derived. */
  changes = 0;
  #built: Index | undefined;

  constructor(onChange: (key: string) => void) {
    this.table = new UsersTable(textOf, (key) => {
      this.changes++;
      this.#built = undefined;
      onChange(key);
    });
  }

  /** All tenants by name. Each change replaces all of these objects. */
  get all(): ReadonlyMap<string, TenantInfo> {
    return this.#index.byName;
  }

  /** The tenant of a topic or group, also of its retries, dead letters and light queues. */
  findOwner(name: string): TenantInfo | undefined {
    return this.#index.findOwner(name);
  }

  /** An empty value deletes the entry. If `nowMs` is undefined, other groups do not copy the change. */
  put(key: string, value: Omit<TenantEntry, 'version'>, nowMs: number | undefined): void {
    const before = this.table.entries.get(key)?.version ?? 0;
    const version = nowMs === undefined ? 0 : Math.max(Math.floor(nowMs), before + 1);
    this.table.set(key, { ...value, version });
    this.#dropOldDeletions();
  }

  /** Adopts those entries of another broker group that are newer than ours. */
  merge(entries: ReadonlyMap<string, TenantEntry>): void {
    for (const [key, theirs] of entries) {
      const ours = this.table.entries.get(key) ?? { version: 0 };
      const lead = theirs.version - ours.version;
      const wins = lead === 0 ? textOf(theirs) > textOf(ours) : lead > 0;
      if (wins && theirs.version > 0) this.table.set(key, theirs);
    }
    this.#dropOldDeletions();
  }

  /**
   * Returns the keys of the deletions that exceed the limit. It picks the oldest deletions of the
   * tenant that has the most, so no tenant can push out another tenant's deletions.
   */
  findSurplus(versions: ReadonlyMap<string, number>): string[] {
    if (versions.size <= DELETIONS_MAX) return [];
    const counts = new Map<TenantInfo | undefined, number>();
    const ranked = [...versions]
      .sort((one, other) => other[1] - one[1] || (one[0] > other[0] ? -1 : 1))
      .map(([key]) => {
        const owner = this.findOwner(key.slice(key.indexOf(' ') + 1));
        const rank = (counts.get(owner) ?? 0) + 1;
        counts.set(owner, rank);
        return { key, rank };
      });
    ranked.sort((one, other) => one.rank - other.rank);
    return ranked.slice(DELETIONS_MAX).map(({ key }) => key);
  }

  get #index(): Index {
    return (this.#built ??= indexOf(this.table.entries));
  }

  #dropOldDeletions(): void {
    if (this.table.entries.size <= DELETIONS_MAX) return;
    const deleted = [...this.table.entries].filter(([, one]) => !one.grant && !one.settings);
    const versions = new Map(deleted.map(([key, { version }]) => [key, version]));
    for (const key of this.findSurplus(versions)) this.table.set(key, undefined);
  }
}

export function grantKeyOf({ tenant, topic }: Omit<Grant, 'actions'>): string {
  return `${tenant} ${topic}`;
}

function indexOf(entries: ReadonlyMap<string, TenantEntry>): Index {
  const sorted = [...entries].sort(([one], [other]) => (one < other ? -1 : 1));
  const tenants = sorted.flatMap(([name, { settings }]) =>
    settings
      ? {
          ...settings,
          name,
          given: [] as Grant[],
          received: [] as Grant[],
          revoked: [] as string[],
        }
      : [],
  );
  const byName = new Map(tenants.map((one) => [one.name, one]));
  const index = { byName, findOwner: indexOwners(tenants) };
  for (const { tenant, topic } of newestRevoked(index, sorted)) {
    byName.get(tenant)?.revoked.push(topic);
  }
  for (const [, { grant }] of sorted) {
    if (grant === undefined) continue;
    byName.get(grant.tenant)?.received.push(grant);
    byName.get(index.findOwner(grant.topic)?.name ?? '')?.given.push(grant);
  }
  return index;
}

function newestRevoked(index: Index, entries: readonly (readonly [string, TenantEntry])[]) {
  const all = entries.flatMap(([key, { grant, version }]) => {
    const [tenant = '', topic] = key.split(' ');
    return topic && !grant ? { tenant, topic, version } : [];
  });
  all.sort((one, other) => other.version - one.version);
  const pairs = Map.groupBy(all, (one) => `${one.tenant} ${index.findOwner(one.topic)?.name}`);
  return [...pairs.values()].flatMap((ofPair) => ofPair.slice(0, REVOKED_MAX));
}

function textOf(entry: TenantEntry): string {
  return tenantEntry.encode(entry).toString();
}
