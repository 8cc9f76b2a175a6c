/**
 * What a peer says about its software: its programming language and its version of RocketMQ.
 *
 * The language is a number in binary headers, and a name in JSON headers.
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

/** The default language. Gantry's servers send it, because some clients know no other value. */
export const JAVA = 0;
/** Among remoting clients, only Gantry's producers and consumers name this language. */
export const NODE_JS = 13;
const OTHER = 7;

export function languageName(code: number): LanguageName {
  return names[code] ?? 'OTHER';
}

export function languageCode(name: string): number {
  return codes.get(name) ?? OTHER;
}

/**
 * The number of the 4.0.0 snapshot. From here on, each minor version has ten patch versions, and each
 * patch version has two numbers: snapshot and release.
 */
const FIRST = 212;
/** The first number after 5.9.9. */
const END = 612;

/** The name as in RocketMQ, such as `V5_3_3`. Versions before 4.0.0 are `V3`. */
export function versionName(version: number): string {
  if (version >= END) return 'HIGHER_VERSION';
  if (!(version >= FIRST)) return 'V3';
  const release = (version - FIRST) >> 1;
  const major = 4 + Math.floor(release / 100);
  const minor = Math.floor(release / 10) % 10;
  const isSnapshot = (version - FIRST) % 2 === 0;
  return `V${major}_${minor}_${release % 10}${isSnapshot ? '_SNAPSHOT' : ''}`;
}

/** The number of a version such as `5.0.8`. Undefined if RocketMQ has no number for that version. */
export function versionNumber(text: string): number | undefined {
  const digits = /^v?([45])\.(\d)\.(\d)(?!\d)/.exec(text)?.slice(1).join('');
  return digits === undefined ? undefined : FIRST + 2 * (Number(digits) - 400) + 1;
}
