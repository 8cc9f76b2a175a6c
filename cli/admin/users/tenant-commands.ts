/** The commands for tenants. */
import { TENANT_LIMIT_NAMES } from '../../../protocol/bodies/mod.ts';
import { namedLimit, oneMore, wholeNumber } from '../arguments.ts';
import { argument, type CommandTable, command, option, word } from '../command-table.ts';

const load = () => import('./tenants.ts');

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
    run: async (it, given) => (await load()).showTenants(it, given),
  }),
  describe: command({
    doc: 'show the use, limits and grants of a tenant',
    arguments: { tenant },
    options: { cluster },
    run: async (it, given) => (await load()).describe(it, given),
  }),
  create: command({
    doc: 'create a tenant',
    arguments: { tenant },
    options: settings,
    run: async (it, given) => (await load()).create(it, given),
  }),
  update: command({
    doc: 'change a tenant; what is left out stays',
    arguments: { tenant },
    options: settings,
    asks: true,
    run: async (it, given, consent) => (await load()).update(it, given, consent),
  }),
  delete: command({
    doc: 'delete a tenant that has no users; its topics and groups stay',
    arguments: { tenant },
    options: { cluster },
    asks: true,
    run: async (it, given, consent) => (await load()).remove(it, given, consent),
  }),
};
