/**
 * The programming language that a client reports: a number in binary headers, a name in JSON headers.
 * Lists of connections show the language, and a few answers depend on it.
 */
const names = [
  'JAVA',
  'CPP',
  'DOTNET',
  'PYTHON',
  'DELPHI',
  'ERLANG',
  'RUBY',
  'OTHER',
  'HTTP',
  'GO',
  'PHP',
  'OMS',
  'RUST',
  'NODE_JS',
] as const;

export type LanguageName = (typeof names)[number];

const codes: ReadonlyMap<string, number> = new Map(names.map((name, code) => [name, code]));

/** The default language. Gantry always sends `JAVA`, because some clients know no other value. */
export const JAVA = 0;
const OTHER = 7;

export function languageName(code: number): LanguageName {
  return names[code] ?? 'OTHER';
}

export function languageCode(name: string): number {
  return codes.get(name) ?? OTHER;
}
