import { createHmac } from 'node:crypto';
import { expect, test } from 'vitest';
import { Tokens } from '../../access/mod.ts';
import { ConnectionDuplex, sleep, tlsModule } from '../../runtime/mod.ts';
import { Simulation } from '../../simulation/mod.ts';
import { authority, serverCertificate, serverKey } from '../fakes/certificates.ts';
import { FakeIssuer } from './issuer.ts';
import { verifyAtOnce } from './world.ts';

const NO_KEY = 'no key of the issuer has signed it';
const END_MS = Date.UTC(2100, 0);
const ENTRY = { name: 'corp', issuer: 'https://server', audience: 'gantry' };

/** A server that checks tokens, and an issuer with HTTPS. */
async function start(more: object) {
  const simulation = new Simulation(1, { eventsATurn: 1 });
  const runtime = simulation.host('broker').boot();
  const issuer = new FakeIssuer(ENTRY.issuer);
  const site = {
    isUp: true,
    requests: 0,
    page: { issuer: ENTRY.issuer, jwks_uri: 'https://server/keys' },
  };
  const keys = () => JSON.stringify({ keys: issuer.keys });
  // Some editors begin a file with a byte order mark.
  simulation.mounted.set('/issuers', () => `\uFEFF${JSON.stringify([{ ...ENTRY, ...more }])}`);
  simulation.mounted.set('/ca', () => authority).set('/keys', () => (site.isUp ? keys() : '{'));
  const { network } = simulation.host('server').boot();
  const listening = network.listen({ host: '0.0.0.0', port: 443 }, (connection) => {
    const duplex = new ConnectionDuplex(connection);
    const { TLSSocket } = tlsModule();
    const socket = new TLSSocket(duplex, {
      isServer: true,
      cert: serverCertificate,
      key: serverKey,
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
  [{ audiences: [] }, 'only the members'],
  [{ keys: [{ kty: 'EC', d: 'private' }] }, 'public keys'],
  [{ keys: [], keysPath: '/keys' }, 'not both'],
])('an issuer with %o is refused at the start', async (more, reason) => {
  await expect(start(more)).rejects.toThrow(reason);
});
