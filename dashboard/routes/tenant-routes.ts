/** The route for tenants. */

import { strict } from '../../admin/shapes/mod.ts';
import { DEFAULT_USERS_MAX, TENANT_LIMIT_NAMES } from '../../protocol/bodies/mod.ts';
import * as answers from '../api/answers/cluster.ts';
import { gapsOf, type Route, route } from './route.ts';

export const tenantRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/tenants',
    doc: 'Your tenants with their prefixes, grants, limits and use; for an admin of the cluster, all',
    role: 'viewer',
    input: strict({}),
    answer: answers.tenants,
    run: async (call) => {
      const { person, reads, tenants } = call;
      const use = await reads.read(['tenant use'], 2000, () => tenants.readUse());
      const own = person.tenantsOf('viewer');
      const rows = [...tenants.all.values()]
        .filter(({ name }) => person.hasEverywhere('admin') || own.includes(name))
        .map((tenant) => ({
          ...tenant,
          limits: TENANT_LIMIT_NAMES.map((name) => ({
            name,
            limit: tenant.limits.get(name) ?? (name === 'users' ? DEFAULT_USERS_MAX : null),
            use: use.get(tenant.name)?.[name] ?? null,
          })),
        }));
      return { gaps: gapsOf(call), tenants: rows };
    },
  }),
];
