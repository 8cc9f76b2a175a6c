/**
 * Decides whether a caller may make a request: it authenticates the caller, then checks its rights. The
 * code is independent of the protocol, so that remoting and gRPC get the same decisions.
 */

import type { StoredUser } from '../../protocol/bodies/mod.ts';
import { Failure, METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import { type Address, type Facts, formatAddress } from '../../runtime/mod.ts';
import { Audit, type AuditParts } from './audit.ts';
import { findUnmetNeed, parsePerson } from './person.ts';
import type { KnownUser } from './roles.ts';
import { findRule, hasHadRules, type Need, type Rule, rulesOf } from './rules.ts';
import { type AccessSettings, listOf } from './settings.ts';
import { type Stranger } from './sign-in/sign-in.ts';
import { describeBounds, needsInTenant, withinTenant } from './tenant-bounds.ts';

export interface Attempt {
  /** The request's name. `listedAs` is the name or code by which whitelists refer to it. */
  readonly request: string;
  readonly listedAs: string;
  readonly remote: Address;
  /** The user that the caller claims to be; empty if it claims none. */
  readonly userName: string;
  readonly user: KnownUser | undefined;
  /** Authenticates the caller. Returns undefined if the caller really is `userName`. */
  readonly identify: (refusesStranger: () => boolean) => Stranger | undefined;
  /** Set if this user may not make the request, whatever its rules say. The text is the reason. */
  readonly forbidden?: string | undefined;
  /** Throws a `Failure` if the request is malformed. */
  readonly needs: () => readonly Need[];
  /** See `RequestRow`. */
  readonly isForWholeClient: boolean;
  /** Set if a dashboard acts for a person. Holds the person's header field and required rights. */
  readonly person?: { readonly field: string; readonly needs: Attempt['needs'] } | undefined;
  /** Whether the request is logged when it is allowed. */
  readonly isChange: boolean;
  /** Whether the request changes something, also as a routine. Changes of the cluster need a right. */
  readonly mayAdminister?: boolean;
  /** If true, a failed check refuses the request even if `accessLogOnly` is set. */
  readonly isAlwaysChecked?: boolean;
  /** For the audit log: the user, broker or key that is changed. Topics and groups are in `needs`. */
  readonly subject?: string | undefined;
}

export interface GuardParts extends AuditParts {
  readonly settings: AccessSettings;
}

const NAME_SHOWN_MAX = 128;
const RESOURCES_SHOWN_MAX = 20;
const OF_TENANT_ADMINS = {
  policyType: 'Default',
  entries: [{ resource: '*', actions: ['All'], decision: 'Allow' }],
};
const compiled = new WeakMap<StoredUser, readonly Rule[]>();

/** Limits the wait of a long poll, because its rights are checked only once, when it arrives. */
export function waitMsMaxOf({ authenticationEnabled }: AccessSettings): number {
  return authenticationEnabled ? 30_000 : Number.POSITIVE_INFINITY;
}

/** Whether unauthenticated callers may make requests of this kind. */
export function isOpenToAll(settings: AccessSettings, listedAs: string): boolean {
  const { accessLogOnly, authenticationEnabled, authenticationWhitelist } = settings;
  if (!authenticationEnabled || accessLogOnly) return true;
  return listOf(authenticationWhitelist).includes(listedAs);
}

/** Whether the user may do only what its rules allow. Deleting its last rule does not free a user. */
export function isBoundByRules(settings: AccessSettings, user: StoredUser | undefined): boolean {
  if (settings.authorizationEnabled !== 'withRules') return settings.authorizationEnabled;
  return user !== undefined && (user.tenant !== undefined || hasHadRules(user));
}

export class Guard {
  readonly #settings: AccessSettings;
  readonly #audit: Audit;
  readonly #unauthenticated: ReadonlySet<string>;
  readonly #unauthorized: ReadonlySet<string>;

  constructor(parts: GuardParts) {
    const { settings } = parts;
    this.#settings = settings;
    this.#audit = new Audit(parts);
    this.#unauthenticated = new Set(listOf(settings.authenticationWhitelist));
    this.#unauthorized = new Set(listOf(settings.authorizationWhitelist));
  }

  /** Why the request is refused; undefined if it is served. */
  check(attempt: Attempt): Failure | undefined {
    const { listedAs } = attempt;
    const stranger = this.identifies(listedAs)
      ? attempt.identify(() => !this.#onlyLogs(attempt))
      : undefined;
    if (stranger !== undefined) return this.#refuseStranger(stranger, attempt);
    if (attempt.forbidden !== undefined) {
      const reason = `User:${shown(attempt.userName)} has no permission for ${attempt.request}: ${attempt.forbidden}.`;
      return this.#refuse('authorization', reason, attempt);
    }
    try {
      const denial = this.#needsRights(attempt) ? whyDenied(attempt) : undefined;
      if (denial !== undefined) return this.#refuse('authorization', denial, attempt);
      if (attempt.person !== undefined) return this.#checkPerson(attempt, attempt.person);
      if (attempt.isChange) this.#noteChange(attempt);
      return undefined;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return this.#onlyLogs(attempt) ? undefined : error;
    }
  }

  identifies(listedAs: string): boolean {
    return !this.#unauthenticated.has(listedAs);
  }

  /** Whether requests of this kind are served only if their user is authenticated. */
  verifies(listedAs: string): boolean {
    return !this.#settings.accessLogOnly && !this.#unauthenticated.has(listedAs);
  }

  /** Whether a request of this kind may be refused because no rule allows it. */
  enforcesRules(listedAs: string): boolean {
    const { accessLogOnly, authorizationEnabled } = this.#settings;
    return authorizationEnabled !== false && !accessLogOnly && !this.#unauthorized.has(listedAs);
  }

  /** Whether the rules allow all the `needs`. The caller must have authenticated the user. */
  permits(user: StoredUser, needs: readonly Need[], host: string): boolean {
    if (user.userStatus !== 'enable') return false;
    if (user.userType === 'Super' || !isBoundByRules(this.#settings, user)) return true;
    return needs.every((need) => findRuleOf(user, need, host)?.isAllowed === true);
  }

  #needsRights({ listedAs, mayAdminister, needs, user }: Attempt): boolean {
    if (this.#unauthorized.has(listedAs) || user?.userType === 'Super') return false;
    if (isBoundByRules(this.#settings, user)) return true;
    return mayAdminister === true && needs().some(({ type }) => type === 'Cluster');
  }

  #checkPerson(
    attempt: Attempt,
    { field, needs }: NonNullable<Attempt['person']>,
  ): Failure | undefined {
    const named = parsePerson(field);
    const person = shown(named.name);
    const need = findUnmetNeed(named, needs());
    if (need === undefined) {
      if (attempt.isChange) this.#noteChange(attempt, { person });
      return undefined;
    }
    // The refusal does not name the resource, because it may be the topic of another user's message.
    const resource = `${need.type}:${shown(need.name)}`;
    const reason = `The person's role and names give no permission for this ${attempt.request}.`;
    return this.#refuse('authorization', reason, attempt, { person, resource });
  }

  #onlyLogs(attempt: Attempt): boolean {
    return this.#settings.accessLogOnly && !attempt.isAlwaysChecked && !namesJournal(attempt);
  }

  #noteChange(attempt: Attempt, more?: Facts): void {
    const needs = attempt.needs().slice(0, RESOURCES_SHOWN_MAX);
    const resources = needs.map(({ type, name }) => `${type}:${shown(name)}`);
    const subject = attempt.subject && { subject: shown(attempt.subject) };
    this.#audit.noteChange({ ...factsOf(attempt), ...more, resources, ...subject });
  }

  #refuseStranger({ reason, isTold }: Stranger, attempt: Attempt): Failure | undefined {
    const told = isTold === true ? reason : wrongSignature(attempt.userName);
    return this.#refuse('authentication', told, attempt, { reason });
  }

  #refuse(
    check: 'authentication' | 'authorization',
    reason: string,
    attempt: Attempt,
    more?: Facts,
  ): Failure | undefined {
    const isServed = this.#onlyLogs(attempt);
    this.#audit.noteRefusal(check, isServed, { ...factsOf(attempt), reason, ...more });
    return isServed ? undefined : new Failure('NoPermission', reason);
  }
}

/** Whether the user has the permission, ignoring restrictions on the source address. */
export function isEverPermitted(user: StoredUser | undefined, need: Need): boolean {
  if (user?.userStatus !== 'enable') return false;
  if (user.userType === 'Super') return true;
  const rules = compiledRulesOf(user)
    .filter(({ isAllowed, sources }) => isAllowed || sources.length === 0)
    .map((rule) => (rule.sources.length === 0 ? rule : { ...rule, sources: [] }));
  const open = openPartOf(user, need);
  return open !== undefined && findRule(rules, open, '')?.isAllowed === true;
}

/** Returns the rule that allows or denies `need`. If there is no rule, the need is denied. */
export function findRuleOf(user: KnownUser, need: Need, host: string): Rule | undefined {
  const open = openPartOf(user, need);
  return open && findRule(compiledRulesOf(user), open, host);
}

function openPartOf({ bounds, tenant }: KnownUser, need: Need): Need | undefined {
  return tenant === undefined ? need : withinTenant(bounds, need);
}

/** Returns an explanation if the need is outside the user's tenant, where no rule can allow it. */
export function whyNoRule(user: KnownUser | undefined, need: Need): string | undefined {
  if (user === undefined || openPartOf(user, need)) return undefined;
  const expected = user.bounds ? describeBounds(user.bounds) : 'there is no such tenant';
  return `it is outside of tenant ${user.tenant}: ${expected}`;
}

function compiledRulesOf(user: StoredUser): readonly Rule[] {
  let rules = compiled.get(user);
  if (rules !== undefined) return rules;
  const isAdmin = user.tenant !== undefined && user.isTenantAdmin;
  compiled.set(user, (rules = rulesOf([...user.policies, ...(isAdmin ? [OF_TENANT_ADMINS] : [])])));
  return rules;
}

/** Whether the request names the metadata journal, which holds passwords. */
function namesJournal({ needs }: Attempt): boolean {
  try {
    return needs().some(({ type, name }) => type === 'Topic' && name === METADATA_JOURNAL_TOPIC);
  } catch (error) {
    if (error instanceof Failure) return false;
    throw error;
  }
}

function wrongSignature(userName: string): string {
  return `Cannot sign in as User:${shown(userName)}: check signature failed. The user is not found or is disabled, or the password, token or certificate is wrong.`;
}

function whyDenied(attempt: Attempt): string | undefined {
  const {
    userName,
    user,
    needs,
    remote: { host },
  } = attempt;
  for (const need of user?.bounds ? needsInTenant(user.bounds, attempt, needs()) : needs()) {
    const rule = user && findRuleOf(user, need, host);
    if (rule?.isAllowed === true) continue;
    const why =
      rule === undefined
        ? (whyNoRule(user, need) ?? 'no matched policies')
        : 'the decision is deny';
    const resource = need.isUnnamed
      ? 'the topic of this message'
      : `${need.type}:${shown(need.name)}`;
    return `User:${shown(userName)} has no permission to access ${resource} from ${host}, ${why}. It needs ${need.actions.join(' or ')}.`;
  }
  return undefined;
}

function factsOf({ request, userName, remote }: Attempt) {
  return { request, user: shown(userName), remote: formatAddress(remote) };
}

function shown(name: string): string {
  return name.slice(0, NAME_SHOWN_MAX);
}
