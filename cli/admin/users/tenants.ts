/** `gantry admin tenant …`. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { DEFAULT_USERS_MAX, type Grant } from '../../../protocol/bodies/mod.ts';
import { type Columns, jsonText, rowsText } from '../../table.ts';
import type { Consent } from '../command-table.ts';
import type { Invocation } from '../invocation.ts';
import { useText } from './own-limits.ts';
import { onAll, type Selection, showLimits, withMasters } from './users.ts';

interface TenantOptions extends Selection {
  readonly tenant: string;
  readonly prefix?: readonly string[] | undefined;
  readonly limit?: Readonly<Record<string, number>> | undefined;
  readonly weight?: number | undefined;
}

type GrantOptions = TenantOptions & { readonly topic: string };

const tenantColumns: Columns<admin.TenantRow> = {
  TENANT: ({ name }) => name,
  PREFIXES: ({ prefixes }) => prefixes.join(','),
  WEIGHT: ({ weight }) => String(weight),
  LIMITS: ({ limits }) => showLimits(limits),
  BROKERS: ({ brokers }) => brokers.join(','),
};

const grantColumns: Columns<Grant> = {
  TOPIC: ({ topic }) => topic,
  'GRANTED TO': ({ tenant }) => tenant,
  ACTIONS: ({ actions }) => actions.join(','),
};

export async function showTenants(invocation: Invocation, selection: Selection): Promise<void> {
  const tenants = await withMasters(invocation, selection, admin.listTenants);
  invocation.print(rowsText(invocation.form, tenants, tenantColumns));
}

export async function describe(invocation: Invocation, options: TenantOptions): Promise<void> {
  const { form } = invocation;
  const tenant = await requireTenant(invocation, options);
  if (form === 'json') return invocation.print(jsonText(tenant));
  const grants = [...tenant.given, ...tenant.received];
  const limits = { users: DEFAULT_USERS_MAX, ...tenant.limits };
  const tables = [
    rowsText(form, [tenant], tenantColumns),
    useText(invocation, { limits, use: tenant.use }),
    ...(grants.length > 0 ? [rowsText(form, grants, grantColumns)] : []),
  ];
  invocation.print(tables.join('\n\n'));
}

export async function create(invocation: Invocation, options: TenantOptions): Promise<void> {
  const { tenant } = options;
  if (await findTenant(invocation, options)) {
    const advice = `\`${invocation.gantry} admin tenant update ${tenant}\` changes it`;
    throw new CommandError('Failed', `Tenant "${tenant}" exists already: ${advice}`);
  }
  invocation.note(`Created tenant ${tenant} on ${await put(invocation, options)}`);
}

export async function update(
  invocation: Invocation,
  options: TenantOptions,
  consent: Consent,
): Promise<void> {
  const { name, prefixes } = await requireTenant(invocation, options);
  const lost = prefixes.filter((one) => options.prefix?.every((kept) => !one.startsWith(kept)));
  if (lost.length > 0) {
    await consent(
      `Take ${lost.join(', ')} from tenant ${name}, and delete the grants of these names`,
    );
  }
  invocation.note(`Changed tenant ${options.tenant} on ${await put(invocation, options)}`);
}

export async function remove(
  invocation: Invocation,
  options: TenantOptions,
  consent: Consent,
): Promise<void> {
  const { name } = await requireTenant(invocation, options);
  await consent(`Delete tenant ${name} and its grants`);
  const reached = await onAll(invocation, options, (users, address) =>
    users.deleteTenant(address, name),
  );
  invocation.note(`Deleted tenant ${name} on ${reached.join(', ')}`);
}

export async function grant(
  invocation: Invocation,
  options: GrantOptions & { readonly actions: string },
): Promise<void> {
  const { tenant, topic } = options;
  const actions = options.actions.split(/[\s,;]+/).filter((one) => one !== '');
  if (actions.length === 0) throw new CommandError('Usage', 'Expected the actions Pub, Sub or Get');
  const before = await grantedActions(invocation, options);
  const reached = await onAll(invocation, options, (users, address) =>
    users.putGrant(address, { actions, tenant, topic }),
  );
  invocation.note(`Opened ${topic} to tenant ${tenant} on ${reached.join(', ')}`);
  const kept = new Set(actions.map((one) => one.toLowerCase()));
  if (kept.has('sub')) kept.add('get');
  const removed = before.filter((one) => !kept.has(one.toLowerCase()));
  if (removed.length > 0) invocation.note(`Removed ${removed.join()}, which the earlier grant had`);
}

export async function revoke(invocation: Invocation, options: GrantOptions): Promise<void> {
  const { tenant, topic } = options;
  if ((await grantedActions(invocation, options)).length === 0) {
    throw new CommandError('NotFound', `Tenant "${tenant}" has no grant for "${topic}"`);
  }
  const reached = await onAll(invocation, options, (users, address) =>
    users.putGrant(address, { actions: [], tenant, topic }),
  );
  invocation.note(`Closed ${topic} to tenant ${tenant} on ${reached.join(', ')}`);
}

async function grantedActions(invocation: Invocation, options: GrantOptions): Promise<string[]> {
  const grants = (await withMasters(invocation, options, admin.listTenants))
    .flatMap(({ given, received }) => given.concat(received))
    .filter(({ tenant, topic }) => tenant === options.tenant && topic === options.topic);
  return [...new Set(grants.flatMap(({ actions }) => actions))];
}

/** Saves the tenant, and returns the names of the broker groups that have saved it. */
async function put(invocation: Invocation, options: TenantOptions): Promise<string> {
  const { limit = {}, prefix: prefixes, tenant, weight } = options;
  const change = { limits: new Map(Object.entries(limit)), prefixes, weight };
  const reached = await onAll(invocation, options, (users, address) =>
    users.putTenant(address, tenant, change),
  );
  return reached.join(', ');
}

async function findTenant(invocation: Invocation, options: TenantOptions) {
  const tenants = await withMasters(invocation, options, admin.listTenants);
  return tenants.find(({ name }) => name === options.tenant);
}

async function requireTenant(invocation: Invocation, options: TenantOptions) {
  const tenant = await findTenant(invocation, options);
  if (tenant !== undefined) return tenant;
  const advice = `\`${invocation.gantry} admin tenant list\` shows the tenants`;
  throw new CommandError('NotFound', `There is no tenant "${options.tenant}": ${advice}`);
}
