/**
 * The steps of docs/guides/security-on-kubernetes.md on three nodes, while unmodified Java clients
 * send and consume. They read keys and authorities only at their start, so a new life of the
 * application replaces the old one when the guide says so.
 */
import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Application } from './applications.ts';
import { ClosedShop, EXTERNAL, USER } from './closed-shop.ts';

/** These kubelets update a Secret within seconds, and servers read it within six more. */
const overlap = '60s';

let shop: ClosedShop;
let inside: Application;
let outside: Application;

beforeAll(async () => {
  shop = await ClosedShop.start(3);
  await shop.install({ dashboard: {} });
  const nameServers = shop.nameServer('it');
  inside = await shop.applications.start({ name: 'open', place: 'inside', nameServers });
});

afterAll(() => shop[Symbol.asyncDispose]());

async function step(what: string, act: () => Promise<void>) {
  await shop.applications.during(what, act);
  await dashboardWorks();
  await shop.inspect();
  return shop.applications.refused;
}

/** The preview needs answers of a name server and a broker. */
async function dashboardWorks(): Promise<void> {
  const page = await shop.dashboard('it');
  await expect
    .poll(() => page.previewUpdate('ledger'), { timeout: 60_000, interval: 1000 })
    .toMatchObject({ id: null });
}

async function change(spec: object): Promise<void> {
  await shop.patch('rmq', 'it', { spec });
  await shop.whole();
}

async function restart(old: Application, name: string, place: 'inside' | 'outside') {
  const next = await shop.signedIn({ name, place });
  await old.end();
  return next;
}

async function restartBoth(life: string): Promise<void> {
  [inside, outside] = await Promise.all([
    restart(inside, `inside-${life}`, 'inside'),
    restart(outside, `outside-${life}`, 'outside'),
  ]);
}

const annotate = (kind: string, name: string, what: string) =>
  shop.patch(kind, name, { metadata: { annotations: { [`gantrymq.io/replace-${what}`]: '1' } } });

async function podUids(): Promise<string[]> {
  return (await shop.list('pods')).map(({ metadata }) => metadata.uid).sort();
}

const SERVED = `
const socket = tls.connect({ host: process.argv[1], port: process.argv[2], ca: process.argv[3] });
await events.once(socket, 'secureConnect');
console.log(socket.getPeerX509Certificate().serialNumber);
socket.destroy();`;

/** Resolves when an outside client that verifies the host gets the newest certificate. */
async function servesNewestCertificate(): Promise<void> {
  const { 'tls.crt': newest = '', 'ca.crt': trusted = '' } = await shop.secret('it-authority');
  const port = (await shop.require('services', 'it-main-0-external'))['spec'].ports[0].nodePort;
  const words = [process.execPath, '-e', SERVED, '--', EXTERNAL.host, String(port), trusted];
  const served = async () => {
    await using program = shop.nodes.outside(words);
    await program.exited;
    return program.output.trim();
  };
  await expect
    .poll(served, { timeout: 90_000, interval: 2000 })
    .toBe(new X509Certificate(newest).serialNumber);
}

test('the servers accept TLS and log what they would refuse', async ({ task }) => {
  const refused = await step(task.name, async () => {
    await change({
      tls: { mode: 'Permissive', overlap },
      auth: { enabled: true, logOnly: true, overlap },
    });
    await inside.works();
    expect(await shop.kubectl('logs', '--tail=-1', '-l', 'gantrymq.io/broker-set')).toContain(
      'Would refuse a request',
    );
  });
  expect(refused).toEqual([]);
});

test('the application gets keys and TLS', async ({ task }) => {
  const refused = await step(task.name, async () => {
    await shop.apply(USER);
    await shop.converged('rmqu', 'shop');
    inside = await restart(inside, 'inside-1', 'inside');
  });
  expect(refused).toEqual([]);
});

test('the cluster is closed, and gets node ports', async ({ task }) => {
  const refused = await step(task.name, async () => {
    await change({ tls: { mode: 'Enforcing' }, auth: { logOnly: false }, external: EXTERNAL });
    await expect(shop.send('it', 'ledger', 'stranger')).rejects.toThrow('TLS only');
    outside = await shop.signedIn({ name: 'outside-1', place: 'outside' });
    await inside.works();
  });
  expect(refused).toEqual([]);
});

test('the certificate, the authority and the passwords are replaced, and no pod is', async ({
  task,
}) => {
  const refused = await step(task.name, async () => {
    const pods = await podUids();
    const names = ['it-authority', 'it-server-user', 'shop-credentials'];
    const [authority, servers, user] = await Promise.all(names.map((name) => shop.secret(name)));
    await change({ tls: { dnsNames: ['mq.example.com'] } });
    expect((await shop.secret('it-authority'))['tls.crt']).not.toBe(authority?.['tls.crt']);
    await servesNewestCertificate();
    await shop.inspect();

    await annotate('rmq', 'it', 'authority');
    await annotate('rmq', 'it', 'password');
    await shop.until(
      'secrets',
      'shop-credentials',
      ({ data }) => atob(data['ca.crt']) !== user?.['ca.crt'],
    );
    await restartBoth('2');
    await shop.until('rmq', 'it', ({ status }) => !JSON.stringify(status).includes('rotation'));
    await servesNewestCertificate();
    expect((await shop.secret('it-server-tls'))['ca.crt']).not.toContain(authority?.['ca.crt']);
    expect(Object.values(await shop.secret('it-server-user'))).not.toContain(servers?.['password']);

    await annotate('rmqu', 'shop', 'password');
    await shop.until(
      'secrets',
      'shop-credentials',
      ({ data }) => atob(data.password) !== user?.['password'],
    );
    await restartBoth('3');
    await shop.until('rmqu', 'shop', ({ status }) => status.rotation === undefined);
    expect(Object.values(await shop.secret('shop-credentials'))).not.toContain(user?.['password']);
    await Promise.all([inside.works(), outside.works()]);
    expect(await podUids()).toEqual(pods);
  });
  expect(refused).toEqual([]);
});

test('the master is killed', async ({ task }) => {
  const refused = await step(task.name, async () => {
    await shop.killMaster();
    await Promise.all([inside.works(), outside.works()]);
    await shop.whole();
  });
  expect(refused).toEqual([]);
});

test('a new consumer outside reads every message that was ever acknowledged', async () => {
  await Promise.all([inside.end(), outside.end()]);
  const reader = await shop.signedIn({ name: 'reader', place: 'outside', onlyReads: true });
  await reader.end();
  shop.applications.show();
  expect(shop.applications.refused).toEqual([]);
});

test('a new group without controllers is reached from outside, where rules see a node as the client', async () => {
  const single = { name: 'single', storage: { size: '1Gi' } };
  await change({ brokerSets: [...(await shop.require('rmq', 'it'))['spec'].brokerSets, single] });
  const { externalNameServers = '', 'ca.crt': trusted = '' } =
    await shop.secret('shop-credentials');
  const script = `
    const { Producer } = await import('${new URL('../../../client/mod.ts', import.meta.url).href}');
    const [nameServers, trusted] = process.argv.slice(1);
    const producer = Producer.start({ nameServers, tls: { trusted } });
    const queue = { topic: 'ledger', brokerName: 'it-single-0', queueId: 0 };
    console.log(await producer.send({ topic: 'ledger', body: 'hi' }, { queue }).catch(String));
    await producer.close();`;
  const send = async () => {
    await using stranger = shop.nodes.outside([
      process.execPath,
      '-e',
      script,
      '--',
      externalNameServers,
      trusted,
    ]);
    await stranger.exited;
    return stranger.output;
  };
  await expect.poll(send, { timeout: 60_000, interval: 2000 }).toContain('not signed');
  expect(await shop.kubectl('logs', 'it-single-0-0')).toMatch(
    /"remote":"10\.(?:200\.0\.11|244\.\d\.1):/,
  );
});

test('no password or private key was in logs, objects, events, arguments or the report', async () => {
  expect(await shop.placesWithSecrets()).toEqual([]);
});
