/** `gantry admin user export` and `user import`. */

import { readFileSync, writeFileSync } from 'node:fs';
import { visit } from 'yaml';
import * as admin from '../../../admin/mod.ts';
import { type FoundUsers, usersOfPlainAcl } from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { userTable } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { describeYamlError, parseYaml } from '../../../runtime/config/yaml/mod.ts';
import { decodeFile, findMisreadLine, NetworkError } from '../../../runtime/mod.ts';
import { rowsText } from '../../table.ts';
import type { Consent } from '../command-table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

interface ImportOptions {
  readonly files: readonly string[];
  readonly cluster?: string | undefined;
  readonly dryRun?: boolean | undefined;
}

type Row = ReturnType<typeof rowOf>;

const STANDARD_INPUT = 0;
const ONLY_FOR_OWNER = 0o600;

const columns: Columns<Row> = {
  USER: ({ user }) => user,
  TYPE: ({ type }) => type,
  STATUS: ({ status }) => status,
  'NEW ON': ({ newOn }) => newOn.join(',') || 'none: it exists',
  RULES: ({ rules }) => rules.join('; '),
};

export async function exportUsers(
  invocation: Invocation,
  { broker, file }: { readonly broker: string; readonly file: string },
): Promise<void> {
  const { users, remarks } = await withConnection(invocation, (it) => {
    invocation.wait(`Asking ${broker}`);
    return admin.readUsers(it, broker).catch((cause: unknown) => {
      if (!(cause instanceof NetworkError)) throw cause;
      // Drop the `cause`. It would add advice about name servers, which this command does not use.
      throw new CommandError('Unreachable', cause.message);
    });
  });
  for (const remark of remarks) invocation.note(remark);
  if (users.length === 0) {
    throw new CommandError('NotFound', `Cannot export: ${broker} tells no user with its password`);
  }
  const bytes = userTable.encode({ users: new Map(users) }, 'standard');
  try {
    // Never overwrites, because an existing file may be readable by other users.
    writeFileSync(file, bytes, { flag: 'wx', mode: ONLY_FOR_OWNER });
  } catch (cause) {
    throw new CommandError('Failed', `Cannot write a new file: ${reasonOf(cause)}`, { cause });
  }
  invocation.note(`Wrote ${countOf(users)} to ${file}. It has the passwords: delete it after use`);
}

export async function importUsers(
  invocation: Invocation,
  options: ImportOptions,
  consent: Consent,
): Promise<void> {
  const all = options.files.map((file) => ({ file, ...usersInFile(file, read(file)) }));
  const users = all.flatMap((one) => one.users);
  const remarks = all.flatMap((one) => one.remarks.map((text) => `${one.file}: ${text}`));
  if (users.length === 0) {
    const message = `Cannot import: there is no user in ${options.files.join(', ')}`;
    throw new CommandError('Refused', [...remarks, message].join('\n'));
  }
  await withConnection(invocation, async (connection) => {
    const masters = await admin.lookUpMasters(connection, options);
    if (options.dryRun !== true) await admin.requireAllGroups(masters);
    const preview = await admin.previewImport(masters, { users, remarks });
    invocation.print(rowsText(invocation.form, preview.users.map(rowOf), columns));
    for (const remark of preview.remarks) invocation.note(remark);
    const missing = preview.users.filter((one) => one.masters.length > 0);
    if (options.dryRun === true || missing.length === 0) {
      invocation.note('Nothing was changed');
      return;
    }
    invocation.stopWaiting();
    await consent(`create ${countOf(missing)}`);
    await admin.applyImport(connection, preview);
    const reached = new Set(missing.flatMap((one) => rowOf(one).newOn));
    invocation.note(`Created ${countOf(missing)} on ${[...reached].join(', ')}`);
  });
}

function rowOf({ name, user, masters }: admin.ImportedUser) {
  const rules = user.policies.flatMap(({ policyType, entries }) =>
    entries.map(({ decision, actions, resource, sourceIps = [] }) => {
      const from = sourceIps.length > 0 ? ` from ${sourceIps.join(',')}` : '';
      const kind = policyType === 'Default' ? ' (default)' : '';
      return `${decision} ${actions.join(',')} ${resource}${from}${kind}`;
    }),
  );
  const newOn = masters.map(({ brokerName }) => brokerName);
  return { user: name, type: user.userType, status: user.userStatus, newOn, rules };
}

function read(file: string): Buffer {
  try {
    return readFileSync(file === '-' ? STANDARD_INPUT : file);
  } catch (cause) {
    throw new CommandError('NotFound', `Cannot read ${file}: ${reasonOf(cause)}`, { cause });
  }
}

function countOf({ length }: readonly unknown[]): string {
  return length === 1 ? '1 user' : `${length} users`;
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}

/**
 * Reads a file with users: a `plain_acl.yml`, or what `user export` writes. Such files contain
 * passwords, so no error quotes their content.
 */
export function usersInFile(file: string, bytes: Uint8Array): FoundUsers {
  const text = decodeFile(bytes).replaceAll(/\r\n?/g, '\n');
  try {
    if (/^\s*\{\s*"users"/.test(text)) return exportedUsers(text);
    const { data, lineRemarks } = parseAsTexts(text);
    const { users, remarks } = usersOfPlainAcl(data);
    return { users, remarks: [...lineRemarks, ...remarks] };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new CommandError('Refused', `${file}: ${error.message}`);
  }
}

function exportedUsers(text: string): FoundUsers {
  const line = findMisreadLine(text);
  if (line !== undefined) refuse(`line ${line}`, 'a file in UTF-8');
  try {
    return { users: [...userTable.decode(Buffer.from(text)).users], remarks: [] };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return refuse('the file', 'it as `user export` has written it');
  }
}

/** Keeps numbers, dates and booleans as text, because they may be passwords. */
function parseAsTexts(text: string): { data: unknown; lineRemarks: string[] } {
  const { documents, lines } = parseYaml(text, { version: '1.1' });
  const lineAt = (offset = 0) => `line ${lines.linePos(offset).line}`;
  const [problem] = documents.flatMap(({ errors, warnings }) => errors.concat(warnings));
  if (problem !== undefined) {
    refuse(describeYamlError(problem, lines), 'YAML, with unusual values in quotes');
  }
  const [document = null, second] = documents;
  if (second !== undefined) refuse(lineAt(second.range[0]), 'only one YAML document');
  const lineRemarks: string[] = [];
  visit(document, {
    Scalar(_key, node) {
      const { value, source = '', range } = node;
      if (value === null || typeof value === 'string' || typeof value === 'symbol') return;
      node.value = source;
      if (typeof value === 'boolean' || /^-?(?:0|[1-9]\d*)$/.test(source)) return;
      lineRemarks.push(
        `The value in ${lineAt(range?.[0])} is taken as it is written. RocketMQ may have read it as a number or date`,
      );
    },
  });
  return { data: document?.toJS() ?? null, lineRemarks };
}

function refuse(what: string, expected: string): never {
  throw new Failure('InvalidParameter', `Cannot read ${what}: expected ${expected}`);
}
