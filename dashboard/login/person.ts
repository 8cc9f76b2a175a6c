/**
 * A person who uses the dashboard, and their rights. A grant gives a role either for all topics and
 * groups, or only for those that match a pattern or belong to a tenant. Only a grant for all names also
 * covers the servers and all users.
 */
import { ownsName } from '../../network/access/mod.ts';
import {
  deadLetterTopic,
  isDeadLetterTopic,
  isRetryTopic,
  isSystemTopic,
  namedGroupOf,
} from '../../protocol/mod.ts';
import { allowsUse, type GrantedTopic, ROLES, type Role, type TopicUse } from '../api/roles.ts';

export interface Grant {
  readonly role: Role;
  /** Names, or prefixes followed by `*`. If `names` and `tenant` are absent, all names are covered. */
  readonly names?: readonly string[] | undefined;
  readonly tenant?: string | undefined;
  /** The tenant's prefixes at the time of the request. If there are none, no name is covered. */
  readonly prefixes?: readonly string[] | undefined;
  /** The topics that were granted to the tenant, at the time of a request. */
  readonly received?: readonly GrantedTopic[] | undefined;
}

/** Returns the groups that own a retry topic, as far as they are known. */
type FindOwners = (retryTopic: string) => readonly string[];

export class Person {
  readonly name: string;
  readonly grants: readonly Grant[];
  readonly #findOwners: FindOwners;

  constructor(name: string, grants: readonly Grant[], findOwners: FindOwners = () => []) {
    this.#findOwners = findOwners;
    this.name = name;
    this.grants = grants;
  }

  /** Whether all the person's roles are limited to tenants. The cluster's details are then hidden. */
  get isConfined(): boolean {
    return this.grants.every(({ tenant }) => tenant !== undefined);
  }

  get shownGrants() {
    return this.grants.map((grant) => {
      const { received = [], role, tenant } = grant;
      return { role, names: findPatterns(grant) ?? null, ...(tenant && { tenant, received }) };
    });
  }

  tenantsOf(role: Role): string[] {
    return [...new Set(this.grants.flatMap((one) => (covers(one, role) && one.tenant) || []))];
  }

  /** Whether the person manages the tenant's users and grants. Pass undefined for users in no tenant. */
  administers(tenant: string | undefined): boolean {
    return this.hasEverywhere('admin') || this.tenantsOf('admin').some((one) => one === tenant);
  }

  has(role: Role): boolean {
    return this.grants.some((grant) => covers(grant, role));
  }

  hasEverywhere(role: Role): boolean {
    return this.grants.some((grant) => covers(grant, role) && findPatterns(grant) === undefined);
  }

  /**
   * Whether the person has the role for a topic, or for a group and its retry and dead-letter topics.
   */
  may(role: Role, name: string): boolean {
    if (this.hasEverywhere(role)) return true;
    return this.#ownersOf(name).every((owner) =>
      this.grants.some((grant) => covers(grant, role) && includes(grant, owner)),
    );
  }

  /** Like `may`, but also true if the topic is granted to the person's tenant for this use. */
  mayUse(role: Role, topic: string, use: TopicUse | undefined): boolean {
    if (this.may(role, topic)) return true;
    const fits = (one: GrantedTopic) =>
      one.topic === topic && use !== undefined && allowsUse(one, use);
    return this.grants.some((grant) => covers(grant, role) && grant.received?.some(fits));
  }

  grantedTopicsOf(role: Role, use: TopicUse): string[] {
    const all = this.grants.flatMap((grant) => (covers(grant, role) && grant.received) || []);
    return [...new Set(all.filter((one) => allowsUse(one, use)).map(({ topic }) => topic))];
  }

  /** The name patterns for which the person has the role. Grants for all names are not included. */
  patternsOf(role: Role): string[] {
    return this.grants.flatMap((grant) => (covers(grant, role) ? (findPatterns(grant) ?? []) : []));
  }

  #ownersOf(name: string): readonly string[] {
    if (isDeadLetterTopic(name)) return [name.slice(deadLetterTopic('').length)];
    if (!isRetryTopic(name)) return [name];
    const known = this.#findOwners(name);
    return known.length > 0 ? known : [namedGroupOf(name)];
  }
}

function covers(grant: Grant, role: Role): boolean {
  return ROLES.indexOf(grant.role) >= ROLES.indexOf(role);
}

/** The name patterns of a grant. Undefined means all names. */
function findPatterns({ names, prefixes = [], tenant }: Grant): readonly string[] | undefined {
  return tenant === undefined ? names : prefixes.flatMap((one) => [`${one}*`, `%LMQ%${one}*`]);
}

function includes({ names = [], prefixes, tenant }: Grant, name: string): boolean {
  if (tenant === undefined) return names.some((pattern) => matches(pattern, name));
  return prefixes !== undefined && ownsName({ prefixes }, name);
}

/** A prefix never matches a system topic, because such a topic may hold the messages of all teams. */
function matches(pattern: string, name: string): boolean {
  return pattern.endsWith('*')
    ? name.startsWith(pattern.slice(0, -1)) && !isSystemTopic(name)
    : name === pattern;
}
