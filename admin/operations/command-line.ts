/** Formats `gantry admin` commands, quoted so that they can be pasted safely into a POSIX shell. */
import { assert } from '../../runtime/mod.ts';
import { type Flag, fieldsOf, isOption } from './fields.ts';
import type { Operation } from './operation.ts';

type Value = string | number | boolean | readonly string[] | undefined;

/** The command that does the same as the operation with this input. */
export function commandLineOf(
  { commands, input: fields }: Operation,
  input: Readonly<Record<string, unknown>>,
): string {
  const command = commands.find(({ fixed = {} }) =>
    Object.entries(fixed).every(([name, value]) => input[name] === value),
  );
  assert(command !== undefined, 'a command in the row, or from its `explain`');
  const operands: string[] = [];
  const options: Record<string, Value> = {};
  for (const { name, flag } of fieldsOf(fields)) {
    if (flag === undefined || input[name] === undefined) continue;
    const value = typedValueOf(flag, input[name] as Value);
    if (isOption(flag)) options[/--([\w-]+)/.exec(flag.flags)?.[1] ?? name] = value;
    else operands.push(String(value));
  }
  return commandLine(command.name, operands, options);
}

/**
 * `command` holds the words after `gantry admin`. An option whose value is a list is repeated, and a
 * false option is written as `--no-name`.
 */
export function commandLine(
  command: string,
  operands: readonly string[] = [],
  options: Readonly<Record<string, Value>> = {},
): string {
  const flags = Object.entries(options).flatMap(([name, value]) => {
    if (value === undefined) return [];
    if (typeof value === 'boolean') return `--${value ? '' : 'no-'}${name}`;
    return [value].flat().flatMap((one) => [`--${name}`, quoted(String(one))]);
  });
  const words = operands.map(quoted);
  const looksLikeOption = operands.some((word) => word.startsWith('-'));
  const rest = looksLikeOption ? [...flags, '--', ...words] : [...words, ...flags];
  return ['gantry admin', command, ...rest].join(' ');
}

export function quoted(word: string): string {
  return /^[\w%@:.,/+-][\w%@:.,/+=-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function typedValueOf({ negated, syntax }: Flag, value: Value): Value {
  if (syntax === 'passwordFile') return 'password.txt';
  if (syntax === 'place' && typeof value === 'number') return new Date(value).toISOString();
  if (typeof value === 'object') return value.join() || undefined;
  return value === false && negated === undefined ? undefined : value;
}
