/**
 * Lets a command call a secured cluster by reading a server's configuration file. The command uses that
 * server's certificates and administrator credentials.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Security, StateFolder } from '../local/mod.ts';
import { CommandError } from '../runtime/command/mod.ts';
import { parseProperties } from '../runtime/config/mod.ts';
import { decodeFile, requireAsciiValues, requireTypedText, typedValueOf } from '../runtime/mod.ts';

export function securityIn(file: string): Security {
  const options = new Map(
    parseProperties(read(file, decodeFile)).entries.map(({ key, value }) => [key, value]),
  );
  const fileOf = (option: string): string | undefined => {
    const path = options.get(option);
    return path ? read(path, requireAsciiValues) : undefined;
  };
  const user = options.get('adminUserPath') || options.get('serverUserPath');
  const partOf = (name: string): string =>
    typedValueOf(read(join(user ?? '', name), requireTypedText));
  return {
    ...(user && { credentials: { accessKey: partOf('username'), secretKey: partOf('password') } }),
    ...(options.get('useTLS') === 'true' && {
      tls: {
        trusted: fileOf('tls.client.trustCertPath'),
        certificate: fileOf('tls.client.certPath'),
        key: fileOf('tls.client.keyPath'),
        keyPassword: options.get('tls.client.keyPassword'),
        serverName: options.get('tls.client.serverName') || undefined,
        fallback: options.get('tls.client.fallback') === 'true',
      },
    }),
  };
}

/** Returns no settings if the cluster is not secured, or has never run. */
export function localSecurity(folder: StateFolder): Security {
  const nameServer = folder.findDesired()?.processes.find(({ role }) => role === 'nameserver');
  const file = nameServer?.files.find(({ path }) => path.endsWith('.conf'))?.path;
  return file !== undefined && existsSync(file) ? securityIn(file) : {};
}

function read(file: string, decode: (bytes: Buffer, name: string) => string): string {
  try {
    return decode(readFileSync(file), file);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new CommandError('NotFound', `Cannot read a file for the connection: ${reason}`, {
      cause,
    });
  }
}
