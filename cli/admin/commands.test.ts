import { Command, CommanderError, Option } from 'commander';
import { expect, test } from 'vitest';
import { addAdmin } from './admin-command.ts';
import type { CommandTable } from './command-table.ts';
import { adminCommands } from './commands.ts';

/** The error message for a wrong command line. */
async function complaint(line: string): Promise<string> {
  const said: string[] = [];
  const gantry = new Command('gantry')
    .exitOverride()
    .configureOutput({ writeErr: (text) => said.push(text), writeOut: (text) => said.push(text) });
  addAdmin(gantry, adminCommands);
  const parsed = gantry.parseAsync(line.split(' '), { from: 'user' });
  await expect(parsed).rejects.toBeInstanceOf(CommanderError);
  return said.join('');
}

test.each([
  ['admin send --body hi', "required option '-t, --topic <topic>'"],
  ['admin send --tpoic T --body hi', "unknown option '--tpoic'"],
  ['admin message query -t T --kye k', "unknown option '--kye'"],
  ['admin send -t T --count none', 'Expected a whole number from 1'],
  ['admin send -t T --property p', 'Expected name=value'],
  ['admin send -t T --queue x', 'broker-a:3'],
  ['admin consume -t T --from yesterday', 'Expected first, last'],
  ['admin consume -t T --timeout 0', 'Expected seconds'],
  ['admin consume -t T -o xml', 'Allowed choices are table, json'],
  ['admin topic create', "missing required argument 'topic'"],
  ['admin topic create T --queues 0', 'Expected a whole number from 1 to 1024'],
  ['admin topic create T --perm x', 'Allowed choices are r, w, rw'],
  ['admin broker config set', "missing required argument 'setting=value'"],
  ['admin broker config set a', 'Expected name=value'],
  ['admin message query -t T --key k --tag t', 'cannot be used with option'],
  ['admin message list -t T --from first --offset 3', 'cannot be used with option'],
  ['admin dead-letter list', "missing required argument 'group'"],
  ['admin dead-letter send g --from noon', 'Expected milliseconds since 1970, or a time'],
  ['admin cluster list --watch never', 'Expected seconds'],
  ['admin topic remove T', "unknown command 'remove'"],
])('gantry %s: %s', async (line, advice) => {
  expect(await complaint(line)).toContain(advice);
});

test('each option of a row has the name under which the command gets it', () => {
  const misnamed = (table: CommandTable): string[] =>
    Object.values(table).flatMap((row) => {
      if (row === undefined) return [];
      if ('commands' in row) return misnamed(row.commands);
      const options = Object.entries(row.options);
      return options.flatMap(([name, { flags }]) =>
        new Option(flags).attributeName() === name ? [] : [flags],
      );
    });
  expect(misnamed(adminCommands)).toEqual([]);
});

test('every command says which cluster it is for, and how it prints', () => {
  const gantry = new Command('gantry');
  addAdmin(gantry, adminCommands);
  const leaves = (command: Command): Command[] =>
    command.commands.length === 0 ? [command] : command.commands.flatMap(leaves);
  for (const leaf of leaves(gantry)) {
    const flags = leaf.options.map(({ long }) => long);
    expect(flags, leaf.name()).toEqual(
      expect.arrayContaining(['--nameserver', '--name', '--state', '--output']),
    );
  }
});
