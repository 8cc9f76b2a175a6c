/**
 * Reads a file with users: a `plain_acl.yml`, or what `user export` writes. Such files contain
 * passwords, so no error quotes them.
 */
import { LineCounter, parseDocument, visit } from 'yaml';
import { type FoundUsers, usersOfPlainAcl } from '../../../admin/mod.ts';
import { decodeFile, isUncertain } from '../../../config/mod.ts';
import { userTable } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { CommandError } from '../../command-error.ts';

export function usersInFile(file: string, bytes: Uint8Array): FoundUsers {
  const text = decodeFile(bytes).text.replaceAll(/\r\n?/g, '\n');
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
  try {
    return { users: [...userTable.decode(Buffer.from(text)).users], remarks: [] };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return refuse('the file', 'it as `user export` has written it');
  }
}

/** Numbers, dates and truth values stay as they are written, because they may be passwords. */
function parseAsTexts(text: string): { data: unknown; lineRemarks: string[] } {
  const lineCounter = new LineCounter();
  const lineAt = (offset = 0) => `line ${lineCounter.linePos(offset).line}`;
  const document = parseDocument(text, {
    version: '1.1',
    lineCounter,
    prettyErrors: false,
    logLevel: 'error',
  });
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined) {
    const kind = problem.code.toLowerCase().replaceAll('_', ' ');
    refuse(`${lineAt(problem.pos[0])} (${kind})`, 'YAML, with unusual values in quotes');
  }
  const lineRemarks: string[] = [];
  visit(document, {
    Alias(_key, node) {
      if (node.resolve(document) === undefined) {
        refuse(lineAt(node.range?.[0]), 'quotes around a value that begins with *');
      }
    },
    Scalar(_key, node) {
      const { value, source = '', range } = node;
      if (isUncertain(source)) refuse(lineAt(range?.[0]), 'a file in UTF-8');
      if (value === null || typeof value === 'string' || typeof value === 'symbol') return;
      node.value = source;
      if (typeof value === 'boolean' || /^-?(?:0|[1-9]\d*)$/.test(source)) return;
      lineRemarks.push(
        `The value in ${lineAt(range?.[0])} is taken as it is written. RocketMQ may have read it as a number or date`,
      );
    },
  });
  // Any number of accounts may share one list.
  return { data: document.toJS({ maxAliasCount: -1 }), lineRemarks };
}

function refuse(what: string, expected: string): never {
  throw new Failure('InvalidParameter', `Cannot read ${what}: expected ${expected}`);
}
