/** Encryption keys for simulated brokers, and a search for what they must hide. */
import { makeKeyLine } from '../../broker/mod.ts';
import { STORE } from '../simulation/clusters/servers.ts';
import type { Host } from '../simulation/mod.ts';

export const KEY_PATH = '/secret/keys';
export const ENCRYPTING = `encryptionKeyPath=${KEY_PATH}`;

/** A line of a key file. */
export function keyLine(number: number): string {
  return makeKeyLine({ below: () => 0, bytes: (count) => Buffer.alloc(count, `${number} `) });
}

export function idOf(line: string): string {
  return line.split(' ').at(-1) ?? '';
}

/** The large files of a simulated store are indexes, which are nearly empty. */
export function filesWith(text: string, host: Host, folder = STORE): string[] {
  return host.filesIn(folder).filter((path) => host.readFile(path, 1 << 20).includes(text));
}
