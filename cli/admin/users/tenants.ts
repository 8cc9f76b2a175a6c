/** `gantry admin tenant …`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { DEFAULT_USERS_MAX, type Grant, TENANT_LIMIT_NAMES } from '../../../protocol/bodies/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { namedLimit, oneMore, wholeNumber } from '../arguments.ts';
import {
  argument,
  type CommandTable,
  type Consent,
  command,
  option,
  word,
} from '../command-table.ts';
import type { Invocation } from '../invocation.ts';
import { onAll, type Selection, showLimits, useText, withMasters } from './users.ts';

const tenant = argument('<tenant>', 'its name');
const cluster = word('-c, --cluster <cluster>', 'only the brokers of this cluster');
const settings = {
  cluster,
  prefix: option(
    '--prefix <prefix>',
    'it owns the names that start with this; repeat the option for more. Replaces all its prefixes; a new tenant has NAME%',
    oneMore,
  ),
  limit: option(
    '--limit <name=limit>',
    `a limit, or 0 for none; repeat the option for more: ${TENANT_LIMIT_NAMES.join(', ')}`,
    namedLimit(TENANT_LIMIT_NAMES),
  ),
  weight: option(
    '--weight <n>',
    'its share of a busy broker; a new tenant has 1',
    wholeNumber(1, 100),
  ),
};

export const tenantCommands: CommandTable = {
  list: command({
    doc: 'show the tenants',
    options: { cluster },
    run: showTenants,
  }),
  describe: command({
    doc: 'show the use, limits and grants of a tenant',
    arguments: { tenant },
    options: { cluster },
    run: describe,
  }),
  create: command({
    doc: 'create a tenant',
    arguments: { tenant },
    options: settings,
    run: create,
  }),
  update: command({
    doc: 'change a tenant; what is left out stays',
    arguments: { tenant },
    options: settings,
    asks: true,
    run: update,
  }),
  delete: command({
    doc: 'delete a tenant that has no users; its topics and groups stay',
    arguments: { tenant },
    options: { cluster },
    asks: true,
    run: remove,
  }),
};

interface TenantOptions extends Selection {
  readonly tenant: string;
  readonly prefix?: readonly string[] | undefined;
  readonly limit?: Readonly<Record<string, number>> | undefined;
  readonly weight?: number | undefined;
}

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

async function showTenants(invocation: Invocation, selection: Selection): Promise<void> {
  const tenants = await withMasters(invocation, selection, admin.listTenants);
  invocation.print(rowsText(invocation.form, tenants, tenantColumns));
}

async function describe(invocation: Invocation, options: TenantOptions): Promise<void> {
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

async function create(invocation: Invocation, options: TenantOptions): Promise<void> {
  const { tenant } = options;
  if (await findTenant(invocation, options)) {
    const advice = `\`${invocation.gantry} admin tenant update ${tenant}\` changes it`;
    throw new CommandError('Failed', `Tenant "${tenant}" exists already: ${advice}`);
  }
  invocation.note(`Created tenant ${tenant} on ${await put(invocation, options)}`);
}

async function update(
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

async function remove(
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
