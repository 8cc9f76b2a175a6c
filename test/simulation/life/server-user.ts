/** The servers' user of a life, as a folder that is mounted on all hosts. */
import { scryptSync } from 'node:crypto';
import type { Host } from '../host.ts';
import type { Simulation } from '../simulation.ts';

export const SERVER_FOLDER = '/secret/servers';
export const SIGNING_IN = [`serverUserPath=${SERVER_FOLDER}`, 'signAsRole=true'];
/** A life changes the password in this circle, because each new one costs a slow derivation. */
export const SERVER_PASSWORDS = ['of-servers', 'of-servers-2', 'of-servers-3'] as const;

let derivedLines: readonly string[] | undefined;

export class ServerUser {
  readonly accessKey = 'servers';
  /** The password that all servers accept. */
  secretKey: string = SERVER_PASSWORDS[0];
  /** The first and the second password on a host. */
  passwordsOn: (host: Host) => readonly string[] = () => [this.secretKey];

  mount({ mounted }: Simulation): void {
    mounted.set(`${SERVER_FOLDER}/username`, () => this.accessKey);
    mounted.set(`${SERVER_FOLDER}/password`, (host) => this.passwordsOn(host)[0] ?? '');
    mounted.set(`${SERVER_FOLDER}/otherPassword`, (host) => this.passwordsOn(host)[1] ?? '');
  }
}

/** A key file that reads the passwords of any time of a life, and encrypts nothing. */
export function derivedKeyFile(): string {
  derivedLines ??= SERVER_PASSWORDS.map((one) =>
    scryptSync(one, 'gantry passwords', 32).toString('base64'),
  );
  return ['none', ...derivedLines].join('\n');
}
