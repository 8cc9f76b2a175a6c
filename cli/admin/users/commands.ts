/** The commands for users and access rules. Passwords come from files, never from arguments. */
import { USER_QUOTAS } from '../../../protocol/bodies/mod.ts';
import { namedLimit } from '../arguments.ts';
import {
  argument,
  argumentOf,
  type CommandTable,
  choice,
  command,
  flag,
  option,
  word,
} from '../command-table.ts';

const load = () => import('./users.ts');
const loadOwnLimits = () => import('./own-limits.ts');
const loadTakeOver = () => import('./take-over.ts');

const user = argument('<user>', 'its name, which clients call their access key');
const cluster = word('-c, --cluster <cluster>', 'only the brokers of this cluster');
const type = choice('--type <type>', 'a Super user may do everything', ['Normal', 'Super']);
const quota = option(
  '--quota <name=limit>',
  `a limit on each server, or 0 for none; repeat the option for more: ${USER_QUOTAS.join(', ')}`,
  namedLimit(USER_QUOTAS),
);
const membership = {
  tenant: word('--tenant <tenant>', 'the tenant that it belongs to, or "" for none'),
  tenantAdmin: flag(
    '--tenant-admin',
    'it has all rights in its tenant, and manages the users there',
    'it has only the rights of its rules',
  ),
};
const subjects = {
  tokenSubject: word('--token-subject <issuer:sub>', 'the tokens that sign it in, or "" for none'),
  certificateSubject: word(
    '--certificate-subject <name>',
    'the client certificates that sign it in, such as CN=shop,O=acme or DNS:shop.example, or "" for none',
  ),
};
const resource = argument('<resource>', 'such as Topic:orders, Group:billing*, Cluster:* or *');
const isDefault = flag('--default', 'a default rule, which counts only if no other rule matches');

export const userCommands: CommandTable = {
  list: command({
    doc: 'show the users',
    options: { cluster },
    run: async (it, options) => (await load()).showUsers(it, options),
  }),
  limits: command({
    doc: 'show your own quota, and the limits and use of your tenant; every user may do this',
    options: { cluster },
    run: async (it, options) => (await loadOwnLimits()).showOwnLimits(it, options),
  }),
  create: command({
    doc: 'create a user on all broker groups that lack it',
    arguments: { user },
    options: {
      cluster,
      type,
      quota,
      ...membership,
      ...subjects,
      passwordFile: word(
        '--password-file <file>',
        'its password; without it or a subject, one is generated and printed',
      ),
    },
    run: async (it, given) => (await load()).create(it, given),
  }),
  update: command({
    doc: 'change a user; what is left out stays',
    arguments: { user },
    options: {
      cluster,
      type,
      quota,
      ...membership,
      ...subjects,
      status: choice('--status <status>', 'whether it may sign in', ['enable', 'disable']),
      passwordFile: word('--password-file <file>', 'its new password'),
      otherPasswordFile: word(
        '--other-password-file <file>',
        'a second password that is valid too',
      ),
      dropPassword: flag('--drop-password', 'remove both passwords'),
      dropOtherPassword: flag('--drop-other-password', 'remove the second password'),
    },
    run: async (it, given) => (await load()).update(it, given),
  }),
  delete: command({
    doc: 'delete a user and its rules',
    arguments: { user },
    options: { cluster },
    asks: true,
    run: async (it, given, consent) => (await load()).remove(it, given, consent),
  }),
  'forget-group': command({
    doc: 'let changes of users succeed without a broker group that is gone for good',
    arguments: { group: argument('<group>', 'the name of the broker group') },
    options: { cluster },
    run: async (it, given) => (await load()).forgetGroup(it, given),
  }),
  export: command({
    doc: "write the users of one of RocketMQ's brokers to a file, with their passwords and rules",
    arguments: {
      broker: argument('<address>', 'host:port of the broker'),
      file: argument('<file>', 'a new file, which only you can read'),
    },
    run: async (it, given) => (await loadTakeOver()).exportUsers(it, given),
  }),
  import: command({
    doc: 'create the users of plain_acl.yml or of an export; existing users stay as they are',
    arguments: { files: argumentOf<string[]>('<file...>', 'the files, or - for standard input') },
    options: { cluster, dryRun: flag('--dry-run', 'only show what would be created') },
    asks: true,
    run: async (it, given, consent) => (await loadTakeOver()).importUsers(it, given, consent),
  }),
};

function ruleCommand(decision: 'Allow' | 'Deny') {
  return command({
    doc: `${decision.toLowerCase()} actions; replaces the user's rule for the same resource`,
    arguments: {
      user,
      actions: argument(
        '<actions>',
        'Pub, Sub, Create, Update, Delete, Get, List or All, with commas',
      ),
      resource,
    },
    options: {
      cluster,
      default: isDefault,
      from: word(
        '--from <ranges>',
        'only for clients in these IP addresses or CIDR ranges, with commas',
      ),
    },
    run: async (it, given) => (await load()).putRule(it, decision, given),
  });
}

export const aclCommands: CommandTable = {
  list: command({
    doc: 'show the rules',
    arguments: { user: argumentOf<string | undefined>('[user]', 'only those of this user') },
    options: { cluster },
    run: async (it, given) => (await load()).showRules(it, given),
  }),
  allow: ruleCommand('Allow'),
  deny: ruleCommand('Deny'),
  delete: command({
    doc: 'delete a rule',
    arguments: { user, resource },
    options: { cluster, default: isDefault },
    run: async (it, given) => (await load()).removeRule(it, given),
  }),
  check: command({
    doc: 'say whether a user may do something, and by which rule',
    arguments: {
      user,
      action: argument('<action>', 'Pub, Sub, Create, Update, Delete, Get or List'),
      resource: argument('<resource>', 'such as Topic:orders or Group:billing'),
    },
    options: { cluster, from: word('--from <address>', 'the IP address of the client') },
    run: async (it, given) => (await load()).check(it, given),
  }),
};
