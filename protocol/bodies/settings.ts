/** The settings of a server. Reading and changing them use two different text formats. */

/** Answers have one setting per line, as `key=value` without escapes. */
export const settingLines = {
  decode(bytes: Buffer): Map<string, string> {
    const lines = bytes
      .toString()
      .split('\n')
      .filter((line) => line.includes('='));
    return new Map(
      lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
    );
  },
};

/** Changes use the syntax of Java properties files, with backslash escapes. */
export const settingChanges = {
  encode(changes: Readonly<Record<string, string>>): Buffer {
    const lines = Object.entries(changes).map(([key, value]) => {
      return `${key}=${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`;
    });
    return Buffer.from(lines.join(''));
  },
};
