/** Builds the commands that messages suggest, exactly as the user would have to type them. */
import { resolve } from 'node:path';

/** Default folder for the state of local clusters. */
export const DEFAULT_STATE = '.gantry';

/** The name under which `kubectl` runs the program. */
export const PLUGIN = 'kubectl gantry';

/**
 * The options that a hint needs to select a local cluster; those that the command finds by itself
 * are left out.
 */
export interface HintCluster {
  readonly name?: string | undefined;
  readonly state?: string | undefined;
}

/** The command name that started `gantry`. */
export function calledAs(
  environment: Readonly<Record<string, string | undefined>> = process.env,
): string {
  return environment['GANTRY_AS'] ?? 'gantry';
}

/** `command` with the options that select the cluster. */
export function hint(command: string, { name, state }: HintCluster = {}): string {
  const named = name === undefined ? '' : ` --name ${name}`;
  const kept =
    state === undefined || resolve(state) === resolve(DEFAULT_STATE)
      ? ''
      : ` --state ${quoted(state)}`;
  return `${calledAs()} ${command}${named}${kept}`;
}

/** Quotes a word for a shell if necessary. */
export function quoted(word: string): string {
  return /^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
