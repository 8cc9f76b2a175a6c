/** Changes the users of the brokers and their rules, on every master that has the user. */
import Type from 'typebox';
import * as admin from '../../admin/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { flag, list, name, oneOf, optional, strict } from '../api/shapes.ts';
import type { Call } from '../routes/route.ts';
import { action, changeOf, changesOf, type Plan } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

const common = { role: 'admin', isClusterWide: true, secrets: [] } as const;
const password = Type.String({ minLength: 1, maxLength: 400 });
const type = optional(oneOf('Normal', 'Super'));
const ruleFields = { user: name, resource: name, isDefault: optional(flag) };
const ACTIONS = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List', 'All'] as const;
const PASSWORD_FILE = 'password.txt';

export const userActions = {
  'create-user': action({
    ...common,
    doc: 'Create a user of the brokers',
    input: strict({ user: name, password, type }),
    secrets: ['password'],
    plan: async ({ connection }, { user, password: secret, type: userType }) => {
      const present = await findUser(connection, user);
      const { all } = await admin.lookUpMasters(connection);
      const lacking = all
        .map(({ brokerName }) => brokerName)
        .filter((one) => !hasUser(present, one));
      if (lacking.length === 0) throw new ApiError('Conflict', `User "${user}" exists already`);
      return {
        notes: [note('onBrokers', { brokers: lacking.join(', ') })],
        changes: [changeOf(user, null, userType ?? 'Normal')],
        command: commandLine('user create', [user], {
          type: userType,
          'password-file': PASSWORD_FILE,
        }),
        apply: async () => {
          const masters = await admin.lookUpMasters(connection);
          return void (await admin.createUser(masters, user, { password: secret, userType }));
        },
      };
    },
  }),
  'update-user': action({
    ...common,
    doc: 'Change a user of the brokers',
    input: strict({
      user: name,
      password: optional(password),
      type,
      status: optional(oneOf('enable', 'disable')),
    }),
    secrets: ['password'],
    plan: async (call, { user, password: secret, ...wanted }) => {
      const present = await requireUser(call, user);
      const settings = { password: secret, userType: wanted.type, userStatus: wanted.status };
      return {
        changes: [
          ...changesOf<keyof typeof wanted>(present, wanted),
          ...(secret === undefined ? [] : [changeOf('password', null, '******')]),
        ],
        command: commandLine('user update', [user], {
          ...wanted,
          'password-file': secret && PASSWORD_FILE,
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

function onAllMasters(
  { connection, managed }: Call,
  user: string,
  change: (users: admin.Connection['users'], address: string) => Promise<void>,
): Pick<Plan, 'managed' | 'apply'> {
  return {
    managed: { object: managed.find('users', user) },
    apply: async () => {
      const present = await findUser(connection, user);
      const masters = await admin.lookUpMasters(connection);
      const having = masters.all.filter(({ brokerName }) => hasUser(present, brokerName));
      await admin.changeUsers(masters, (address) => change(connection.users, address), having);
    },
  };
}

async function findUser(connection: admin.Connection, user: string): Promise<admin.UserRow[]> {
  const all = await admin.listUsers(await admin.lookUpMasters(connection));
  return all.filter((row) => row.user === user);
}

function hasUser(rows: readonly admin.UserRow[], brokerName: string): boolean {
  return rows.some(({ brokers }) => brokers.includes(brokerName));
}

async function requireUser({ connection }: Call, user: string): Promise<admin.UserRow[]> {
  const rows = await findUser(connection, user);
  if (rows.length > 0) return rows;
  throw new ApiError('NotFound', `There is no user "${user}"`);
}

async function findRule({ connection }: Call, user: string, resource: string, isDefault: boolean) {
  const rules = await admin.listRules(await admin.lookUpMasters(connection), user);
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
