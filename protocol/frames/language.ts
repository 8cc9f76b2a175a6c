/**
 * The language of a client, as it states it: a number in binary headers, a name in JSON headers.
 * Lists of connections show it, and a few answers depend on it.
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

/** The default for headers without a language. Gantry sends it, as some clients know no other. */
export const JAVA = 0;
const OTHER = 7;

/** `OTHER` for an unknown code. */
export function languageName(code: number): LanguageName {
  return names[code] ?? 'OTHER';
}

/** The code of `OTHER` for an unknown name. */
export function languageCode(name: string): number {
  return codes.get(name) ?? OTHER;
}
