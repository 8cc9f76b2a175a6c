/**
 * The users that a person manages: all users, or those of the person's tenants. Brokers that enforce
 * access rules list only those users anyway. The filters here are needed for brokers that do not.
 */
import * as admin from '../../admin/mod.ts';
import type { Call } from './route.ts';

export async function readUsers(call: Call): Promise<admin.UserRow[]> {
  const all = await fromEachTenant(call, usersOf);
  return all.flat();
}

export async function readRules(call: Call, user?: string): Promise<admin.RuleRow[]> {
  const all = await fromEachTenant(call, async (masters, tenant) => {
    const rules = await admin.listRules(masters, user);
    if (tenant === undefined) return rules;
    const members = Map.groupBy(await usersOf(masters, tenant), (row) => row.user);
    return rules.filter((rule) =>
      members
        .get(rule.user)
        ?.some(({ brokers }) => brokers.some((one) => rule.brokers.includes(one))),
    );
  });
  return all.flat();
}

/** The known masters, with a connection that acts as the administrator of this tenant. */
export function mastersFor(call: Call, tenant: string | undefined): Promise<admin.Masters> {
  const { knownBrokers } = call.connection;
  return admin.lookUpMasters({
    ...call.connectionFor(tenant),
    ...(knownBrokers && { knownBrokers }),
  });
}

function fromEachTenant<T>(
  call: Call,
  read: (masters: admin.Masters, tenant: string | undefined) => Promise<T>,
): Promise<T[]> {
  const { person } = call;
  const tenants = person.hasEverywhere('admin') ? [undefined] : person.tenantsOf('admin');
  return Promise.all(tenants.map(async (one) => read(await mastersFor(call, one), one)));
}

async function usersOf(masters: admin.Masters, tenant: string | undefined) {
  const all = await admin.listUsers(masters);
  return all.filter((row) => tenant === undefined || row.tenant === tenant);
}
