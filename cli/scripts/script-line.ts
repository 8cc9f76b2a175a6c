/**
 * Reads a command line that was written for one of RocketMQ's start scripts, such as `sh mqbroker -n
 * namesrv:9876 -c broker.conf`. The image has no shell, and gives `gantry` the whole line.
 *
 * The line must have a single command.
 * Words that only say how a command runs, such as `nohup`, `> log` and `&`, are dropped.
 */
import { basename } from 'node:path';
import { CommandError } from '../../runtime/command/mod.ts';
import { withoutPasswords } from '../../runtime/config/mod.ts';

/** What a flag stands for: a file, a switch, or the configuration option with the given name. */
type Meaning =
  'file' | 'proxyFile' | 'hasProxy' | 'namesrvAddr' | 'proxyMode' | `brokerConfigPath${'' | 's'}`;

interface Script {
  readonly role: string;
  readonly flags: Readonly<Record<string, Meaning>>;
}

const names = { '-n': 'namesrvAddr', '--namesrvAddr': 'namesrvAddr' } as const;
const usual = { '-c': 'file', '--configFile': 'file', ...names } as const;

const scripts: Readonly<Record<string, Script>> = {
  mqnamesrv: { role: 'nameserver', flags: usual },
  mqcontroller: { role: 'controller', flags: usual },
  mqbroker: {
    role: 'broker',
    flags: {
      ...usual,
      '--enable-proxy': 'hasProxy',
      '-pc': 'proxyFile',
      '--proxyConfigPath': 'proxyFile',
    },
  },
  mqbrokercontainer: {
    role: 'container',
    flags: { ...usual, '-b': 'brokerConfigPaths', '--brokerConfigFiles': 'brokerConfigPaths' },
  },
  mqproxy: {
    role: 'proxy',
    flags: {
      ...names,
      '-pc': 'file',
      '--proxyConfigPath': 'file',
      '-pm': 'proxyMode',
      '--proxyMode': 'proxyMode',
      '-bc': 'brokerConfigPath',
      '--brokerConfigPath': 'brokerConfigPath',
    },
  },
};

export const SCRIPT_NAMES: readonly string[] = [...Object.keys(scripts), 'mqshutdown'];

export interface ScriptLine {
  readonly role: string;
  readonly file: string | undefined;
  readonly proxyFile: string | undefined;
  readonly hasProxy: boolean;
  readonly assignments: readonly string[];
}

export function readScriptLine(line: readonly string[]): ScriptLine {
  const [path = '', ...words] = commandOf(line);
  if (words.includes('|')) throw noShell(line.join(' '));
  const name = basename(path);
  const script = Object.hasOwn(scripts, name) ? scripts[name] : undefined;
  if (script === undefined) {
    const expected = SCRIPT_NAMES.join(', ');
    throw new CommandError(
      'Usage',
      `Cannot run "${path}": expected one of ${expected}, or gantry with a command such as health or admin`,
    );
  }
  const { values, pairs } = readFlags(
    name,
    script,
    words.flatMap((word) => splitFlags(word, script)),
  );
  const { file, proxyFile, hasProxy, ...options } = values;
  const assignments = [...Object.entries(options).map((entry) => entry.join('=')), ...pairs];
  return { role: script.role, file, proxyFile, hasProxy: hasProxy !== undefined, assignments };
}

/** Splits arguments again, as RocketMQ's scripts do, so that `["mqbroker", "-c broker.conf"]` works. */
function splitFlags(word: string, { flags }: Script): string[] {
  const parts = word.trim().split(/\s+/);
  return parts.some((part) => Object.hasOwn(flags, part)) ? parts : [word];
}

function readFlags(name: string, { flags, role }: Script, words: string[]) {
  const values: Partial<Record<Meaning, string>> = {};
  const pairs: string[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!word.startsWith('-')) {
      pairs.push(word);
      continue;
    }
    const [, flag = word, attached] = /^(--?\w+)=(.*)$/.exec(word) ?? [];
    const meaning = flags[flag];
    if (meaning === undefined) {
      throw new CommandError(
        'Usage',
        `Cannot run ${name} with ${withoutPasswords(word)}: expected ${Object.keys(flags).join(', ')} or key=value. \`gantry ${role} --help\` lists the keys`,
      );
    }
    const value = meaning === 'hasProxy' ? '' : (attached ?? words.shift());
    if (value === undefined) {
      throw new CommandError('Usage', `Cannot run ${name}: ${flag} needs a value`);
    }
    values[meaning] = value;
  }
  return { values, pairs };
}

const DEPTH_MAX = 8;
const TOKEN =
  /(\d?[<>]&[\d-]|[\d&]?(?:>>|<>|[<>])|&&|\|\||[;&|\n])|(?:'[^']*'|"[^"$`\\]*"|[\w./:=,@%+-])+|(\S)/g;
const REDIRECTION = /^[\d&]?(?:>>|<>|[<>])(.*)$/;
const SEPARATORS = ['&&', '||', ';', '&', '\n'];
/** Matches a leading `sleep`. It is dropped, because servers wait for each other anyway. */
const FIRST_SLEEP = /^sleep \d+s? *(?:&&|;|\n)/;
const LAST_EXIT = /\|\| *exit 1$/;

/** Returns the words of the command. Keeps a pipe and a `/dev/tcp` path, which health checks use. */
export function commandOf(line: readonly string[]): readonly string[] {
  let words = line;
  for (let depth = 0; depth < DEPTH_MAX; depth++) words = unwrap(words);
  // Refuse to redirect the output of `gantry`. Dropping the redirection would lose the user's file.
  if (basename(words[0] ?? '') === 'gantry' && /[<>] (?!\/dev\/null)/.test(words.join(' '))) {
    throw noShell(words.join(' '));
  }
  return withoutRedirections(words.at(-1) === '&' ? words.slice(0, -1) : words);
}

function noShell(command: string): CommandError {
  return new CommandError(
    'Usage',
    `Cannot run "${withoutPasswords(command)}": there is no shell; expected one command without variables, such as "sh mqbroker -c broker.conf" or, as a health check, "gantry health". If the command writes a file, mount that file instead, or put its settings after the script as key=value`,
  );
}

function unwrap(words: readonly string[]): readonly string[] {
  const [first = '', second = '', third = ''] = words;
  if (first === 'exec' || first === 'nohup') return words.slice(1);
  if (first === 'timeout' && third !== '' && !/\bmq(?!admin)/.test(words.join(' '))) {
    return words.slice(2);
  }
  if (!['sh', 'bash'].includes(basename(first))) return words;
  return /^-[elux]*c$/.test(second) ? splitCommand(third) : words.slice(1);
}

function splitCommand(command: string): string[] {
  const text = command
    .replaceAll('\\\n', '')
    .trim()
    .replace(FIRST_SLEEP, '')
    .replace(LAST_EXIT, '');
  const tokens = text.trim().replace(/[&;]$/, '').matchAll(TOKEN);
  return Array.from(tokens, ([word, sign = '', unknown]) => {
    if (unknown !== undefined || SEPARATORS.includes(sign)) throw noShell(command);
    return word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2');
  });
}

function withoutRedirections(words: readonly string[]): string[] {
  return words.filter((word, index) => {
    const isTarget = REDIRECTION.exec(words[index - 1] ?? '')?.[1] === '';
    return word.startsWith('/dev/tcp/') || !(isTarget || REDIRECTION.test(word));
  });
}
