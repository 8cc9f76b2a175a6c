/** Shows what tenants use, in answers and in metrics. */
import { type ConnectionQuota, findAdministered } from '../../../network/access/mod.ts';
import type { Handlers } from '../../../network/remoting/mod.ts';
import { ownLimits, type TenantUse, tenantUse } from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../../protocol/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { Users } from '../../security/users/users.ts';
import type { Accounts, Use } from './accounts.ts';
import type { TableLimits } from './table-limits.ts';
import { type UseSharing, usedHere } from './use-sharing.ts';

export interface ShownParts {
  readonly accounts: Accounts;
  readonly tableLimits: TableLimits;
  readonly sharing: UseSharing;
  readonly users: Users;
  readonly connections: ConnectionQuota;
}

type UseRequest = 'GET_TENANT_USE' | 'GET_OWN_LIMITS' | 'COPY_TENANT_USE';

export function useHandlers(parts: ShownParts): Pick<Handlers<typeof brokerRequests>, UseRequest> {
  const { sharing, users } = parts;
  return {
    GET_TENANT_USE: ({ command }) => ({
      body: tenantUse.encode(useTableOf(parts, findAdministered(command))),
    }),

    GET_OWN_LIMITS: ({ connection: { userName } }) => {
      const user = users.find(userName);
      if (user === undefined) {
        const reason = 'this broker does not check who signs in, so no limits of users apply';
        throw new Failure('NoPermission', `Cannot show your limits: ${reason}`);
      }
      const { bounds, quota } = user;
      const tenant = bounds && {
        limits: bounds.limits,
        name: bounds.name,
        prefixes: bounds.prefixes,
      };
      const use = tenant === undefined ? new Map() : useTableOf(parts, tenant.name);
      return { body: ownLimits.encode({ quota, tenant, use, user: userName }) };
    },

    COPY_TENANT_USE: ({ header }) => ({ body: sharing.answer(header) }),
  };
}

export function observeUse(parts: ShownParts, metrics: BrokerMeter, role: { isMaster: boolean }) {
  const shown = (amountOf: (use: Use) => number) =>
    function* () {
      for (const use of role.isMaster ? usesOf(parts, undefined) : []) {
        const { tenant, limit } = use;
        const value = amountOf(use);
        yield value < Infinity ? { labels: { tenant, limit }, value } : undefined;
      }
    };
  metrics.gantry_tenant_use.observe(shown((use) => usedHere(use) + use.elsewhere));
  metrics.gantry_tenant_limit.observe(shown(({ max }) => max));
}

function useTableOf(parts: ShownParts, only: string | undefined): TenantUse {
  const table = new Map<string, Map<string, number>>();
  for (const use of usesOf(parts, only)) {
    const ofTenant = table.get(use.tenant) ?? new Map<string, number>();
    table.set(use.tenant, ofTenant.set(use.limit, parts.sharing.usedInGroup(use)));
  }
  return table;
}

/** Users and connections are limited elsewhere, and counted here only to be shown. */
function usesOf(parts: ShownParts, only: string | undefined): Use[] {
  const { accounts, connections, tableLimits, users } = parts;
  if (accounts.all.size === 0) return [];
  tableLimits.followOwners();
  const members = Map.groupBy(users.stored.values(), ({ tenant }) => tenant);
  return [...accounts.all].flatMap(([tenant, account]) => {
    if ((only ?? tenant) !== tenant) return [];
    account.users.counted = members.get(tenant)?.length ?? 0;
    account.connections.counted = connections.countOfTenant(tenant);
    return Object.values(account);
  });
}
