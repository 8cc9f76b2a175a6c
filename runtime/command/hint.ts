/** Default values of commands, and helpers that format the commands suggested in messages. */
import { resolve } from 'node:path';

/** The default address of a name server, both for clients and for a local cluster. */
export const DEFAULT_ADDRESS = { host: '127.0.0.1', port: 9876 };
export const DEFAULT_NAME_SERVER = `${DEFAULT_ADDRESS.host}:${DEFAULT_ADDRESS.port}`;

export const DEFAULT_STATE = '.gantry';

/** The name under which `kubectl` runs the program. */
export const PLUGIN = 'kubectl gantry';

/**
 * The `--name` and `--state` that a suggested command needs to select a local cluster. A field is
 * absent if the command finds the value by itself.
 */
export interface HintCluster {
  readonly name?: string | undefined;
  readonly state?: string | undefined;
}

/** The command name by which the user has started the program. */
export function calledAs(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): string {
  return environment['GANTRY_AS'] ?? 'gantry';
}

/** Formats `command` as the user must type it, with the options that select the cluster. */
export function hint(command: string, { name, state }: HintCluster = {}): string {
  const named = name === undefined ? '' : ` --name ${name}`;
  const kept =
    state === undefined || resolve(state) === resolve(DEFAULT_STATE)
      ? ''
      : ` --state ${quoted(state)}`;
  return `${calledAs()} ${command}${named}${kept}`;
}

export function quoted(word: string): string {
  return /^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
