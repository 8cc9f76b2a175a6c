/** The routes that need no role: the state of the session, login and logout. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { findMismatch, type Shape } from '../../admin/shapes/mod.ts';
import type { Log } from '../../runtime/mod.ts';
import type { session } from '../api/answers/cluster.ts';
import { ApiError, messageOf } from '../api/api-error.ts';
import { type DashboardConfig, hasLogin } from '../config.ts';
import type { Accounts } from '../login/accounts.ts';
import type { Audit } from '../login/audit.ts';
import { CALLBACK_PATH, type LoginAttempt, type Oidc } from '../login/oidc.ts';
import type { Person } from '../login/person.ts';
import { REASON_LENGTH_MAX } from '../login/provider-failure.ts';
import type { Sessions } from '../login/sessions.ts';
import { loginInput } from '../routes/open-api.ts';
import type { Gate } from './gate.ts';

const ATTEMPT_COOKIE = 'gantry-login';
/** The cookie with the reason for a failed login. A URL parameter would let any link fake the text. */
const FAILURE_COOKIE = 'gantry-login-failure';
const ATTEMPT_SECONDS = 600;
/** Matches the part of the page's URL after `#`. */
const VIEW = /^\/[\x21-\x7e]{0,1000}$/;

export interface LoginParts {
  readonly config: DashboardConfig;
  readonly version: string;
  readonly log: Log;
  readonly accounts: Accounts;
  readonly sessions: Sessions;
  readonly oidc: Oidc | undefined;
  readonly gate: Gate;
  readonly audit: Audit;
}

export function addLoginRoutes(server: FastifyInstance, parts: LoginParts): void {
  const { gate, sessions, audit, oidc } = parts;
  server.get('/api/session', async (request) =>
    sessionOf(parts, await gate.findPerson(request), findFailure(request)),
  );
  server.post('/api/login', { bodyLimit: 4096 }, async (request, reply) => {
    const mismatch = findMismatch(loginInput, request.body);
    if (mismatch !== undefined) throw new ApiError('BadRequest', `Cannot log in: ${mismatch}`);
    const { name, password } = request.body as Shape<typeof loginInput>;
    const client = gate.clientOf(request);
    const proof = await gate.requirePassword(request, name, password);
    gate.logIn(request, reply, proof);
    audit.record({
      person: name,
      client,
      action: 'login',
      result: 'done',
      details: {},
    });
    return sessionOf(parts, sessions.findPersonOf(proof));
  });
  server.post('/api/logout', (request, reply) => {
    gate.logOut(request, reply);
    return sessionOf(parts, undefined);
  });
  if (oidc !== undefined) addOidcRoutes(server, parts, oidc);
}

function addOidcRoutes(server: FastifyInstance, parts: LoginParts, oidc: Oidc): void {
  const { audit, config, gate, log, sessions } = parts;
  const page = `${config.publicUrl.replace(/\/$/, '')}/`;
  const keep = (reply: FastifyReply, cookie: string, value: string) => {
    const options = { ...gate.cookieOptions(reply.request), maxAge: ATTEMPT_SECONDS, signed: true };
    return reply.setCookie(cookie, value, options);
  };
  const sendBack = (reply: FastifyReply, outcome: 'failed' | 'no-role', reason: string) => {
    const value = Buffer.from(reason.slice(0, REASON_LENGTH_MAX)).toString('base64url');
    return keep(reply, FAILURE_COOKIE, value).redirect(`${page}#/?login=${outcome}`);
  };
  const fail = (reply: FastifyReply, error: unknown) => {
    const reason = messageOf(error);
    const client = gate.clientOf(reply.request);
    log.warn('A login by OIDC has failed', { reason });
    audit.record({ person: null, client, action: 'login', result: 'failed', details: { reason } });
    return sendBack(reply, 'failed', reason);
  };
  server.get<{ Querystring: { view?: unknown } }>('/login/start', async (request, reply) => {
    try {
      const { url, attempt } = await oidc.begin();
      const { view } = request.query;
      const value = { ...attempt, view: typeof view === 'string' && VIEW.test(view) ? view : '/' };
      return await keep(reply, ATTEMPT_COOKIE, JSON.stringify(value)).redirect(url);
    } catch (error) {
      return fail(reply, error);
    }
  });
  server.get(CALLBACK_PATH, async (request, reply) => {
    try {
      const attempt = requireAttempt(request);
      reply.clearCookie(ATTEMPT_COOKIE, gate.cookieOptions(request));
      const query = request.url.slice(CALLBACK_PATH.length + 1);
      const { name, ...details } = await oidc.finish(query, attempt);
      const { claims, problem } = details;
      if (problem !== undefined) {
        log.warn('Cannot read the roles of a person', { person: name, reason: problem });
      }
      const proof = { name, claims };
      const hasRole = sessions.findPersonOf(proof) !== undefined;
      audit.record({
        person: name,
        client: gate.clientOf(request),
        action: 'login',
        result: hasRole ? 'done' : 'refused',
        details,
      });
      if (!hasRole) {
        const unlisted = `the accounts file has no role for ${config.oidcRolesClaim} ${JSON.stringify(claims)}`;
        return await sendBack(reply, 'no-role', `${name}: ${problem ?? unlisted}`);
      }
      gate.logIn(request, reply, proof);
      reply.clearCookie(FAILURE_COOKIE, gate.cookieOptions(request));
      return await reply.redirect(`${page}#${attempt.view}`);
    } catch (error) {
      return fail(reply, error);
    }
  });
}

function requireAttempt(request: FastifyRequest): LoginAttempt & { readonly view: string } {
  const cookie = request.unsignCookie(request.cookies[ATTEMPT_COOKIE] ?? '');
  if (cookie.valid) {
    const attempt = JSON.parse(cookie.value) as ReturnType<typeof requireAttempt>;
    if (attempt.state === (request.query as { state?: unknown }).state) return attempt;
    throw new Error(
      'This is not the newest login of the browser, which may be in another tab: try again',
    );
  }
  throw new Error(
    'The browser has not begun this login here in the last ten minutes: try again, and check that publicUrl is the address that it uses',
  );
}

function findFailure(request: FastifyRequest): string | undefined {
  const cookie = request.unsignCookie(request.cookies[FAILURE_COOKIE] ?? '');
  return cookie.valid ? Buffer.from(cookie.value, 'base64url').toString() : undefined;
}

function sessionOf(
  parts: LoginParts,
  person: Person | undefined,
  failure: string | null = null,
): Shape<typeof session> {
  const { accounts, config, oidc, version } = parts;
  const others = person === undefined ? [] : config.otherDashboards.split(',').filter(Boolean);
  return {
    version: person === undefined ? '' : version,
    login: {
      isNeeded: hasLogin(config),
      hasPasswords: accounts.hasPasswords,
      hasOidc: !!oidc,
      failure,
    },
    person: person
      ? {
          name: person.name,
          grants: person.shownGrants,
        }
      : null,
    isReadOnly: config.readOnly,
    isManaged: config.managedPath !== '',
    otherDashboards: others.map((pair) => {
      const [name = '', url = ''] = pair.split('=');
      return { name, url };
    }),
  };
}
