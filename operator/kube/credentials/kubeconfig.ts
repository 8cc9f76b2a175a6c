/**
 * Reads credentials from a kubeconfig file with the library's `KubeConfig`, which supports exec
 * plug-ins, rotating token files, client certificates and proxies.
 *
 * The library reads a token file again after a minute. `renew` reads everything again when the server
 * refuses the credentials. We use our own HTTP agent, because the library's agent closes each
 * connection after one request. This module is loaded on demand, to save memory (ADR 7).
 */
import { readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { KubeConfig } from '@kubernetes/client-node';
import { CredentialsError } from '../errors.ts';
import { ConnectionPool, type Identity } from './credentials.ts';

/** If several files define a value, the first file wins, as in `kubectl`. */
export function kubeconfigIdentity(files: readonly string[]): Identity {
  let config = load(files);
  const server = requireServer(config, files);
  const connections = new ConnectionPool(server);
  return {
    namespace: config.getContextObject(config.getCurrentContext())?.namespace ?? 'default',
    credentials: {
      server,
      options: async () => {
        const options: RequestOptions = { headers: {} };
        await config.applyToHTTPSOptions(options);
        const { headers = {}, auth } = options;
        const agent = usesProxy(config) ? options.agent : connections.agentFor(options);
        return { headers, ...(auth ? { auth } : {}), ...(agent === undefined ? {} : { agent }) };
      },
      renew: () => {
        config = load(files);
      },
      close: () => connections.close(),
    },
  };
}

function load(files: readonly string[]): KubeConfig {
  const all = files.filter((file) => files.length === 1 || !isEmpty(file)).map(loadOne);
  const merged = new KubeConfig();
  // Concatenate the lists, so that the first file wins. The library's own merge prefers the last.
  merged.loadFromOptions({
    clusters: all.flatMap(({ clusters }) => clusters),
    users: all.flatMap(({ users }) => users),
    contexts: all.flatMap(({ contexts }) => contexts),
    currentContext: all.find(({ currentContext }) => currentContext)?.currentContext,
  });
  return merged;
}

/** `kubectl` ignores a file in the list that is empty, or has only comments. */
function isEmpty(file: string): boolean {
  try {
    return !/^[ \t]*[^#\s]/m.test(readFileSync(file, 'utf8'));
  } catch {
    // The error is reported later, when the file is loaded.
    return false;
  }
}

function loadOne(file: string): KubeConfig {
  const config = new KubeConfig();
  try {
    config.loadFromFile(file);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const message = `Cannot read the kubeconfig ${file}: ${reasonOf(error, file)}`;
    throw new CredentialsError(isMissing ? 'NotFound' : 'Unusable', message, { cause: error });
  }
  return config;
}

function reasonOf(error: unknown, file: string): string {
  const { code, message, name, path = file } = error as NodeJS.ErrnoException;
  if (path !== file) return `it names ${path}, which cannot be read (${code})`;
  if (code === 'ENOENT') return 'there is no such file';
  if (code === 'EISDIR') return 'it is a folder';
  if (code === 'EACCES') return 'we may not read it';
  // The library throws a `TypeError` if the file is empty or is not a kubeconfig.
  if (name === 'TypeError') return 'it is no kubeconfig, as `kubectl config view` shows one';
  return message;
}

function requireServer(config: KubeConfig, files: readonly string[]): string {
  const server = config.getCurrentCluster()?.server;
  if (server === undefined) {
    const context = config.getCurrentContext() as string | undefined;
    const said = context
      ? `its context "${context}" names no cluster`
      : 'it has no current-context';
    throw new CredentialsError(
      'Unusable',
      `Cannot find the API server: ${files.join(', ')}: ${said}; ` +
        'choose one with `kubectl config use-context`',
    );
  }
  return server.replace(/(?<!\/)\/+$/, '');
}

function usesProxy(config: KubeConfig): boolean {
  return config.getCurrentCluster()?.proxyUrl !== undefined;
}
