/** Checks a command that the dashboard shows against the command line. */
import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';
import { adminCommands } from '../../cli/admin/commands.ts';
import { program } from '../../cli/program.ts';

/** The words that a shell makes of a command, after `gantry`. */
export function wordsOf(line: string): string[] {
  return execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
    .split('\0')
    .slice(1, -1);
}

/** Fails unless the command line knows the command and all its options. */
export function expectKnownCommand(line: string): void {
  const words = wordsOf(line);
  let command = program(adminCommands);
  while (command.commands.length > 0) {
    const name = words.shift();
    const found = command.commands.find((one) => one.name() === name);
    if (found === undefined) throw new Error(`There is no command for: ${line}`);
    command = found;
  }
  expect(command.parseOptions(words).unknown, line).toEqual([]);
}
