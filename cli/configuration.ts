/** Loads the configuration of a role from its file, its command line and this machine's addresses. */
import { readFileSync } from 'node:fs';
import { homedir, hostname, type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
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

const LOOPBACK = '127.0.0.1';
/** `fe80::/10`: valid on one link only, and useless without the name of the interface. */
const LINK_LOCAL = /^fe[89ab]/i;

type Interface = Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>;
type Interfaces = Readonly<Record<string, readonly Interface[] | undefined>>;

/** The address to listen on. `::` also accepts IPv4, but is refused if the machine has no IPv6. */
export function anyAddress(interfaces: Interfaces): string {
  const hasIpv6 = Object.values(interfaces).some((addresses) =>
    addresses?.some(({ family }) => family === 'IPv6'),
  );
  return hasIpv6 ? '::' : '0.0.0.0';
}

/**
 * The address to advertise: preferably IPv4, which every RocketMQ client can reach, then IPv6, then
 * the loopback address.
 */
export function ownAddress(interfaces: Interfaces): string {
  const reachable = Object.values(interfaces)
    .flatMap((addresses) => addresses ?? [])
    .filter(({ address, internal }) => !internal && !LINK_LOCAL.test(address));
  const found =
    reachable.find(({ family }) => family === 'IPv4') ??
    reachable.find(({ family }) => family === 'IPv6');
  return found?.address ?? LOOPBACK;
}
