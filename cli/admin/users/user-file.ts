/**
 * Reads a file with users: a `plain_acl.yml`, or what `user export` writes. Such files contain
 * passwords, so no error quotes their content.
 */

import { visit } from 'yaml';
import { type FoundUsers, usersOfPlainAcl } from '../../../admin/mod.ts';
import { userTable } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { describeYamlError, parseYaml } from '../../../runtime/config/yaml/mod.ts';
import { decodeFile, findMisreadLine } from '../../../runtime/mod.ts';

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
