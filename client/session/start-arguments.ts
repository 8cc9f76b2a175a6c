/**
 * The arguments of a client's `start`: an optional `Runtime`, then the options. Servers and simulations
 * pass their own `Runtime`. Applications leave it out, and get one for the real machine.
 */

import {
  type ClientCredentials,
  clientTls,
  overTls,
  signing,
  type TlsOptions,
} from '../../network/remoting/mod.ts';
import type { Log, Runtime } from '../../runtime/mod.ts';
import { consoleLog, nodeRuntimeWith } from '../../runtime/node/mod.ts';

export type StartArguments<T> = readonly [options: T] | readonly [runtime: Runtime, options: T];

export function withRuntime<T extends { readonly log?: Log }>(
  given: StartArguments<T>,
): readonly [Runtime, T] {
  if (given.length === 2) return given;
  const [options] = given;
  return [nodeRuntimeWith(options.log ?? consoleLog()), options];
}

/** Returns a `Runtime` whose clients always connect with TLS, whatever their options say. */
export function withTls(runtime: Runtime, options: TlsOptions): Runtime {
  return overTls(runtime, clientTls(options, runtime));
}

/** Returns a `Runtime` whose clients sign with `credentials`, unless their options name others. */
export function withCredentials(runtime: Runtime, credentials: ClientCredentials): Runtime {
  return signing(runtime, credentials);
}
