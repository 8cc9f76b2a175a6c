/** Changes the users of the brokers and their rules, on every master that has the user. */
import Type from 'typebox';
import * as admin from '../../admin/mod.ts';
import { flag, list, name, oneOf, optional, type Shape, strict } from '../../admin/shapes/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { mastersFor, readRules, readUsers } from '../routes/administered-users.ts';
import type { Call } from '../routes/route.ts';
import { action, changeOf, changesOf, type Plan } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

const common = { role: 'admin', isClusterWide: true, isForTenants: true, secrets: [] } as const;
const password = Type.String({ minLength: 1, maxLength: 400 });
const ruleFields = { user: name, resource: name, isDefault: optional(flag) };
const ACTIONS = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List', 'All'] as const;
const PASSWORD_FILE = 'password.txt';

/** In an update, an empty string removes the setting. */
const settingFields = {
  password: optional(password),
  type: optional(oneOf('Normal', 'Super')),
  tenant: optional(Type.String({ maxLength: 63 })),
  isTenantAdmin: optional(flag),
  tokenSubject: optional(Type.String({ maxLength: 1024 })),
  certificateSubject: optional(Type.String({ maxLength: 1024 })),
};

type Settings = {
  readonly [Key in keyof typeof settingFields]?: Shape<(typeof settingFields)[Key]> | undefined;
};

export const userActions = {
  'create-user': action({
    ...common,
    doc: 'Create a user of the brokers. For an admin of a tenant, it is in that tenant',
    input: strict({ user: name, ...settingFields }),
    secrets: ['password'],
    plan: async (call, { user, password: secret, type: userType, isTenantAdmin, ...given }) => {
      if (!(secret || given.tokenSubject || given.certificateSubject)) {
        const expected = 'password, tokenSubject or certificateSubject';
        throw new ApiError('BadRequest', `Cannot create the user: expected ${expected}`);
      }
      const tenant = requireTenantOfNew(call, user, given.tenant);
      const rest = { ...given, tenant, isTenantAdmin: isTenantAdmin || undefined };
      requireWithinTenant(call, tenant, { type: userType });
      const present = await findUser(call, user);
      const { all } = await mastersFor(call, tenant);
      const lacking = all
        .map(({ brokerName }) => brokerName)
        .filter((one) => !hasUser(present, one));
      if (lacking.length === 0) throw new ApiError('Conflict', `User "${user}" exists already`);
      const settings = {
        ...rest,
        userType,
        ...(secret ? { password: secret } : { hasPassword: false }),
      };
      return {
        notes: [note('onBrokers', { brokers: lacking.join(', ') })],
        changes: [changeOf(user, null, userType ?? 'Normal'), ...changesOf([], rest)],
        command: commandLine(
          'user create',
          [user],
          flagsOf({ ...rest, type: userType, password: secret }),
        ),
        apply: async () =>
          void (await admin.createUser(await mastersFor(call, tenant), user, settings)),
      };
    },
  }),
  'update-user': action({
    ...common,
    doc: 'Change a user of the brokers',
    input: strict({ user: name, ...settingFields, status: optional(oneOf('enable', 'disable')) }),
    secrets: ['password'],
    plan: async (call, { user, password: secret, ...wanted }) => {
      const present = await requireUser(call, user);
      requireWithinTenant(call, present[0]?.tenant, wanted);
      const { status, type: userType, ...rest } = wanted;
      const settings = { ...rest, password: secret, userType, userStatus: status };
      return {
        changes: [
          ...changesOf<keyof typeof wanted>(present, wanted),
          ...(secret === undefined ? [] : [changeOf('password', null, '******')]),
        ],
        command: commandLine('user update', [user], {
          status,
          ...flagsOf({ ...wanted, password: secret }),
        }),
        ...onAllMasters(call, user, (users, address) => users.updateUser(address, user, settings)),
      };
    },
  }),
  'delete-user': action({
    ...common,
    doc: 'Delete a user of the brokers with its rules',
    input: strict({ user: name }),
    plan: async (call, { user }) => {
      await requireUser(call, user);
      return {
        notes: [note('userDeleted')],
        command: commandLine('user delete', [user]),
        ...onAllMasters(call, user, (users, address) => users.deleteUser(address, user)),
      };
    },
  }),
  'put-rule': action({
    ...common,
    doc: 'Add a rule, or replace the rule of the user for this resource',
    input: strict({
      ...ruleFields,
      decision: oneOf('Allow', 'Deny'),
      actions: list(oneOf(...ACTIONS), { minItems: 1 }),
      sourceIps: optional(list(name)),
    }),
    plan: async (call, { user, isDefault = false, ...entry }) => {
      const { resource, decision, actions, sourceIps } = entry;
      await requireUser(call, user);
      const before = await findRule(call, user, admin.resourceOf(resource), isDefault);
      const policies = [{ policyType: policyTypeOf(isDefault), entries: [entry] }];
      return {
        changes: [changeOf(resource, before && ruleText(before), ruleText(entry))],
        command: commandLine(`acl ${decision.toLowerCase()}`, [user, actions.join(), resource], {
          default: isDefault || undefined,
          from: sourceIps?.join() || undefined,
        }),
        ...onAllMasters(call, user, (users, address) => users.putRules(address, user, policies)),
      };
    },
  }),
  'delete-rule': action({
    ...common,
    doc: 'Delete a rule',
    input: strict(ruleFields),
    plan: async (call, { user, resource, isDefault = false }) => {
      const rule = await findRule(call, user, resource, isDefault);
      if (rule === undefined) throw new ApiError('NotFound', `User "${user}" has no such rule`);
      return {
        changes: [changeOf(resource, ruleText(rule), null)],
        command: commandLine('acl delete', [user, resource], { default: isDefault || undefined }),
        ...onAllMasters(call, user, (users, address) =>
          users.deleteRules(address, user, { resource, policyType: rule.policyType }),
        ),
      };
    },
  }),
};

/** Derives a new user's tenant from its name's prefix. Only a cluster admin may pick any tenant. */
function requireTenantOfNew({ person, tenants }: Call, user: string, wanted: string | undefined) {
  if (person.hasEverywhere('admin')) return wanted || undefined;
  const own = person.tenantsOf('admin').filter((one) => one === (wanted ?? one));
  const prefixesOf = (tenant: string) => tenants.all.get(tenant)?.prefixes ?? [];
  const tenant = own.find((one) => prefixesOf(one).some((prefix) => user.startsWith(prefix)));
  if (tenant !== undefined) return tenant;
  const starts = own.flatMap(prefixesOf).join(' or ');
  const expected = starts
    ? `a name that starts with ${starts}`
    : 'a known tenant that you administer';
  throw new ApiError('Forbidden', `Cannot create the user: expected ${expected}`);
}

function requireWithinTenant({ person }: Call, tenant: string | undefined, wanted: Settings): void {
  const stays = wanted.type !== 'Super' && (wanted.tenant ?? tenant) === tenant;
  if (stays || person.hasEverywhere('admin')) return;
  throw new ApiError(
    'Forbidden',
    `Cannot save the user: it must be Normal, and in tenant ${tenant}`,
  );
}

function flagsOf(settings: Settings) {
  return {
    type: settings.type,
    tenant: settings.tenant,
    'tenant-admin': settings.isTenantAdmin,
    'token-subject': settings.tokenSubject,
    'certificate-subject': settings.certificateSubject,
    'password-file': settings.password && PASSWORD_FILE,
  };
}

function onAllMasters(
  call: Call,
  user: string,
  change: (users: admin.Connection['direct'], address: string) => Promise<void>,
): Pick<Plan, 'managed' | 'apply'> {
  return {
    managed: { object: call.managed.find('users', user) },
    apply: async () => {
      const present = await findUser(call, user);
      const masters = await mastersFor(call, present[0]?.tenant);
      const having = masters.all.filter(({ brokerName }) => hasUser(present, brokerName));
      await admin.changeUsers(masters, (address) => change(masters.direct, address), having);
    },
  };
}

async function findUser(call: Call, user: string): Promise<admin.UserRow[]> {
  const all = await readUsers(call);
  return all.filter((row) => row.user === user);
}

function hasUser(rows: readonly admin.UserRow[], brokerName: string): boolean {
  return rows.some(({ brokers }) => brokers.includes(brokerName));
}

async function requireUser(call: Call, user: string): Promise<admin.UserRow[]> {
  const rows = await findUser(call, user);
  if (rows.length > 0) return rows;
  throw new ApiError('NotFound', `There is no user "${user}"`);
}

async function findRule(call: Call, user: string, resource: string, isDefault: boolean) {
  const rules = await readRules(call, user);
  return rules.find(
    (one) => one.resource === resource && one.policyType === policyTypeOf(isDefault),
  );
}

function policyTypeOf(isDefault: boolean): string {
  return isDefault ? 'Default' : 'Custom';
}

function ruleText({
  decision,
  actions,
  sourceIps = [],
}: Pick<admin.RuleRow, 'decision' | 'actions' | 'sourceIps'>): string {
  return `${decision} ${actions.join()} ${sourceIps.join()}`.trim();
}
