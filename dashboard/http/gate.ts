/**
 * Identifies who sends a request. If no login is configured, everybody is an admin. The gate therefore
 * refuses requests that another website makes through the user's browser, even if that website's host
 * name resolves to the loopback address.
 */
import { isDeepStrictEqual } from 'node:util';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { type AddressRange, isInRanges, listOf, parseRange } from '../../network/access/mod.ts';
import { findIp, formatIp } from '../../protocol/mod.ts';
import type { Log } from '../../runtime/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { type DashboardConfig, hasLogin } from '../config.ts';
import { Person } from '../login/person.ts';
import { type Proof, SESSION_MS, type Sessions } from '../login/sessions.ts';
import { isLoopback } from '../loopback.ts';

const LOCAL_PERSON = new Person('local', [{ role: 'admin' }]);
/** A proxy that hides its clients' addresses is logged once. At most this many proxies are logged. */
const NAMED_PROXIES_MAX = 20;

interface Login {
  readonly find: () => Person | undefined;
  /** As they were when the request arrived. */
  readonly grants: Person['grants'] | undefined;
}

export class Gate {
  /** The path prefix of the dashboard, without a trailing slash. */
  readonly prefix: string;
  readonly #config: DashboardConfig;
  readonly #closings = new WeakMap<FastifyRequest['socket'], AbortController>();
  readonly #logins = new WeakMap<FastifyRequest, Login>();
  readonly #sessions: Sessions;
  readonly #publicUrl: URL | undefined;
  readonly #log: Log;
  readonly #proxies: readonly AddressRange[];
  readonly #namedProxies = new Set<string>();

  constructor(config: DashboardConfig, sessions: Sessions, log: Log) {
    this.#log = log;
    this.#proxies = listOf(config.trustedProxies).flatMap((text) => parseRange(text) ?? []);
    this.#config = config;
    this.#sessions = sessions;
    this.#publicUrl = config.publicUrl === '' ? undefined : new URL(config.publicUrl);
    this.prefix = this.#publicUrl?.pathname.replace(/\/$/, '') ?? '';
  }

  requireOwnSite({ headers, hostname, host, method, url }: FastifyRequest): void {
    if (!hasLogin(this.#config) && !isLoopback(hostname) && host !== this.#publicUrl?.host) {
      throw new ApiError(
        'WrongOrigin',
        'Without a login, the host must be localhost or that of publicUrl',
      );
    }
    const { origin, 'sec-fetch-site': site = 'none' } = headers;
    const isOwnOrigin = [
      undefined,
      `http://${host}`,
      `https://${host}`,
      this.#publicUrl?.origin,
    ].includes(origin);
    const isForeign = !isOwnOrigin || (site !== 'none' && site !== 'same-origin');
    if (isForeign && (method === 'POST' || url.startsWith('/api/'))) {
      throw new ApiError('WrongOrigin', 'Pages of other sites may not use the API');
    }
  }

  /** Identifies the person by session cookie or HTTP Basic. Throws if the password is wrong. */
  async findPerson(request: FastifyRequest): Promise<Person | undefined> {
    if (!hasLogin(this.#config)) return LOCAL_PERSON;
    const find = await this.#findLogin(request);
    const person = find();
    this.#logins.set(request, { find, grants: person?.grants });
    return person;
  }

  /** Whether the login that `findPerson` saw is still valid, with the same roles. */
  isLoginUnchanged(request: FastifyRequest): boolean {
    const login = this.#logins.get(request);
    return login === undefined || isDeepStrictEqual(login.find()?.grants, login.grants);
  }

  async #findLogin(request: FastifyRequest): Promise<Login['find']> {
    const id = request.cookies[cookieName(request)];
    const ofSession = () => this.#sessions.findPerson(id);
    const [, encoded] = /^Basic (.+)$/i.exec(request.headers.authorization ?? '') ?? [];
    if (encoded === undefined || ofSession() !== undefined) return ofSession;
    const [name = '', ...rest] = Buffer.from(encoded, 'base64').toString().split(':');
    const proof = await this.requirePassword(request, name, rest.join(':'));
    return () => this.#sessions.findPersonOf(proof);
  }

  requirePassword(request: FastifyRequest, name: string, password: string): Promise<Proof> {
    const { socket } = request;
    const closing = this.#closings.get(socket) ?? new AbortController();
    if (!this.#closings.has(socket)) socket.once('close', () => closing.abort());
    this.#closings.set(socket, closing);
    if (socket.destroyed) closing.abort();
    return this.#sessions.requirePassword(name, password, this.clientOf(request), closing.signal);
  }

  /** The sender's IP address, for the audit log and for limiting wrong passwords. */
  clientOf({ headers, socket }: FastifyRequest): string {
    const peer = socket.remoteAddress ?? '';
    const forwardedFor = headers['x-forwarded-for']?.toString() ?? '';
    const { client, warning } = clientAddressOf(peer, forwardedFor, this.#proxies);
    const named = this.#namedProxies;
    if (warning !== undefined && !named.has(client) && named.size < NAMED_PROXIES_MAX) {
      named.add(client);
      this.#log.warn(warning, { peer: client });
    }
    return client;
  }

  logIn(request: FastifyRequest, reply: FastifyReply, proof: Proof): void {
    this.#sessions.end(request.cookies[cookieName(request)]);
    const options = { ...this.cookieOptions(request), maxAge: SESSION_MS / 1000 };
    reply.setCookie(cookieName(request), this.#sessions.begin(proof), options);
  }

  logOut(request: FastifyRequest, reply: FastifyReply): void {
    this.#sessions.end(request.cookies[cookieName(request)]);
    reply.clearCookie(cookieName(request), this.cookieOptions(request));
  }

  /** The cookie options. With a port forward to localhost, `publicUrl` does not affect them. */
  cookieOptions({ hostname, host, protocol }: FastifyRequest) {
    const isPublic = host === this.#publicUrl?.host || !isLoopback(hostname);
    return {
      httpOnly: true,
      sameSite: 'lax',
      path: isPublic ? `${this.prefix}/` : '/',
      secure: protocol === 'https' || (isPublic && this.#publicUrl?.protocol === 'https:'),
    } as const;
  }
}

/** The name includes the port, because browsers share cookies between the ports of a host. */
function cookieName({ port }: FastifyRequest): string {
  return `gantry-session-${port ?? ''}`;
}

/** Some proxies add the port, for example the Application Gateway of Azure. */
const WITH_PORT = /^(?:\[(.+)\]|([\d.]+))(?::\d+)?$/;

const NOT_LISTED =
  'X-Forwarded-For is ignored: if this peer is your proxy, add it to trustedProxies';
const NO_PERSON =
  'X-Forwarded-For names nobody behind this peer of trustedProxies: if it is your proxy, let it set that header';

/**
 * Finds the client's IP address behind proxies. Each proxy appends the address of its peer to
 * `X-Forwarded-For`, but a browser can put anything before those entries. So the list is read from the
 * end, and only as far as trusted proxies have written it.
 *
 * If a `warning` is returned, `client` may be the address of a proxy that many people share.
 */
export function clientAddressOf(
  peer: string,
  forwardedFor: string,
  proxies: readonly AddressRange[],
): { readonly client: string; readonly warning?: string } {
  let client = peer;
  for (const entry of forwardedFor.split(',').filter(Boolean).toReversed()) {
    if (!isInRanges(client, proxies)) return { client, warning: NOT_LISTED };
    const address = findIp(entry.trim().replace(WITH_PORT, '$1$2'));
    if (address === undefined) break;
    client = formatIp(address);
  }
  return isInRanges(client, proxies) ? { client, warning: NO_PERSON } : { client };
}
