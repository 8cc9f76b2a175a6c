/**
 * Reads the plain command line of a role without Commander, because loading that library takes a tenth
 * of a broker's startup time. Any other command line is left to Commander, which handles help,
 * abbreviations and errors.
 */
import type { RoleArguments } from './role.ts';

export interface RoleLine extends RoleArguments {
  readonly role: string;
}

const ROLES = ['nameserver', 'broker', 'container', 'controller', 'proxy', 'operator', 'dashboard'];

/** Undefined if Commander must read the command line. */
export function readRoleLine([role, ...rest]: readonly string[]): RoleLine | undefined {
  if (role === undefined || !ROLES.includes(role)) return undefined;
  let file: string | undefined;
  const assignments: string[] = [];
  for (let index = 0; index < rest.length; index++) {
    const word = rest[index] ?? '';
    if (word === '-c' || word === '--config-file') {
      index++;
      file = rest[index];
      if (file === undefined || file.startsWith('-')) return undefined;
    } else if (word.startsWith('-')) {
      return undefined;
    } else {
      assignments.push(word);
    }
  }
  return { role, file, assignments };
}

/** Whether the line was written for a start script of RocketMQ; `scripts/` reads those. */
export function isScriptLine([first = '']: readonly string[]): boolean {
  return /(?:^|\/)(?:sh|bash|nohup|mq[a-z]+)$/.test(first);
}
