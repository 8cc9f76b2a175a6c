/**
 * The options of every kind of client, and the arguments of its `start`.
 *
 * The arguments are an optional `Runtime`, then the options. Servers and simulations
 * pass their own `Runtime`. Applications leave it out, and get one for the real machine.
 */
import {
  type ClientCredentials,
  clientTls,
  overTls,
  signing,
  type TlsOptions,
} from '../../network/remoting/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import {
  type Address,
  formatAddress,
  type Log,
  parseAddress,
  type Runtime,
  splitAddresses,
} from '../../runtime/mod.ts';
import { consoleLog, nodeRuntimeWith } from '../../runtime/node/mod.ts';
import type { OpenTelemetry } from '../messages/tracing.ts';
import { is, type Rules, type RulesOf, required, requireOptions } from './option-rules.ts';

export interface ClientOptions {
  /** `host:port;host:port`, or a list. Some of them may be down. */
  readonly nameServers: string | readonly (string | Address)[];
  /** The address of this machine as others see it. Part of the client's id and of message ids. */
  readonly host?: string;
  /** Distinguishes clients on one machine; random if absent. Must be unique for each client. */
  readonly instanceName?: string;
  /**
   * A label in the client id (`HOST@INSTANCE@LABEL`), such as the version of a service. Many clients
   * may share it. It may have up to 64 ASCII letters, digits, `.`, `-` and `_`.
   */
  readonly label?: string | undefined;
  /** Connects to name servers and brokers with TLS. `{}` trusts the same authorities as Node. */
  readonly tls?: TlsOptions;
  /** The user that signs every request, with a password or token. */
  readonly credentials?: ClientCredentials;
  /** Timeout of every request that does not set a longer one; 3000 if absent. */
  readonly requestTimeoutMs?: number;
  /** How often the routes in use are refreshed; 30,000 if absent. */
  readonly routePollMs?: number;
  /** How often the client sends heartbeats to brokers; 30,000 if absent. */
  readonly heartbeatMs?: number;
  /** Receives warnings and errors; `console` if absent. If you pass a `Runtime`, its log is used. */
  readonly log?: Log;
  /** The module `@opentelemetry/api`. If set, clients create spans and propagate trace contexts. */
  readonly tracing?: OpenTelemetry | undefined;
}

const TLS_RULES: RulesOf<TlsOptions> = {
  trusted: is.pem,
  certificate: is.pem,
  key: is.pem,
  certificateFile: is.text,
  keyFile: is.text,
  keyPassword: is.text,
  serverName: is.text,
  verifiesServer: is.flag,
  fallback: is.flag,
};

const CREDENTIAL_RULES: RulesOf<ClientCredentials> = {
  accessKey: required(is.text),
  secretKey: is.text,
  securityToken: is.text,
  tokenFile: is.text,
  person: is.text,
};

export const CLIENT_RULES: RulesOf<ClientOptions> = {
  nameServers: required({
    expected: '"host:port", or a list of addresses',
    accepts: (value) => typeof value === 'string' || Array.isArray(value),
  }),
  host: is.text,
  instanceName: is.text,
  label: is.text,
  tls: is.objectOf(TLS_RULES),
  credentials: is.objectOf(CREDENTIAL_RULES),
  requestTimeoutMs: is.duration,
  routePollMs: is.duration,
  heartbeatMs: is.duration,
  log: is.object,
  tracing: is.object,
};

export function clientIdOf(host: string, instanceName: string, label: string | undefined): string {
  if (label === undefined) return `${host}@${instanceName}`;
  if (/^[\w.-]{1,64}$/.test(label)) return `${host}@${instanceName}@${label}`;
  throw new Failure(
    'InvalidParameter',
    `Cannot use the label "${label.slice(0, 80)}": expected 1 to 64 letters of ASCII, digits, ".", "-" and "_"`,
  );
}

export function nameServerList({ nameServers }: Pick<ClientOptions, 'nameServers'>): string[] {
  const given = typeof nameServers === 'string' ? splitAddresses(nameServers) : nameServers;
  const texts = given.map((item) => (typeof item === 'string' ? item.trim() : formatAddress(item)));
  const list = texts.filter((item) => item !== '');
  for (const item of list) {
    if (parseAddress(item) !== undefined) continue;
    throw new Failure('InvalidParameter', `Cannot use name server "${item}": expected host:port`);
  }
  if (list.length > 0) return list;
  throw new Failure('InvalidParameter', 'Cannot start without name servers: expected host:port');
}

export type StartArguments<T> = readonly [options: T] | readonly [runtime: Runtime, options: T];

/** Throws a `Failure` if the options break the `rules`. */
export function withRuntime<T extends { readonly log?: Log }>(
  given: StartArguments<T>,
  rules?: Rules,
): readonly [Runtime, T] {
  const options = given.length === 2 ? given[1] : given[0];
  const ignored = rules === undefined ? [] : requireOptions(options, rules);
  const runtime = given.length === 2 ? given[0] : nodeRuntimeWith(options.log ?? consoleLog());
  if (ignored.length > 0) {
    runtime.log.warn('This kind of client ignores these options', { ignored });
  }
  return [runtime, options];
}

/** Returns a `Runtime` whose clients always connect with TLS, whatever their options say. */
export function withTls(runtime: Runtime, options: TlsOptions): Runtime {
  return overTls(runtime, clientTls(options, runtime));
}

/** Returns a `Runtime` whose clients sign with `credentials`, unless their options name others. */
export function withCredentials(runtime: Runtime, credentials: ClientCredentials): Runtime {
  return signing(runtime, credentials);
}
