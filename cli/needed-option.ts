/**
 * A required option of a command. Commander's `requiredOption` is not used, because it reports a
 * missing option before it looks for misspelt options, and a misspelling is nearly always the cause.
 */
import type { Command, Option } from 'commander';

export function needs(command: Command, option: Option): Command {
  option.description = `${option.description} (needed)`;
  return command.addOption(option).hook('preAction', (_, action) => {
    if (action.getOptionValue(option.attributeName()) !== undefined) return;
    action.error(`error: required option '${option.flags}' not specified`);
  });
}
