/** `gantry admin user …` and `gantry admin acl …`. */
import { readFileSync } from 'node:fs';
import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { type Columns, jsonText, rowsText } from '../../table.ts';
import { requirePassword } from '../../typed-password.ts';
import type { Consent } from '../command-table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showYesOrNo } from '../rows.ts';

export interface Selection {
  readonly cluster?: string | undefined;
}

interface UserOptions extends Selection {
  readonly user: string;
  readonly type?: string | undefined;
  readonly quota?: admin.UserRow['quota'];
  readonly tenant?: string | undefined;
  readonly tenantAdmin?: boolean | undefined;
  readonly status?: string | undefined;
  readonly passwordFile?: string | undefined;
  readonly otherPasswordFile?: string | undefined;
  readonly tokenSubject?: string | undefined;
  readonly certificateSubject?: string | undefined;
  readonly dropPassword?: boolean | undefined;
  readonly dropOtherPassword?: boolean | undefined;
}

interface RuleOptions extends Selection {
  readonly user: string;
  readonly resource: string;
  readonly default?: boolean | undefined;
  readonly from?: string | undefined;
}

const PASSWORD_BYTES = 24;

const userColumns: Columns<admin.UserRow> = {
  USER: ({ user }) => user,
  TYPE: ({ type }) => type,
  STATUS: ({ status }) => status,
  QUOTA: ({ quota = {} }) => showLimits(quota),
  BROKERS: ({ brokers }) => brokers.join(','),
};

const memberColumns: Columns<admin.UserRow> = {
  TENANT: ({ isTenantAdmin, tenant = '-' }) => (isTenantAdmin ? `${tenant} (admin)` : tenant),
};

const signInColumns: Columns<admin.UserRow> = { 'SIGNS IN BY': showProofs };

const ruleColumns: Columns<admin.RuleRow> = {
  USER: ({ user }) => user,
  DECISION: ({ decision }) => decision,
  ACTIONS: ({ actions }) => actions.join(','),
  RESOURCE: ({ resource }) => resource,
  FROM: ({ sourceIps = [] }) => sourceIps.join(',') || 'anywhere',
  POLICY: ({ policyType }) => policyType,
  BROKERS: ({ brokers }) => brokers.join(','),
};

const verdictColumns: Columns<admin.AccessVerdict> = {
  BROKER: ({ broker }) => broker,
  ALLOWED: ({ isAllowed }) => showYesOrNo(isAllowed),
  BECAUSE: ({ reason }) => reason,
};

export async function showUsers(invocation: Invocation, selection: Selection): Promise<void> {
  const users = await withMasters(invocation, selection, admin.listUsers);
  const more = users.some(({ tenant }) => tenant !== undefined) ? memberColumns : {};
  const proofs = users.some((user) => showProofs(user) !== 'password') ? signInColumns : {};
  invocation.print(rowsText(invocation.form, users, { ...userColumns, ...more, ...proofs }));
}

export async function create(invocation: Invocation, options: UserOptions): Promise<void> {
  const { user, type: userType, passwordFile, quota } = options;
  const given = readPassword(passwordFile);
  const isGenerated = given === undefined && !options.tokenSubject && !options.certificateSubject;
  const password = isGenerated
    ? invocation.runtime.random.bytes(PASSWORD_BYTES).toString('base64url')
    : given;
  const showPassword = (): void => {
    if (!isGenerated || password === undefined) return;
    invocation.note('Its password cannot be shown again');
    invocation.print(invocation.form === 'json' ? jsonText({ user, password }) : password);
  };
  const brokers = await withMasters(invocation, options, async (masters) => {
    const isKnown = (await admin.listUsers(masters)).some((row) => row.user === user);
    // Refuse to generate a password, because it would differ from the password on the other brokers.
    if (isKnown && isGenerated) {
      const advice = 'To create it on brokers that lack it, give its password with --password-file';
      throw new CommandError('Failed', `User "${user}" exists already. ${advice}`);
    }
    try {
      const proof = password === undefined ? { hasPassword: false } : { password };
      const settings = { ...settingsOf(options), ...proof, userType, quota };
      return await admin.createUser(masters, user, settings, warnAt(invocation));
    } catch (error) {
      // Show the password after an unclear failure, such as a timeout: the user may have been created.
      const exists = error instanceof admin.AdminError && error.code === 'UserExists';
      if (!exists && !admin.isRefused(error)) showPassword();
      throw error;
    }
  });
  invocation.note(`Created user ${user} on ${brokers.join(', ')}`);
  showPassword();
}

export async function update(invocation: Invocation, options: UserOptions): Promise<void> {
  const { user, type: userType, status: userStatus, dropOtherPassword } = options;
  const password = readPassword(options.passwordFile);
  const otherPassword = dropOtherPassword === true ? '' : readPassword(options.otherPasswordFile);
  const settings = { userType, userStatus, password, otherPassword, quota: options.quota };
  const reached = await onAll(invocation, options, (users, address) =>
    users.updateUser(address, user, { ...settings, ...settingsOf(options) }, warnAt(invocation)),
  );
  invocation.note(`Changed user ${user} on ${reached.join(', ')}`);
}

export async function remove(
  invocation: Invocation,
  options: UserOptions,
  consent: Consent,
): Promise<void> {
  await consent(`Delete user ${options.user} and its rules`);
  const reached = await onAll(invocation, options, (users, address) =>
    users.deleteUser(address, options.user),
  );
  invocation.note(`Deleted user ${options.user} on ${reached.join(', ')}`);
}

export async function forgetGroup(
  invocation: Invocation,
  options: Selection & { readonly group: string },
): Promise<void> {
  await withMasters(invocation, options, (it) => admin.forgetBrokerGroup(it, options.group));
  invocation.note(`Changes of users no longer wait for ${options.group}`);
}

export async function showRules(
  invocation: Invocation,
  options: Selection & { readonly user?: string | undefined },
): Promise<void> {
  const rules = await withMasters(invocation, options, (it) => admin.listRules(it, options.user));
  invocation.print(rowsText(invocation.form, rules, ruleColumns));
}

export async function putRule(
  invocation: Invocation,
  decision: 'Allow' | 'Deny',
  options: RuleOptions & { readonly actions: string },
): Promise<void> {
  const { user, resource, actions, from } = options;
  const entry = { decision, resource, actions: actions.split(','), sourceIps: from?.split(',') };
  const policies = [{ policyType: policyTypeOf(options), entries: [entry] }];
  const before = await withMasters(invocation, options, (it) => admin.listRules(it, user));
  const reached = await onAll(invocation, options, (users, address) =>
    users.putRules(address, user, policies),
  );
  invocation.note(`Saved the rule of ${user} for ${resource} on ${reached.join(', ')}`);
  for (const old of before) {
    const isSameKind = old.policyType === policyTypeOf(options);
    if (!isSameKind || old.resource !== admin.resourceOf(resource)) continue;
    invocation.note(`It replaces: ${old.decision} ${old.actions.join(',')}`);
  }
}

export async function removeRule(invocation: Invocation, options: RuleOptions): Promise<void> {
  const { user } = options;
  const resource = admin.resourceOf(options.resource);
  const which = { resource, policyType: policyTypeOf(options) };
  const reached = await withMasters(invocation, options, async (masters) => {
    const rules = await admin.listRules(masters, user);
    const found = rules.filter(
      (one) => one.resource === resource && one.policyType === which.policyType,
    );
    if (found.length === 0) {
      const advice = `\`${invocation.gantry} admin acl list ${user}\` shows its rules`;
      throw new CommandError('NotFound', `User "${user}" has no such rule: ${advice}`);
    }
    const having = masters.all.filter(({ brokerName }) =>
      found.some(({ brokers }) => brokers.includes(brokerName)),
    );
    return admin.changeUsers(
      masters,
      (address) => masters.direct.deleteRules(address, user, which),
      having,
    );
  });
  invocation.note(`Deleted the rule of ${user} for ${resource} on ${reached.join(', ')}`);
}

export async function check(
  invocation: Invocation,
  options: RuleOptions & { readonly action: string },
): Promise<void> {
  const question = { ...options, source: options.from ?? '' };
  const verdicts = await withMasters(invocation, options, (it) => admin.checkAccess(it, question));
  if (options.from === undefined) {
    invocation.note('Without --from, rules for addresses do not match');
  }
  invocation.print(rowsText(invocation.form, verdicts, verdictColumns));
}

export function showLimits(limits: object): string {
  return (
    Object.entries(limits)
      .map((limit) => limit.join('='))
      .join(',') || 'none'
  );
}

function settingsOf(options: UserOptions) {
  const { certificateSubject, dropPassword, tenant, tenantAdmin, tokenSubject } = options;
  const hasPassword = dropPassword === true ? false : undefined;
  return { certificateSubject, hasPassword, tenant, isTenantAdmin: tenantAdmin, tokenSubject };
}

function showProofs({ certificateSubject, hasPassword, tokenSubject }: admin.UserRow): string {
  const all = [hasPassword === false ? '' : 'password', tokenSubject, certificateSubject];
  return all.filter(Boolean).join('; ') || 'nothing';
}

function policyTypeOf(options: RuleOptions): string {
  return options.default === true ? 'Default' : 'Custom';
}

export function withMasters<T>(
  invocation: Invocation,
  selection: Selection,
  body: (masters: admin.Masters) => Promise<T>,
): Promise<T> {
  return withConnection(invocation, async (it) => body(await admin.lookUpMasters(it, selection)));
}

export function onAll(
  invocation: Invocation,
  selection: Selection,
  change: (users: admin.Masters['direct'], address: string) => Promise<void>,
): Promise<string[]> {
  return withMasters(invocation, selection, (masters) =>
    admin.changeUsers(masters, (address) => change(masters.direct, address)),
  );
}

function warnAt(invocation: Invocation): (text: string) => void {
  return (text) => invocation.note(`Warning: ${text}`);
}

function readPassword(file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new CommandError('NotFound', `Cannot read the password: ${reason}`, { cause });
  }
  return requirePassword(bytes, file);
}
