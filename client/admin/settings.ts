/**
 * Converts the settings of a server: they are read as lines without escapes, and written as Java
 * properties.
 */

/** Answers have one setting per line, as `key=value` without escapes. */
export function parseSettings(body: Buffer): Map<string, string> {
  const lines = body
    .toString()
    .split('\n')
    .filter((line) => line.includes('='));
  return new Map(
    lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  );
}

/** Writes Java's properties syntax, in which a backslash escapes. */
export function printSettings(changes: Readonly<Record<string, string>>): Buffer {
  const lines = Object.entries(changes).map(([key, value]) => {
    return `${key}=${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`;
  });
  return Buffer.from(lines.join(''));
}
