/** Requests about what tenants use. */
import { findAdministered } from '../../access/mod.ts';
import { tenantUse } from '../../protocol/bodies/mod.ts';
import type { brokerRequests } from '../../protocol/mod.ts';
import type { Handlers } from '../../remoting/mod.ts';
import type { Topics } from '../topics/topics.ts';
import type { Users } from '../users/users.ts';

export function useHandlers(
  { tenants, stored }: Users,
  topics: Topics,
): Pick<Handlers<typeof brokerRequests>, 'GET_TENANT_USE'> {
  const useOf = (tenant: string) => {
    const own = [...topics.all()].filter(({ name }) => tenants.findOwner(name)?.name === tenant);
    return new Map([
      ['topics', own.length],
      ['users', [...stored.values()].filter((user) => user.tenant === tenant).length],
    ]);
  };
  return {
    GET_TENANT_USE: ({ command }) => {
      const own = findAdministered(command);
      const shown = [...tenants.all.keys()].filter((name) => (own ?? name) === name);
      return { body: tenantUse.encode(new Map(shown.map((name) => [name, useOf(name)]))) };
    },
  };
}
