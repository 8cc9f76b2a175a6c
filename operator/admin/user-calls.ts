/** The part of `ClusterAccess` about users and tenants. */
import type { UserAdmin } from '../../client/mod.ts';
import { ask, change } from './call-results.ts';
import type { ClusterAccess } from './cluster-access.ts';

export function userCalls(users: UserAdmin) {
  return {
    users: (address, signal) => ask(signal, () => users.users(address)),
    findUser: (address, name, signal) =>
      ask(signal, async () => (await users.findUser(address, name)) ?? 'none'),
    putUser: (address, { name, user }, signal) =>
      change(signal, () => users.putUser(address, name, user)),
    forgetBrokerGroup: (address, group, signal) =>
      change(signal, async () => {
        const known = await users.brokerGroups(address);
        if (known.includes(group)) await users.forgetBrokerGroup(address, group);
      }),
    disableUser: (address, name, signal) =>
      change(signal, () => users.updateUser(address, name, { userStatus: 'disable' })),
    removeUser: (address, name, signal) => change(signal, () => users.deleteUser(address, name)),
    tenants: (address, signal) => ask(signal, () => users.tenants(address)),
    tenantUse: (address, signal) => ask(signal, () => users.tenantUse(address)),
    putTenant: (address, tenant, signal) =>
      change(signal, () => users.putTenant(address, tenant.name, tenant)),
    removeTenant: (address, name, signal) =>
      change(signal, () => users.deleteTenant(address, name)),
    putGrant: (address, grant, signal) => change(signal, () => users.putGrant(address, grant)),
  } satisfies Partial<ClusterAccess>;
}
