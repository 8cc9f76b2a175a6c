/** The status fields that only a `Tenant` has. */
import { clusterUseOf } from '../../../client/mod.ts';
import type { Tenant } from '../../../manifest/mod.ts';
import type { Context } from '../../kube/mod.ts';
import { condition, type EntityPlan } from '../core/actions.ts';
import type { Seen } from '../core/observe.ts';
import { firstOf, withPending, withProblem } from '../core/status.ts';
import type { LiveTenant } from '../core/tenancy.ts';
import type { OtherUsers } from './other-users.ts';
import type { TenantReport } from './shown-limits.ts';

const SHOWN_MAX = 500;

export async function readTenant(
  name: string,
  { cluster, scope }: Seen<unknown>,
  { access, signal }: Context,
): Promise<TenantReport> {
  const found = scope.answers.flatMap(({ tenants }) => tenants).find((one) => one.name === name);
  if (found === undefined) return {};
  const answers = await Promise.all(
    cluster.groups.map(async ({ address }) =>
      address === undefined ? undefined : await access.tenantUse(address, signal),
    ),
  );
  const isComplete = answers.every((one) => one !== undefined);
  return { found, use: isComplete ? clusterUseOf(answers).get(name) : undefined };
}

/**
 * The tenant's status fields. If no broker reports the tenant, the old prefixes and grants are kept,
 * because other objects need them.
 */
export function tenantFacts({ status }: LiveTenant, { found, use }: TenantReport): object {
  if (found === undefined) {
    return { prefixes: status?.prefixes ?? [], granted: status?.granted ?? [] };
  }
  const shown = found.received.slice(0, SHOWN_MAX);
  return {
    prefixes: found.prefixes,
    granted: shown.map(({ actions, topic }) => `${actions.join(',')} on ${topic}`),
    ...(use && { use }),
  };
}

/** The status field `otherUsers`. The old list stays while a broker group does not answer. */
export function otherUsersField({ status }: LiveTenant, names = status?.otherUsers ?? []): object {
  return names.length === 0 ? {} : { otherUsers: names.slice(0, SHOWN_MAX) };
}

/** If `otherUsers` is `Disable`, the tenant is ready only when no unmanaged user is enabled. */
export function withOtherUsers<Settings>(
  plan: EntityPlan<Settings>,
  { spec }: Tenant,
  { names, refusals }: OtherUsers,
): EntityPlan<Settings> {
  if (spec.otherUsers !== 'Disable' || names?.length === 0) return plan;
  if (refusals.length === 0) return withPending(plan, 'its other users are being disabled');
  const message = `spec.otherUsers: ${firstOf(refusals)}`;
  return withProblem(plan, { reason: 'InvalidConfig', message });
}

/** Adds a note to a ready tenant's status if the tenant's restrictions are not enforced yet. */
export function withCaveat<Settings>(
  plan: EntityPlan<Settings>,
  { spec }: Tenant,
  { cluster }: Seen<unknown>,
): EntityPlan<Settings> {
  const onlyLogs = cluster.security?.auth.logOnly === true;
  if (!plan.isSynced || !(onlyLogs || spec.keepExistingRules)) return plan;
  const field = onlyLogs ? '`auth.logOnly` of the cluster' : '`keepExistingRules`';
  const message = `all broker groups have it, but its bounds are not enforced while ${field} is set`;
  return { ...plan, conditions: [condition('Ready', 'True', 'Synced', message)] };
}
