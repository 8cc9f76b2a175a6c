import { createHmac, generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { Tokens } from '../../network/access/mod.ts';
import { ConnectionDuplex, makeCertificate, sleep, tlsModule } from '../../runtime/mod.ts';
import { Simulation } from '../simulation/mod.ts';
import { FakeIssuer } from './issuer.ts';
import { verifyAtOnce } from './world.ts';

const NO_KEY = 'no key of the issuer has signed it';
const END_MS = Date.UTC(2100, 0);
const ENTRY = { name: 'corp', issuer: 'https://server', audience: 'gantry' };
const EKS_HOST = 'oidc.eks.eu-west-1.amazonaws.com';
const VALID = { nowMs: Date.UTC(2020, 0), validDays: 30_000 };
const authority = makeCertificate({ commonName: 'authority', ...VALID });
const ofSite = makeCertificate({
  commonName: 'site',
  names: ['server', EKS_HOST],
  issuer: authority,
  ...VALID,
});

/** A server that checks tokens, and an issuer with HTTPS. */
async function start(more: object, algorithm?: 'RS256', host = 'server') {
  const simulation = new Simulation(1, { eventsATurn: 1 });
  const runtime = simulation.host('broker').boot();
  const issuer = new FakeIssuer(ENTRY.issuer, algorithm);
  const site = {
    isUp: true,
    requests: 0,
    page: { issuer: { ...ENTRY, ...more }.issuer, jwks_uri: `https://${host}/keys` },
  };
  const keys = () => JSON.stringify({ keys: issuer.keys });
  // Some editors begin a file with a byte order mark.
  simulation.mounted.set('/issuers', () => `\uFEFF${JSON.stringify([{ ...ENTRY, ...more }])}`);
  simulation.mounted
    .set('/ca', () => authority.cert)
    .set('/keys', () => (site.isUp ? keys() : '{'));
  const { network } = simulation.host(host).boot();
  const listening = network.listen({ host: '0.0.0.0', port: 443 }, (connection) => {
    const duplex = new ConnectionDuplex(connection);
    const { TLSSocket } = tlsModule();
    const socket = new TLSSocket(duplex, {
      isServer: true,
      ...ofSite,
    });
    socket.on('error', () => undefined);
    socket.on('data', (request: Buffer) => {
      site.requests++;
      const body = request.includes('GET /keys') ? keys() : JSON.stringify(site.page);
      if (site.isUp) {
        socket.write(`HTTP/1.1 200 OK\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
      }
    });
    return duplex.events;
  });
  await simulation.settle(listening);
  const tokens = Tokens.open(runtime, { tokenIssuersPath: '/issuers', tokensWithoutTls: false });
  await import('jose');
  const check = async (...all: string[]) => {
    const checking = all.map(
      async (token) => (await tokens?.check(token, 'corp', undefined))?.outcome,
    );
    const outcomes = await simulation.settle(Promise.all(checking));
    return [
      ...new Set(outcomes.map((one) => (typeof one === 'object' ? one.subject : one))),
    ].join();
  };
  const wait = (durationMs: number) =>
    simulation.settle(sleep(runtime.clock, durationMs), 2 * durationMs);
  return { check, issuer, simulation, site, wait, token: () => issuer.token('shop', END_MS) };
}

test('a token needs the issuer, the audience, a subject, an end and a signature by a public key', async () => {
  using _spy = await verifyAtOnce();
  const { check, issuer, token } = await start({ keysPath: '/keys' });
  expect(await check(token())).toBe('corp:shop');
  for (const claim of ['iss', 'aud', 'sub', 'exp']) {
    for (const value of [undefined, claim === 'sub' ? ['shop'] : 'other']) {
      expect(await check(issuer.token('shop', END_MS, { [claim]: value }))).toContain(`"${claim}"`);
    }
  }
  const unsigned = (alg: string) =>
    issuer.token('shop', END_MS, {}, { alg }).replace(/\.[^.]*$/, '');
  issuer.keys.push({ ...issuer.keys[0], kty: 'oct', k: 'a2V5' });
  const hmac = createHmac('sha256', 'key').update(unsigned('HS256')).digest('base64url');
  const other = new FakeIssuer(ENTRY.issuer);
  expect(await check(other.token('shop', END_MS, {}, { jwk: other.keys[0] }))).toBe(NO_KEY);
  for (const wrong of [`${unsigned('none')}.`, `${unsigned('HS256')}.${hmac}`, 'a.b.c', '.']) {
    expect(await check(wrong)).toContain('expected a JWT');
  }
});

test('key sets as providers serve them verify a correct token, and keys for other uses do not', async () => {
  using _spy = await verifyAtOnce();
  const { check, issuer, wait } = await start({ keysPath: '/keys' }, 'RS256');
  const own = issuer.keys[0] as { kid: string; n: string };
  const another = { ...new FakeIssuer('', 'RS256').keys[0], kid: own.kid };
  const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
  const short = { ...publicKey.export({ format: 'jwk' }), kid: own.kid };
  const signed = Buffer.concat([Buffer.of(0), Buffer.from(own.n, 'base64url')]);
  const outcomeWith = async (keys: readonly object[], header: object = {}) => {
    issuer.keys.splice(0, Infinity, ...keys);
    await wait(6000);
    await check('.');
    await wait(1000);
    return check(issuer.token('shop', END_MS, {}, header));
  };
  const accepted: [object[], object?][] = [
    [[{ ...own, d: null, p: null, x5c: [], key_ops: [], alg: '', use: null, crv: null }]],
    [[{ ...own, key_ops: ['sign', 'verify'], alg: 'RSA' }]],
    [[{ ...own, n: signed.toString('base64') }]],
    [[{ ...own, kid: undefined }]],
    [[{ ...own, kid: 7 }], { kid: '7' }],
    [[another, own, own]],
    [[another, own], { kid: undefined }],
    [[{ kty: 'AKP' }, { kty: 'RSA', kid: own.kid }, { kty: 'RSA', x5c: ['?'] }, short, own]],
    [[...Array.from({ length: 150 }, (_, kid) => ({ ...another, kid })), own]],
  ];
  for (const [index, [keys, header]] of accepted.entries()) {
    expect([index, await outcomeWith(keys, header)]).toEqual([index, 'corp:shop']);
  }
  for (const use of [
    { use: 'enc' },
    { key_ops: ['encrypt'] },
    { alg: 'RSA-OAEP' },
    { alg: 'PS256' },
    { kid: 'other' },
  ]) {
    expect([use, await outcomeWith([{ ...own, ...use }])]).toEqual([use, NO_KEY]);
  }
});

const BY_SCOPE = { audienceClaim: 'scope' };
const BY_CLIENT = { subjectClaim: 'client_id' };

test.each([
  [{}, { aud: undefined, scope: 'gantry', client_id: 'gantry' }, '"aud"'],
  [BY_SCOPE, { aud: undefined, scope: 'openid gantry' }, 'corp:shop'],
  [BY_SCOPE, { aud: undefined, scope: 'gantry-test' }, '"scope"'],
  [BY_SCOPE, { aud: undefined }, '"scope"'],
  [BY_SCOPE, { aud: 'other', scope: 'gantry' }, '"aud"'],
  [{ audienceClaim: 'client_id' }, { aud: undefined, client_id: 'gantry' }, 'corp:shop'],
  [{}, { sub: undefined, client_id: 'job' }, '"sub"'],
  [BY_CLIENT, { sub: undefined, client_id: 'job' }, 'corp:job'],
  [BY_CLIENT, { sub: 'ada', client_id: 'job' }, 'differs'],
  [BY_CLIENT, { sub: 'job' }, '"client_id"'],
])('an issuer with %o and a token with %o give %s', async (more, claims, outcome) => {
  using _spy = await verifyAtOnce();
  const { check, issuer } = await start({ keysPath: '/keys', ...more });
  expect(await check(issuer.token('shop', END_MS, claims))).toContain(outcome);
});

test.each([
  [EKS_HOST, 'corp:shop'],
  ['server', NO_KEY],
])('with a copy of the keys of %s, a token with a newer key gives: %s', async (host, outcome) => {
  using _spy = await verifyAtOnce();
  const iss = `https://${host}/id/8EBD`;
  const settings = { issuer: iss, keysPath: '/keys', trustCertPath: '/ca' };
  const { check, issuer, simulation, site } = await start(settings, undefined, host);
  const copy = JSON.stringify({ keys: issuer.keys });
  simulation.mounted.set('/keys', () => copy);
  expect(await check(issuer.token('shop', END_MS, { iss }))).toBe('corp:shop');
  expect(site.requests).toBe(0);
  issuer.addKey();
  expect(await check(issuer.token('shop', END_MS, { iss }))).toBe(outcome);
});

test.each([{ keysPath: '/keys' }, { trustCertPath: '/ca' }])(
  'with %o, a new key counts at once, a removed one ends, and the last ones outlast a failure',
  async (source) => {
    using _spy = await verifyAtOnce();
    const { check, issuer, simulation, site, token, wait } = await start(source);
    const first = token();
    expect(await check(first)).toBe('corp:shop');
    const unknown = Array.from({ length: 20 }, (_, kid) =>
      issuer.token('shop', END_MS, {}, { kid: `${kid}` }),
    );
    expect(await check(...unknown)).toBe(NO_KEY);
    expect(site.requests).toBeLessThanOrEqual(4);
    issuer.addKey();
    expect(await check(token(), first)).toBe('corp:shop');
    issuer.keys.pop();
    await wait(601_000);
    expect(await check(first)).toBe(NO_KEY);
    site.isUp = false;
    simulation.mounted.set('/issuers', () => '[');
    await wait(601_000);
    expect(await check(token())).toBe('corp:shop');
  },
);

test.each([
  [{}, {}, 'certificate'],
  [{ trustCertPath: '/ca' }, { issuer: 'https://other' }, 'expected https://server'],
  [{ trustCertPath: '/ca' }, { jwks_uri: 'http://server/keys' }, 'an https address'],
])('discovery with %o and %o gives no keys', async (more, page, reason) => {
  const { check, simulation, site, token } = await start(more);
  Object.assign(site.page, page);
  expect(await check(token())).toBe(NO_KEY);
  expect(simulation.history.lines.join()).toContain(reason);
});

test.each([
  [{ audience: undefined }, 'in "audience"'],
  [{ issuer: 'http://server' }, 'an https address'],
  [{ name: 'a:b' }, 'in "name"'],
  [{ audienceClaim: 'iss' }, 'in "audienceClaim"'],
  [{ subjectClaim: 'email' }, 'in "subjectClaim"'],
  [{ audiences: [] }, 'only the members'],
  [{ keys: [{ kty: 'EC', d: 'private' }] }, 'public keys'],
  [{ keys: [], keysPath: '/keys' }, 'not both'],
])('an issuer with %o is refused at the start', async (more, reason) => {
  await expect(start(more)).rejects.toThrow(reason);
});
