/** Changes who may use what: the rules of users, and the topics that are granted to tenants. */
import { GRANT_ACTIONS, ownsName, resourceOf } from '../../network/access/mod.ts';
import { AdminError } from '../admin-error.ts';
import { flag, list, name, oneOf, optional } from '../shapes/shapes.ts';
import { changeUsers } from '../users/changes.ts';
import { listTenants } from '../users/tenants.ts';
import { listRules, type RuleRow } from '../users/users.ts';
import { field } from './fields.ts';
import {
  type Caller,
  type Command,
  changeOf,
  type Dashboard,
  type DashboardCaller,
  type InputOf,
  operation,
} from './operation.ts';
import { changeUser, forAdmins, mastersFor, requireUser, userTarget } from './users.ts';

const ACTIONS = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List', 'All'] as const;

const ruleTarget = {
  ...userTarget,
  resource: field(name, '<resource>', 'such as Topic:orders, Group:billing*, Cluster:* or *'),
  isDefault: field(
    optional(flag),
    '--default',
    'a default rule, which counts only if no other rule matches',
  ),
};

const ruleFields = {
  user: ruleTarget.user,
  decision: oneOf('Allow', 'Deny'),
  actions: field(
    list(oneOf(...ACTIONS), { minItems: 1 }),
    '<actions>',
    'Pub, Sub, Create, Update, Delete, Get, List or All, with commas',
  ),
  resource: ruleTarget.resource,
  cluster: ruleTarget.cluster,
  isDefault: ruleTarget.isDefault,
  sourceIps: field(
    optional(list(name)),
    '--from <ranges>',
    'only for clients in these IP addresses or CIDR ranges, with commas',
  ),
};

const grantTarget = {
  tenant: field(name, '<tenant>', 'its name'),
  topic: field(name, '<topic>', 'a topic of another tenant, or of none'),
  cluster: userTarget.cluster,
};

type RuleTarget = InputOf<typeof ruleTarget>;
type GrantTarget = InputOf<typeof grantTarget>;

export const accessOperations = {
  'put-rule': operation({
    ...forAdmins,
    doc: 'Add a rule, or replace the rule of the user for this resource',
    input: ruleFields,
    admit: async (caller, input) => void (await requireUser(caller, input)),
    preview: (caller, input) => readRules(caller, input),
    explain: (_caller, input, rules) => {
      const [before] = rulesFor(rules, input);
      return {
        changes: [changeOf(input.resource, before && showRule(before), showRule(input))],
        manifest: { of: 'users', name: input.user },
      };
    },
    run: (caller, input) => {
      const { user, decision, resource, actions, sourceIps } = input;
      const entries = [{ decision, resource, actions, sourceIps }];
      return changeUser(caller, input, (direct, address) =>
        direct.putRules(address, user, [{ policyType: policyTypeOf(input), entries }]),
      );
    },
    commands: [ruleCommand('Allow'), ruleCommand('Deny')],
  }),
  'delete-rule': operation({
    ...forAdmins,
    doc: 'Delete a rule',
    input: ruleTarget,
    preview: async (caller, input) => {
      const rules = rulesFor(await readRules(caller, input), input);
      const [rule] = rules;
      if (rule !== undefined) return { rule, rules };
      const { user } = input;
      throw new AdminError('RuleNotFound', `User "${user}" has no such rule`, { names: [user] });
    },
    explain: (_caller, { user }, { rule }) => ({
      changes: [changeOf(rule.resource, showRule(rule), null)],
      manifest: { of: 'users', name: user },
    }),
    run: (caller, input, { rule: { resource, policyType }, rules }) =>
      changeUser(
        caller,
        input,
        (direct, address) => direct.deleteRules(address, input.user, { resource, policyType }),
        rules,
      ),
    commands: [
      {
        name: 'acl delete',
        doc: 'delete a rule',
        dialog: async (terminal, { preview: { rule }, run }) => {
          const brokers = (await run()).join(', ');
          terminal.note(`Deleted the rule of ${rule.user} for ${rule.resource} on ${brokers}`);
        },
      },
    ],
  }),
  'put-grant': operation({
    ...forAdmins,
    doc: 'Let another tenant give its users rules for a topic',
    input: {
      tenant: grantTarget.tenant,
      actions: field(
        list(oneOf(...GRANT_ACTIONS), { minItems: 1 }),
        '<actions>',
        'Pub, Sub or Get, with commas',
        { syntax: 'words', missing: 'Expected the actions Pub, Sub or Get' },
      ),
      topic: grantTarget.topic,
      cluster: grantTarget.cluster,
    },
    admit: requireOwner,
    preview: (caller, input) => readGrantedActions(caller, input),
    explain: (_caller, input, before) => explainGrant(input, before, input.actions),
    run: (caller, input) => putGrant(caller, input, input.actions),
    commands: [
      {
        name: 'tenant grant',
        doc: 'open a topic to a tenant, whose users can then get rules for it; replaces its earlier grant',
        dialog: async (terminal, { input: { tenant, topic, actions }, preview: before, run }) => {
          terminal.note(`Opened ${topic} to tenant ${tenant} on ${(await run()).join(', ')}`);
          const kept = new Set(actions.map((one) => one.toLowerCase()));
          if (kept.has('sub')) kept.add('get');
          const removed = before.filter((one) => !kept.has(one.toLowerCase()));
          if (removed.length === 0) return;
          terminal.note(`Removed ${removed.join()}, which the earlier grant had`);
        },
      },
    ],
  }),
  'delete-grant': operation({
    ...forAdmins,
    doc: 'Close a topic to the users of another tenant',
    input: grantTarget,
    admit: requireOwner,
    preview: (caller, input) => readGrantedActions(caller, input),
    explain: (_caller, input, before) => explainGrant(input, before, []),
    run: (caller, input) => putGrant(caller, input, []),
    commands: [
      {
        name: 'tenant revoke',
        doc: 'close a topic to a tenant again',
        dialog: async (terminal, { input: { tenant, topic }, preview: before, run }) => {
          if (before.length === 0) {
            throw new AdminError('NotFound', `Tenant "${tenant}" has no grant for "${topic}"`);
          }
          terminal.note(`Closed ${topic} to tenant ${tenant} on ${(await run()).join(', ')}`);
        },
      },
    ],
  }),
};

function ruleCommand(
  decision: 'Allow' | 'Deny',
): Command<InputOf<typeof ruleFields>, RuleRow[], string[]> {
  const verb = decision.toLowerCase();
  return {
    name: `acl ${verb}`,
    doc: `${verb} actions; replaces the user's rule for the same resource`,
    fixed: { decision },
    dialog: async (terminal, { input, preview: before, run }) => {
      const brokers = (await run()).join(', ');
      terminal.note(`Saved the rule of ${input.user} for ${input.resource} on ${brokers}`);
      for (const old of rulesFor(before, input)) {
        terminal.note(`It replaces: ${old.decision} ${old.actions.join(',')}`);
      }
    },
  };
}

async function readRules(caller: Caller, { user, cluster }: RuleTarget): Promise<RuleRow[]> {
  return caller.dashboard?.readRules(user) ?? listRules(await mastersFor(caller, cluster), user);
}

/** There are several if the broker groups differ. */
function rulesFor(rules: readonly RuleRow[], target: RuleTarget): RuleRow[] {
  const resource = resourceOf(target.resource);
  const policyType = policyTypeOf(target);
  return rules.filter((one) => one.resource === resource && one.policyType === policyType);
}

function policyTypeOf({ isDefault }: RuleTarget): string {
  return isDefault ? 'Default' : 'Custom';
}

function showRule({
  decision,
  actions,
  sourceIps = [],
}: Pick<RuleRow, 'decision' | 'actions' | 'sourceIps'>): string {
  return `${decision} ${actions.join()} ${sourceIps.join()}`.trim();
}

function findOwner({ tenants }: Dashboard, topic: string): string | undefined {
  return [...tenants.all.values()].find((one) => ownsName(one, topic))?.name;
}

function requireOwner({ dashboard }: DashboardCaller, { topic }: GrantTarget): void {
  if (dashboard.person.administers(findOwner(dashboard, topic))) return;
  throw new AdminError('Forbidden', `This needs the role admin for the tenant of "${topic}"`);
}

async function readGrantedActions(caller: Caller, target: GrantTarget): Promise<string[]> {
  const { cluster, tenant, topic } = target;
  const grants = caller.dashboard
    ? (caller.dashboard.tenants.all.get(tenant)?.received ?? [])
    : (await listTenants(await mastersFor(caller, cluster))).flatMap(({ given, received }) =>
        given.concat(received),
      );
  const own = grants.filter((one) => one.tenant === tenant && one.topic === topic);
  return [...new Set(own.flatMap(({ actions }) => actions))];
}

function explainGrant(
  { tenant, topic }: GrantTarget,
  before: readonly string[],
  after: readonly string[],
) {
  return {
    changes: [changeOf(`${topic} → ${tenant}`, before.join() || null, after.join() || null)],
    manifest: { of: 'topics', name: topic },
  } as const;
}

async function putGrant(
  caller: Caller,
  { cluster, tenant, topic }: GrantTarget,
  actions: readonly string[],
): Promise<string[]> {
  const { dashboard } = caller;
  const masters = await mastersFor(caller, cluster, dashboard && findOwner(dashboard, topic));
  const reached = await changeUsers(masters, (address) =>
    masters.direct.putGrant(address, { actions, tenant, topic }),
  );
  await dashboard?.tenants.refresh();
  return reached;
}
