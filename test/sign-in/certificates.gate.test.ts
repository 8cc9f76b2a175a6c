import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { makeCertificate } from '../../runtime/mod.ts';
import { serverCertificate, serverKey } from '../fakes/certificates.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import { CERTIFICATES, WAYS, World } from './world.ts';

const END_MS = Date.UTC(2100, 0);
const SHOP = { hasPassword: false, certificateSubject: 'CN=shop' };
const REFUSED = 'check signature failed';
const named = (accessKey: string) => ({ accessKey, secretKey: 'any' });

test('a certificate signs in the users with one of its names, unless it is that of the servers', () =>
  World.run(CERTIFICATES, [], async (it) => {
    await it.addUser('shop', SHOP);
    await it.addUser('by-dns', { certificateSubject: 'DNS:shop.example' });
    await it.addUser('claimer', { certificateSubject: 'CN=server' });
    const shop = it.overTls(it.certificate('shop', END_MS));
    const servers = it.overTls({ cert: serverCertificate, key: serverKey });
    for (const way of WAYS) {
      const who = named('shop');
      const send = await it.connect(way, who, shop);
      for (const [name, said] of Object.entries({ shop: 'OK', admin: REFUSED, 'by-dns': 'OK' })) {
        who.accessKey = name;
        expect((await send()).said).toContain(said);
      }
      expect(await it.sendOnce(way, named('shop'), it.overTls())).toContain(REFUSED);
      expect(await it.sendOnce(way, named('claimer'), servers)).toContain(REFUSED);
    }
    it.cluster.masterHost.crash();
    await it.cluster.sleep(15_000);
    expect(await it.sendOnce('master', named('shop'), shop)).toBe('OK');
  }));

test('a certificate that is not verified signs nobody in', () =>
  World.run(CERTIFICATES, ['tls.server.authClient=false'], async (it) => {
    await it.addUser('shop', SHOP);
    const own = makeCertificate({
      commonName: 'shop',
      names: ['shop'],
      nowMs: it.nowMs,
      validDays: 30_000,
    });
    expect(await it.sendOnce('master', named('shop'), it.overTls(own))).toContain(REFUSED);
  }));

test('clients move to their next certificate in time, and access ends with the old one', () =>
  World.run(CERTIFICATES, [], async (it) => {
    const { plain, servers, simulation } = it.cluster;
    await it.addUser('shop', SHOP);
    const leave = (leftMs: number): void => {
      for (const { host } of servers) host.wallClock.offsetMs = END_MS - leftMs - it.nowMs;
    };
    leave(122_000);
    let pair = it.certificate('shop', END_MS);
    const old = await it.connect('master', named('shop'), it.overTls(pair));
    const grpc = await it.grpc(named('shop'), it.overTls(pair));
    simulation.mounted.set('/shop.pem', () => pair.cert + pair.key);
    const tls = { certificateFile: '/shop.pem', keyFile: '/shop.pem', verifiesServer: false };
    const credentials = { accessKey: 'shop' };
    await using producer = Producer.start(plain, {
      nameServers: NAME_SERVER,
      credentials,
      tls,
      heartbeatMs: 6000,
    });
    await producer.send({ topic: 'orders', body: 'x' });
    expect([(await old()).said, grpc.isGone]).toEqual(['OK', false]);
    pair = it.certificate('shop', END_MS + 3_600_000);
    await it.cluster.sleep(13_000);
    expect([(await old()).said, grpc.isGone]).toEqual(['OK', true]);
    leave(-1000);
    await producer.send({ topic: 'orders', body: 'x' });
    expect(simulation.history.sentences.has('Refused a request')).toBe(false);
    expect((await old()).said).toContain('the certificate expired');
  }));
