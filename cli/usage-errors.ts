/** Formats errors in a command line like all other errors, and points to the matching help. */
import type { Command } from 'commander';
import { calledAs } from '../runtime/command/mod.ts';
import { findNearest, withoutPasswords } from '../runtime/config/mod.ts';

export function explainUsageErrors(command: Command, words: readonly string[] = []): void {
  const typed = [calledAs(), ...words].join(' ');
  const what = command.commands.length > 0 ? 'shows all commands' : 'says what it takes';
  command
    .showHelpAfterError(`(${typed} --help ${what})`)
    // Turn off Commander's suggestions, which are often far off. `suggestion` replaces them.
    .showSuggestionAfterError(false)
    .configureOutput({
      outputError: (text, write) => write(explained(text, command)),
    });
  for (const below of command.commands) explainUsageErrors(below, [...words, below.name()]);
}

function explained(text: string, command: Command): string {
  return text
    .replace(/(?<=unknown option ').*(?=')/, withoutPasswords)
    .replace(/^error: /, 'gantry: ')
    .trimEnd()
    .concat(suggestion(text, command), '\n');
}

function suggestion(text: string, command: Command): string {
  const [, kind, word = ''] = /unknown (command|option) '([^']+)'/.exec(text) ?? [];
  const names =
    kind === 'option'
      ? command.options.flatMap(({ long }) => long ?? [])
      : command
          .createHelp()
          .visibleCommands(command)
          .map((below) => below.name());
  const nearest = kind === undefined ? undefined : findNearest(word, names);
  return nearest === undefined ? '' : ` (did you mean ${nearest}?)`;
}
