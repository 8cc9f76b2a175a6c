/** Runs commands that come from the table of operations, with options as the parser would give them. */
import type { CommandRow, CommandTable, Consent } from '../../cli/admin/command-table.ts';
import { adminCommands } from '../../cli/admin/commands.ts';
import type { Invocation } from '../../cli/admin/invocation.ts';

const agree: Consent = () => Promise.resolve();

export const createTopic = withName('topic create', 'topic');
export const updateTopic = withName('topic update', 'topic');
export const deleteTopic = withName('topic delete', 'topic');
export const createGroup = withName('group create', 'group');
export const updateGroup = withName('group update', 'group');
export const deleteGroup = withName('group delete', 'group');
export const resetGroup = withName('group reset', 'group');
export const startCanary = withName('group canary start', 'group');
export const endCanary = withName('group canary end', 'group');

/** `name` is the words after `gantry admin`. */
export function runCommand(
  invocation: Invocation,
  name: string,
  given: object,
  consent = agree,
): Promise<void> {
  return rowOf(adminCommands, name.split(' ')).run(invocation, given as never, consent);
}

function rowOf(table: CommandTable, [word = '', ...rest]: readonly string[]): CommandRow {
  const found = table[word];
  if (found === undefined) throw new Error(`There is no command "${word}"`);
  return 'commands' in found ? rowOf(found.commands, rest) : found;
}

function withName(command: string, argument: string) {
  return (invocation: Invocation, name: string | string[], options: object, consent?: Consent) =>
    runCommand(invocation, command, { ...options, [argument]: name }, consent);
}
