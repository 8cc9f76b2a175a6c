/**
 * Extracts the single command from a shell command line. The image has no shell: its `sh` is `gantry`.
 * Words that only say how a command runs, such as `nohup`, `> log` and `&`, are dropped.
 */
import { basename } from 'node:path';
import { CommandError } from '../../runtime/command/mod.ts';
import { withoutPasswords } from '../../runtime/config/mod.ts';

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

export function noShell(command: string): CommandError {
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
