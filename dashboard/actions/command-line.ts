/** Writes `gantry admin` commands that can be pasted into a POSIX shell, whatever names they hold. */

type Value = string | number | boolean | readonly string[] | undefined;

/**
 * `command` is the words after `gantry admin`. An option with a list is repeated, and a false option is
 * written `--no-name`.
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
