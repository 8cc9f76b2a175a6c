/**
 * Handles the users of a tenant that no `User` manages, such as those that the tenant's administrator
 * created. No namespace is known to own them, so only the Tenant's spec or its deletion disables them (ADR 64).
 */
import { type Caches, keyText, resources } from '../../kube/mod.ts';
import { type Acting, isExpectedBroker } from '../core/act.ts';
import { clusterKeyOf, type EntityObject } from '../core/duplicates.ts';
import { tenantsOf, tenantsWith } from '../core/tenancy.ts';

type Facts = Omit<Acting<unknown>, 'kind'>;

export interface OtherUsers {
  /** The names of the enabled users; undefined unless all broker groups have answered. */
  readonly names: readonly string[] | undefined;
  readonly refusals: readonly string[];
}

export async function keepOtherUsers(facts: Facts, mustDisable: boolean): Promise<OtherUsers> {
  const names = new Set<string>();
  const refusals: string[] = [];
  let isComplete = true;
  for (const { address, group, isServing } of facts.cluster.groups) {
    const found = address === undefined ? undefined : await findEnabled(facts, address);
    if (address === undefined || found === undefined) {
      isComplete &&= !isServing;
      continue;
    }
    for (const name of found) names.add(name);
    const disables = mustDisable && found.length > 0;
    if (disables && (await isExpectedBroker(facts, { address, group }))) {
      for (const name of found) refusals.push(...(await disable(facts, address, name)));
    }
  }
  return { names: isComplete ? [...names].sort() : undefined, refusals };
}

/** The tenant's enabled, unmanaged users. Administrators come first, as they could enable the others. */
async function findEnabled(facts: Facts, address: string): Promise<string[] | undefined> {
  const { access, caches, signal } = facts.context;
  const users = await access.users(address, signal);
  const managed = managedNames(facts, caches);
  return users
    ?.filter(({ tenant, userStatus }) => tenant === facts.name && userStatus === 'enable')
    .sort((one, other) => Number(other.isTenantAdmin ?? false) - Number(one.isTenantAdmin ?? false))
    .flatMap(({ username = '' }) => (managed.has(username) ? [] : username));
}

/** The names that `User` objects manage. They come from the status, as a spec can name any user. */
function managedNames({ cluster, name }: Facts, caches: Caches): Set<string | undefined> {
  const tenants = tenantsOf(caches, { namespace: cluster.namespace, name: cluster.clusterName });
  // A new `User` has no tenant in its status yet, so fall back to the tenant of its namespace.
  const listed = ({ metadata }: EntityObject) =>
    tenantsWith(tenants, metadata.namespace ?? '')[0]?.name;
  const objects = caches
    .of<EntityObject>(resources.users)
    .all()
    .filter(
      (one) =>
        one.metadata.namespace === cluster.namespace ||
        (one.status?.tenant ?? listed(one)) === name,
    )
    .filter((one) => keyText(clusterKeyOf(one)) === cluster.shown);
  return new Set(objects.map(({ status }) => status?.userName));
}

async function disable(facts: Facts, address: string, name: string): Promise<string[]> {
  const { access, events, signal } = facts.context;
  signal.throwIfAborted();
  const answer = await access.disableUser(address, name, signal);
  if (answer === 'done') {
    const message = `Disabled user "${name}", which no User manages`;
    events.record(facts.object, {
      type: 'Normal',
      reason: 'Synced',
      action: 'DisableUser',
      message,
    });
  }
  return typeof answer === 'object' ? [answer.refused] : [];
}
