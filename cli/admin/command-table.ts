/**
 * Declares commands as rows of a table, and registers them with the argument parser. A row has the
 * typed arguments and options of a command, and says whether it needs confirmation and whether it
 * has `--watch`.
 */
import { type Command, Option } from 'commander';
import { DEFAULT_STATE } from '../../runtime/command/mod.ts';
import { assert } from '../../runtime/mod.ts';
import { needs } from '../needed-option.ts';
import { secondsMs } from './arguments.ts';
import type { Invocation } from './invocation.ts';
import type { ConnectionOptions } from './invoke.ts';

export interface OptionRow<T> {
  readonly flags: string;
  readonly doc: string;
  readonly parse?: ((text: string, before: unknown) => T) | undefined;
  readonly choices?: readonly string[] | undefined;
  readonly isNeeded?: boolean;
  /** The help text of the `--no-` form of the option. */
  readonly negated?: string | undefined;
  /** The name of an option that cannot be combined with this one. */
  readonly excludes?: string | undefined;
  /** Never set; it only carries the type `T`. */
  readonly type?: T;
}

/** An argument, written `<topic>` if required, `[topic]` if optional, and `[id...]` if a list. */
export interface ArgumentRow<T> {
  readonly name: string;
  readonly doc: string;
  readonly parse?: (text: string, before: unknown) => T;
  readonly type?: T;
}

type Rows = Readonly<Record<string, OptionRow<unknown> | ArgumentRow<unknown>>>;
type ValuesOf<R> = {
  readonly [K in keyof R]: R[K] extends { readonly type?: infer T } ? T : never;
};

/** Asks the user for confirmation; throws unless they agree. */
export type Consent = (what: string) => Promise<void>;

export interface CommandRow {
  readonly doc: string;
  readonly arguments: Readonly<Record<string, ArgumentRow<unknown>>>;
  readonly options: Readonly<Record<string, OptionRow<unknown>>>;
  readonly asks: boolean;
  readonly isWatched: boolean;
  readonly run: (invocation: Invocation, given: never, consent: Consent) => Promise<void>;
}

interface CommandGroup {
  readonly doc: string;
  readonly commands: CommandTable;
}

export type CommandTable = Readonly<Record<string, CommandRow | CommandGroup | undefined>>;

/** Keeps a place in the help for a command that comes from the table of operations. */
export const FROM_OPERATION = undefined;

/** Declares a command. `run` gets each argument and option under the key that it has in the row. */
export function command<A extends Rows, O extends Rows>(row: {
  readonly doc: string;
  readonly arguments?: A & Readonly<Record<string, ArgumentRow<unknown>>>;
  readonly options?: O & Readonly<Record<string, OptionRow<unknown>>>;
  readonly asks?: true;
  readonly isWatched?: true;
  readonly run: (
    invocation: Invocation,
    given: ValuesOf<A> & ValuesOf<O>,
    consent: Consent,
  ) => Promise<void>;
}): CommandRow {
  return {
    asks: false,
    isWatched: false,
    ...row,
    arguments: row.arguments ?? {},
    options: row.options ?? {},
  };
}

export function word(flags: string, doc: string): OptionRow<string | undefined> {
  return { flags, doc };
}

export function flag(flags: string, doc: string): OptionRow<boolean | undefined> {
  return { flags, doc };
}

export function option<T>(
  flags: string,
  doc: string,
  parse: (text: string, before?: T) => T,
): OptionRow<T | undefined> {
  return { flags, doc, parse: (text, before) => parse(text, before as T | undefined) };
}

export function needed<T>(row: OptionRow<T | undefined>): OptionRow<T> {
  return { ...(row as OptionRow<T>), isNeeded: true };
}

export function argument(name: string, doc: string): ArgumentRow<string> {
  return { name, doc };
}

/** An argument that is optional, or that takes several values. */
export function argumentOf<T>(
  name: string,
  doc: string,
  parse?: (text: string, before?: T) => T,
): ArgumentRow<T> {
  if (parse === undefined) return { name, doc };
  return { name, doc, parse: (text, before) => parse(text, before as T | undefined) };
}

export function addCommands(parent: Command, table: CommandTable): void {
  for (const [name, row] of Object.entries(table)) {
    assert(row !== FROM_OPERATION, `an operation with the command "${name}"`);
    const command = parent.command(name).description(row.doc);
    if ('commands' in row) addCommands(command, row.commands);
    else addCommand(command, row);
  }
}

function addCommand(command: Command, row: CommandRow): void {
  const names = Object.keys(row.arguments);
  for (const { name, doc, parse } of Object.values(row.arguments)) {
    if (parse === undefined) command.argument(name, doc);
    else command.argument(name, doc, parse);
  }
  for (const one of Object.values(row.options)) addOption(command, one);
  if (row.asks) command.option('--yes', 'do not ask');
  if (row.isWatched) {
    command.option(
      '--watch [seconds]',
      'show it again every 2 s, or so many, until Ctrl-C',
      secondsMs,
    );
  }
  addConnection(command);
  command.action(async (...words: unknown[]) => {
    const options = command.opts<ConnectionOptions & { readonly yes?: boolean }>();
    const given = { ...options, ...Object.fromEntries(names.map((name, at) => [name, words[at]])) };
    const [{ invoke }, { requireConsent }] = await Promise.all([
      import('./invoke.ts'),
      import('./consent.ts'),
    ]);
    const consent = options.yes === true ? () => Promise.resolve() : requireConsent;
    await invoke(options, (invocation) => row.run(invocation, given as never, consent));
  });
}

function addOption(command: Command, row: OptionRow<unknown>): void {
  const { flags, doc, parse, choices, excludes, isNeeded, negated } = row;
  const option = new Option(flags, doc);
  if (parse !== undefined) option.argParser(parse);
  if (choices !== undefined) option.choices(choices);
  if (excludes !== undefined) option.conflicts(excludes);
  if (isNeeded === true) needs(command, option);
  else command.addOption(option);
  if (negated !== undefined) command.option(flags.replace('--', '--no-'), negated);
}

function addConnection(command: Command): void {
  command
    .option(
      '-n, --nameserver <addresses>',
      'host:port of its name servers, commas between; without it those in NAMESRV_ADDR, or of the local cluster that runs, or 127.0.0.1:9876',
    )
    .option('--name <cluster>', 'the local cluster; needed when there are several')
    .option('--state <folder>', 'where local clusters keep their state and data', DEFAULT_STATE)
    .option(
      '--tls <file>',
      'connect by TLS, and trust the certificate authorities in this PEM file',
    )
    .option('--certificate <file>', 'connect by TLS, with the client certificate in this PEM file')
    .option('--certificate-key <file>', 'its key, if that is in another file')
    .option(
      '--connect-as <file>',
      'use the TLS settings and the administrator of the server with this properties file',
    )
    .addOption(
      new Option('-o, --output <form>', 'how to print it')
        .choices(['table', 'json'])
        .default('table'),
    );
}
