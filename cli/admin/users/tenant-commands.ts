/** The commands for tenants. */
import { TENANT_LIMIT_NAMES } from '../../../protocol/bodies/mod.ts';
import { namedLimit, oneMore, wholeNumber } from '../arguments.ts';
import { argument, type CommandTable, command, option, word } from '../command-table.ts';
import { create, describe, remove, showTenants, update } from './tenants.ts';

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
