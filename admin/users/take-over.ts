/** Reads all users of a broker, and creates users from elsewhere on the masters that lack them. */
import { rulesOf } from '../../access/mod.ts';
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Masters } from '../brokers/masters.ts';
import type { BrokerProcess } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { groupsWithoutMaster, mastersToFill, readGroupLists } from './changes.ts';
import type { FoundUsers } from './plain-acl.ts';
import { listUsers } from './users.ts';

export interface ImportPreview {
  readonly users: readonly ImportedUser[];
  readonly remarks: readonly string[];
}

export interface ImportedUser {
  readonly name: string;
  /** The user with its password. */
  readonly user: StoredUser;
  /** Whether a master has a user of this name. */
  readonly exists?: boolean;
  /** The masters that lack the user, and share no users with a master that has it. */
  readonly masters: readonly BrokerProcess[];
}

/** A broker saves changes that arrive together in one write. */
const AT_ONCE = 16;

/** The users with their passwords and rules. RocketMQ tells them only to a Super user. */
export async function readUsers(connection: Connection, address: string): Promise<FoundUsers> {
  const users: [string, StoredUser][] = [];
  const remarks: string[] = [];
  for (const { username = '' } of await connection.direct.users(address)) {
    const user = await connection.direct.findUser(address, username);
    if (user?.password) users.push([username, user]);
    else remarks.push(`User ${username}: left out, because the broker does not tell its password`);
  }
  return { users, remarks };
}

export async function previewImport(masters: Masters, found: FoundUsers): Promise<ImportPreview> {
  const present = Map.groupBy(await listUsers(masters), ({ user }) => user);
  const lists = await readGroupLists(masters);
  const remarks = [...found.remarks];
  const users: ImportedUser[] = [];
  const seen = new Set<string>();
  for (const [name, user] of found.users) {
    const problem = seen.has(name) ? 'Only the first with this name counts' : findProblem(user);
    seen.add(name);
    if (problem !== undefined) {
      remarks.push(`User ${name}: left out. ${problem}`);
      continue;
    }
    remarks.push(...orderRemarks(name, user));
    const having = (present.get(name) ?? []).flatMap(({ brokers }) => brokers);
    const lacking = mastersToFill(masters, lists, having);
    if (having.length + lacking.length < masters.all.length) {
      remarks.push(
        `User ${name}: it exists only on ${having.join(', ')}. To replace it in all groups, delete it first`,
      );
    }
    users.push({ name, user, exists: having.length > 0, masters: lacking });
  }
  return { users, remarks };
}

/** An import would change the users that only an absent group has. */
export async function requireAllGroups(masters: Masters): Promise<void> {
  const names = await groupsWithoutMaster(masters, await readGroupLists(masters));
  if (names.length === 0) return;
  const message = `Cannot import: expected a master in ${names.join(', ')}, which may have these users already. Repeat this when it is back, or use \`user forget-group\` if it is gone for good`;
  throw new AdminError('NotFound', message, { names });
}

/** After a failure, a new preview has the users that are still missing. */
export async function applyImport(connection: Connection, preview: ImportPreview): Promise<void> {
  const steps = preview.users.flatMap((imported) =>
    imported.masters.map(
      ({ address }) =>
        () =>
          createWhole(connection, address, imported),
    ),
  );
  for (let at = 0; at < steps.length; at += AT_ONCE) {
    connection.onProgress(`Creating users: ${Math.floor((100 * at) / steps.length)} %`);
    const running = steps.slice(at, at + AT_ONCE).map((step) => step());
    // A failure must not interrupt another step between a user and its rules.
    await Promise.allSettled(running);
    await Promise.all(running);
  }
}

/** A user that lacks one of its rules might have more rights, so the whole user is left out. */
function findProblem({ policies }: StoredUser): string | undefined {
  try {
    rulesOf(policies);
    return undefined;
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  }
}

/** RocketMQ 5.3.3 may let a denial for a prefix win over a more exact rule. Here it never does. */
function orderRemarks(name: string, { policies }: StoredUser): string[] {
  const rules = rulesOf(policies);
  const denials = rules.filter((rule) => !rule.isAllowed && rule.isPrefix && rule.name !== '');
  return denials.flatMap(({ entry: { resource }, isDefault, name: prefix, type }) => {
    const inside = rules
      .filter((rule) => rule.isAllowed && rule.isDefault === isDefault && rule.type === type)
      .filter((rule) => rule.name.startsWith(prefix) && rule.entry.resource !== resource)
      .map(({ entry }) => entry.resource);
    if (inside.length === 0) return [];
    return `User ${name}: Allow on ${inside.join(', ')} wins over Deny on ${resource}. RocketMQ may have refused what this allows`;
  });
}

async function createWhole(
  { direct }: Connection,
  address: string,
  { name, exists, user: { policies, ...settings } }: ImportedUser,
): Promise<void> {
  await direct.createUser(address, name, settings);
  if (policies.every(({ entries }) => entries.length === 0)) return;
  try {
    await direct.putRules(address, name, policies);
  } catch (error) {
    // The next import would leave the user without rules. But a deletion reaches all groups.
    if (exists !== true) await Promise.allSettled([direct.deleteUser(address, name)]);
    throw error;
  }
}
