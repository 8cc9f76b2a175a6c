/** Logins at providers with different habits, and from behind a proxy. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DISCOVERY, type Habits, startStandIn } from '../logins/stand-in.ts';
import { logIn } from '../logins/visitor.ts';
import {
  Api,
  guessUntilRefused,
  PASSWORD,
  serveDashboard,
  writeSetting,
} from '../processes/dashboard.ts';
import { Scratch } from '../processes/scratch.ts';

const [DASHBOARD, NAMES] = ['127.0.244.1:8082', '127.0.244.2:9876'];
const ISSUER = 'http://127.0.244.3:8080';
const [ID, SECRET] = ['12-ab.apps.example.com', 'hidden +/:%~é'];
const EMAIL = 'ann@example.com';
const ACCOUNTS = {
  accounts: [{ name: 'ann', password: PASSWORD, role: 'admin' }],
  claims: ['platform', EMAIL].map((value) => ({ value, role: 'admin' })),
};
const [groups, roles] = [['platform'], ['platform']];

function serve(folder: string, more: Record<string, string>) {
  const accountsPath = writeSetting(folder, 'accounts.yaml', ACCOUNTS);
  const options = { accountsPath, auditPath: `${folder}/audit`, ...more };
  return serveDashboard({ address: DASHBOARD, folder, nameServer: NAMES, options });
}

const OIDC = { publicUrl: `http://${DASHBOARD}`, oidcIssuer: ISSUER, oidcClientId: ID };

async function logInWith(habits: Habits, claim = 'groups', secret = SECRET, more = {}) {
  using scratch = new Scratch();
  await using _provider = await startStandIn(ISSUER, habits);
  await using _dashboard = await serve(scratch.path, {
    ...OIDC,
    ...more,
    oidcClientSecretPath: writeSetting(scratch.path, 'secret', secret),
    oidcRolesClaim: claim,
  });
  return { ...(await logIn(DASHBOARD)), audit: readFileSync(`${scratch.path}/audit`, 'utf8') };
}

const refusal = (description: string) => ({ error: 'no', error_description: description });
const onlyPost = { token_endpoint_auth_methods_supported: ['client_secret_post'] };

test.each([
  ['takes HTTP Basic as it comes, like Google', 'A-b_c.d~e', String],
  ['decodes HTTP Basic', SECRET, (part: string) => new URLSearchParams(`a=${part}`).get('a')],
])('a provider that %s knows the client', async (_what, secret, decode) => {
  const check = (basic: string) =>
    atob(basic)
      .split(':')
      .map((part) => decode(part))
      .join() === [ID, secret].join()
      ? undefined
      : ([401, refusal('who?')] as const);
  const habits = { idToken: { email: EMAIL, email_verified: true }, answers: { '/token': check } };
  expect(await logInWith(habits, 'email', secret)).toMatchObject({ name: EMAIL, roles: ['admin'] });
});

test.each<[string, Habits]>([
  ['roles', { idToken: { roles }, accessToken: { iss: 'graph', roles: [] } }],
  ['https://example.com/groups', { idToken: { 'https://example.com/groups': groups } }],
  ['groups', { answers: { '/userinfo': () => [200, { sub: 'u1', groups }] } }],
  ['roles', { accessToken: { roles }, answers: { '/userinfo': () => [401, refusal('audience')] } }],
  ['realm_access.roles', { accessToken: { realm_access: { roles } } }],
  [`resource_access.${ID}.roles`, { accessToken: { resource_access: { [ID]: { roles } } } }],
])('the claim %s is found', async (claim, habits) => {
  expect(await logInWith(habits, claim)).toMatchObject({ roles: ['admin'], failure: null });
});

test.each<[string, string, Habits]>([
  ['no claim "groups"', 'groups', { accessToken: { groups, sub: 'another' } }],
  ['no claim "roles"', 'roles', { accessToken: { roles, iss: 'another' } }],
  ['no role for groups []', 'groups', { idToken: { groups: [] }, accessToken: { groups } }],
  ['more than 200 groups', 'groups', { idToken: { _claim_names: { groups: 'src1' } } }],
  ['has no texts', 'realm_access', { accessToken: { realm_access: { roles } } }],
  ['not verified', 'email', { idToken: { email: EMAIL, email_verified: false } }],
])('a person without a role learns why: %s', async (reason, claim, habits) => {
  const failure = expect.stringContaining(reason);
  expect(await logInWith(habits, claim)).toMatchObject({ roles: [], failure });
});

test('the scope openid need not be listed', async () => {
  const outcome = await logInWith({ idToken: { groups } }, 'groups', SECRET, {
    oidcScopes: 'groups',
  });
  expect(outcome).toMatchObject({ roles: ['admin'], failure: null });
});

test('an empty email address is no name', async () => {
  const idToken = { groups, email: '', preferred_username: 'ann' };
  expect(await logInWith({ idToken })).toMatchObject({ name: 'ann' });
});

test('a login in an older tab does not end the newer one', async () => {
  using scratch = new Scratch();
  await using _provider = await startStandIn(ISSUER, { idToken: { groups } });
  await using _dashboard = await serve(scratch.path, OIDC);
  const visit = async (path: string, cookie = '') => {
    const init = { headers: { cookie, connection: 'close' }, redirect: 'manual' } as const;
    return (await fetch(`http://${DASHBOARD}/login/${path}`, init)).headers.getSetCookie().join();
  };
  const [newer] = (await visit('start')).split(';');
  expect(await visit('callback?code=a&state=older', newer)).not.toContain('gantry-login=');
});

const challenge = (value: string) => ({ 'www-authenticate': value });
const at = (path: string, answer: NonNullable<Habits['answers']>[string]) => ({
  answers: { [path]: answer },
});

test.each<[string, Habits]>([
  [
    'no: AADSTS50105: not assigned. Trace',
    { callback: refusal('AADSTS50105: not assigned.\r\nTrace') },
  ],
  ['no: 错错错', { callback: refusal('错'.repeat(1000)) }],
  ['another tab', { callback: { ...refusal('hidden'), state: 'of another login' } }],
  [
    'no: ****** is',
    at('/token', (basic) => [401, refusal(`${basic} is ${atob(basic)} ${SECRET}`)]),
  ],
  [
    'code_verifier=******',
    { settings: onlyPost, ...at('/token', (_, body) => [400, refusal(body)]) },
  ],
  ['no: expired', at('/token', () => [401, refusal('expired'), challenge('Basic realm="a"')])],
  ['no: database', at('/token', () => [500, refusal('database')])],
  ['502 and text/html', at('/token', () => [502, 'hidden', { 'content-type': 'text/html' }])],
  ['as JSON', at('/token', () => [200, 'hidden'])],
  ['bad ******', at('/userinfo', (token) => [401, '', challenge(`Bearer error="bad ${token}"`)])],
  ['Realm does not exist', at(DISCOVERY, () => [404, { error: 'Realm does not exist' }])],
  ['but oidcIssuer is', { settings: { issuer: `${ISSUER}/other` } }],
  ['compare the clocks', { idToken: { exp: 1 } }],
  ['compare the clocks', { idToken: { nbf: 2 ** 32 } }],
  ['https://inner.example.com', { idToken: { iss: 'https://inner.example.com' } }],
  ['Bad: audience', at('/userinfo', () => [401, { error: { code: 'Bad', message: 'audience' } }])],
])('a failure says why, without secrets: %s', async (reason, habits) => {
  const { failure, audit } = await logInWith(habits);
  for (const told of [failure, audit]) {
    expect(told).toContain(reason);
    expect(told).not.toContain('hidden');
  }
});

test.each([
  ['127.0.0.0/8', '192.0.2.1', '192.0.2.2', 200, /^192\.0\.2\.[12]$/],
  ['127.0.0.0/8', '2001:db8::1', '2001:db8::2', 429, /^2001:db8::[12]$/],
  ['', '192.0.2.1', '192.0.2.2', 429, /^127\./],
])('with the proxies "%s", after wrong passwords from %s, %s gets %i', async (...row) => {
  const [trustedProxies, first, second, status, audited] = row;
  using scratch = new Scratch();
  await using _dashboard = await serve(scratch.path, { trustedProxies });
  const statusesOf = async (from: string, password: string) => {
    const headers = { 'x-forwarded-for': from, connection: 'close' };
    const byForm = await new Api(DASHBOARD).send('/login', { name: 'ann', password }, headers);
    const byBasic = await new Api(DASHBOARD, 'ann', password).send('/session', undefined, headers);
    return [byForm.status, byBasic.status];
  };
  await guessUntilRefused((guess) => {
    const headers = { 'x-forwarded-for': `198.51.100.${guess}, ${first}`, connection: 'close' };
    return new Api(DASHBOARD, 'ann', `wrong-${guess}`).send('/session', undefined, headers);
  });
  expect(await statusesOf(first, PASSWORD)).toEqual([429, 429]);
  expect(await statusesOf(second, PASSWORD)).toEqual([status, status]);
  for (const line of readFileSync(`${scratch.path}/audit`, 'utf8').trim().split('\n')) {
    expect(JSON.parse(line)).toMatchObject({ client: expect.stringMatching(audited) });
  }
});

test('wrong passwords whose connections have closed do not fill the queue', async () => {
  using scratch = new Scratch();
  await using _dashboard = await serve(scratch.path, {});
  const outcomes = new Set<unknown>();
  for (let guess = 0; guess < 12; guess++) {
    const headers = { authorization: `Basic ${btoa(`ann:${guess}`)}`, connection: 'close' };
    const signal = guess < 5 ? null : AbortSignal.timeout(150);
    const answer = fetch(`http://${DASHBOARD}/api/session`, { headers, signal });
    outcomes.add(await answer.then(({ status }) => status).catch(() => 'given up'));
  }
  expect([...outcomes]).toEqual([401, 'given up']);
});

test.each(['nginx', '10.0.0.0/33', '0.0.0.0/0'])('%s is refused as a proxy', (trustedProxies) => {
  using scratch = new Scratch();
  expect(() => serve(scratch.path, { trustedProxies })).toThrow('CIDR range');
});
