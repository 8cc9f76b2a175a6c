/**
 * Who uses the dashboard, and what they may do. A grant gives a role for all topics and groups, or
 * only for those whose names match a pattern. Only a grant without patterns reaches the brokers.
 */
import { deadLetterTopic, retryTopic } from '../../protocol/mod.ts';
import { ROLES, type Role } from '../api/roles.ts';

export interface Grant {
  readonly role: Role;
  /** A name, or a prefix followed by `*`. All names if absent. */
  readonly names?: readonly string[] | undefined;
}

const DERIVED_PREFIXES = [retryTopic(''), deadLetterTopic('')];

export class Person {
  readonly name: string;
  readonly grants: readonly Grant[];

  constructor(name: string, grants: readonly Grant[]) {
    this.name = name;
    this.grants = grants;
  }

  /** Whether the person has the role for at least some names. */
  has(role: Role): boolean {
    return this.grants.some((grant) => covers(grant, role));
  }

  /** Whether the person has the role for the whole cluster. */
  hasEverywhere(role: Role): boolean {
    return this.grants.some((grant) => covers(grant, role) && grant.names === undefined);
  }

  /** Whether the person has the role for a topic or group. Its retries and dead letters belong to a group. */
  may(role: Role, name: string): boolean {
    const prefix = DERIVED_PREFIXES.find((one) => name.startsWith(one)) ?? '';
    const owner = name.slice(prefix.length);
    return this.grants.some(
      (grant) =>
        covers(grant, role) && (grant.names?.some((pattern) => matches(pattern, owner)) ?? true),
    );
  }
}

function covers(grant: Grant, role: Role): boolean {
  return ROLES.indexOf(grant.role) >= ROLES.indexOf(role);
}

function matches(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}
