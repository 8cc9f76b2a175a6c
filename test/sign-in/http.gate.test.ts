/** What only HTTP has. The other tests of this folder have it as one of their ways. */

import { expect, test } from 'vitest';
import { ADMIN } from '../cluster/spec.ts';
import { ApiClient, signInHeaders } from '../simulation/clients/api-client.ts';
import { CERTIFICATES, TOKENS, World } from './world.ts';

const PROXY = { host: 'proxy0', port: 8081 };
const HI = { body: 'hi' };

test('a password counts only with TLS, and without it a right one gets the same answer as a wrong one', () =>
  World.run([], [], async (it) => {
    await it.cluster.addProxy('strict', ['httpEnabled=true']);
    const ask = async (secretKey: string, runtime = it.cluster.plain) => {
      const client = await ApiClient.connect(runtime, { ...PROXY, host: 'strict' });
      return client.call('send', { ...HI, headers: signInHeaders({ ...ADMIN, secretKey }) });
    };
    const [right, wrong] = [await ask(ADMIN.secretKey), await ask('guess')];
    expect([right.outcome, right.json()]).toEqual(['401 UNAUTHORIZED', wrong.json()]);
    expect(right.json().message).toContain('passwordsWithoutTls');
    expect((await ask(ADMIN.secretKey, it.overTls())).outcome).toBe('200');
  }));

test('each request of a connection signs in by itself, as a gateway needs', () =>
  World.run([], TOKENS, async (it) => {
    await it.addUser('shop', { tokenSubject: 'corp:shop' });
    const client = await it.cluster.httpClient(undefined);
    const byToken = signInHeaders(it.withToken('shop', 60_000));
    for (const headers of [signInHeaders(ADMIN), byToken]) {
      expect((await client.call('send', { ...HI, headers })).outcome).toBe('200');
      for (const less of [
        {},
        { 'x-mq-access-key': 'admin' },
        { 'x-mq-access-key': 'shop' },
        { authorization: byToken['authorization'] ?? '' },
        { ...byToken, 'x-mq-access-key': 'admin' },
        { authorization: `Basic ${btoa(ADMIN.secretKey)}` },
        ...['', ADMIN.secretKey.toUpperCase(), `${ADMIN.secretKey}x`].map((secretKey) =>
          signInHeaders({ ...ADMIN, secretKey }),
        ),
      ]) {
        const response = await client.call('send', { ...HI, headers: less });
        expect(response.outcome).toBe('401 UNAUTHORIZED');
        expect(response.headers['www-authenticate']).toContain('Basic');
        expect(response.body.toString()).not.toContain(ADMIN.secretKey);
      }
    }
  }));

test('on a connection that it shares with a guesser, a right password is never called wrong', () =>
  World.run([], [], async (it) => {
    const gateway = await it.cluster.httpClient(undefined);
    const ask = (secretKey: string) =>
      gateway.call('send', { ...HI, headers: signInHeaders({ ...ADMIN, secretKey }) });
    const outcomes = new Set<string>();
    for (let count = 0; count < 14; count++) {
      for (const guess of ['one', 'two']) expect((await ask(guess)).status).not.toBe(200);
      outcomes.add((await ask(ADMIN.secretKey)).outcome);
    }
    expect([...outcomes]).toEqual(['200', '429 TOO_MANY_REQUESTS']);
  }));

test('a long poll ends when its token expires', () =>
  World.run([], TOKENS, async (it) => {
    await it.addUser('shop', { tokenSubject: 'corp:shop' });
    const client = await it.cluster.httpClient(it.withToken('shop', 5000));
    const startMs = it.nowMs;
    const { outcome } = await client.call('receive', { query: { tags: 'none' } });
    expect([outcome, it.nowMs - startMs < 7000]).toEqual(['401 UNAUTHORIZED', true]);
  }));

test('with enforced TLS, a certificate needs only the name of its user, and a plain request is told why', () =>
  World.run(CERTIFICATES, [], async (it) => {
    await it.addUser('shop', { hasPassword: false, certificateSubject: 'CN=shop' });
    const request = { ...HI, headers: { 'x-mq-access-key': 'shop' } };
    const shop = it.overTls(it.certificate('shop', Date.UTC(2100, 0)));
    expect((await (await ApiClient.connect(shop, PROXY)).call('send', request)).outcome).toBe(
      '200',
    );
    const plain = await (await ApiClient.connect(it.cluster.plain, PROXY)).call('send', request);
    expect([plain.status, plain.json().message]).toEqual([
      400,
      expect.stringContaining('TLS only'),
    ]);
  }));
