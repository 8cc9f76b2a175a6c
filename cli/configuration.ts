/** Loads the configuration of a role from its file, its command line and this machine. */
import { readFileSync } from 'node:fs';
import { homedir, hostname, networkInterfaces } from 'node:os';
import { resolve } from 'node:path';
import { CommandError } from '../runtime/command/mod.ts';
import {
  type Host,
  type Loaded,
  loadConfig,
  type Options,
  type Schema,
  type Sources,
} from '../runtime/config/mod.ts';
import { anyAddress, ownAddress } from './own-address.ts';

export interface RoleSources extends Pick<Sources, 'inherited' | 'isFromScript' | 'isSkipped'> {
  readonly file?: string | undefined;
  readonly assignments: readonly string[];
}

export function configuration<T extends Options>(
  schema: Schema<T>,
  { file, ...sources }: RoleSources,
): Loaded<T> {
  return loadConfig(schema, {
    ...sources,
    file: file === undefined ? undefined : { name: file, text: readBytes(file) },
    host: thisHost(),
  });
}

export function readBytes(file: string): Uint8Array {
  try {
    return readFileSync(resolve(workingFolder(), file));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'there is no such file' : message;
    throw new CommandError('NotFound', `Cannot read ${file}: ${why}`, { cause: error });
  }
}

export function thisHost(): Host {
  const interfaces = networkInterfaces();
  return {
    name: hostname(),
    address: ownAddress(interfaces),
    anyAddress: anyAddress(interfaces),
    homeFolder: homedir(),
    workingFolder: workingFolder(),
    environment: process.env,
  };
}

/** The variable by which `scripts/` overrides the working folder. That folder need not exist. */
export const WORKING_FOLDER = 'GANTRY_WORKING_FOLDER';

export function workingFolder(): string {
  try {
    return process.env[WORKING_FOLDER] ?? process.cwd();
  } catch {
    // Fall back to the home folder if the working folder has been removed.
    return homedir();
  }
}
