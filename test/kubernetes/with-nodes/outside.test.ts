/**
 * A closed cluster, and an unmodified Java client on a host that reaches nothing but the addresses of
 * the nodes. `closing.test.ts` has more. Then teams share the same cluster as tenants.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeCertificate } from '../../../runtime/mod.ts';
import { Scratch } from '../../processes/scratch.ts';
import { ATTEMPTS, allowing, TEAMS, teamObject } from '../../tenants/team-objects.ts';
import { CLUSTER, run } from '../api-server.ts';
import { GANTRY } from '../real-nodes.ts';
import { ClosedShop, EXTERNAL, USER } from './closed-shop.ts';
import { print } from './namespace.ts';
import { Teams, WATCHING_TEAMS } from './teams.ts';

const TIMES = { nowMs: Date.now(), validDays: 1 };
const AUTHORITY = makeCertificate({ commonName: 'Applications', ...TIMES });

let shop: ClosedShop;
let teams: Teams;

beforeAll(async () => {
  shop = await ClosedShop.start(1);
  teams = new Teams(shop);
  await teams.create();
  await shop.prepare(...WATCHING_TEAMS);
  await shop.kubectl(
    'create',
    'secret',
    'generic',
    'apps',
    `--from-literal=ca.crt=${AUTHORITY.cert}`,
  );
  await shop.createCluster({
    nameServer: { replicas: 1 },
    controller: { replicas: 1 },
    tls: { mode: 'Enforcing', clientAuth: 'Optional', clientCaSecretName: 'apps' },
    auth: { enabled: true, serviceAccounts: { enabled: true } },
    allowedNamespaces: ['plain'],
    external: EXTERNAL,
  });
  await shop.apply(USER);
  await shop.converged('rmqu', 'shop');
});

afterAll(() => shop[Symbol.asyncDispose]());

const CONNECT = `
for (const address of process.argv.slice(1)) {
  const [host, port] = address.split(':');
  const socket = net.connect({ host, port });
  console.log(await events.once(socket, 'connect').then(() => 'open', ({ code }) => code));
  socket.destroy();
}`;

test('the outside host reaches the node port, but no pod, Service or name of the cluster', async () => {
  const addresses = [
    (await shop.secret('shop-credentials'))['externalNameServers'] ?? '',
    `${(await shop.require('pod', 'it-main-0-0'))['status'].podIP}:10911`,
    `${(await shop.require('services', 'it-main-0-master'))['spec'].clusterIP}:10913`,
    shop.nameServer('it'),
  ];
  const from = async (place: 'inside' | 'outside') => {
    await using program = shop.nodes[place]([process.execPath, '-e', CONNECT, ...addresses]);
    return (await program.done()).trim().split('\n');
  };
  expect(await from('inside')).toEqual(['open', 'open', 'open', 'open']);
  expect(await from('outside')).toEqual(['open', 'ENETUNREACH', 'ENETUNREACH', 'EAI_AGAIN']);
});

test('from there a client with keys and TLS sends and consumes while the master is killed', async () => {
  const application = await shop.signedIn({ name: 'outside', place: 'outside' });
  await shop.applications.during('master killed', async () => {
    await shop.killMaster();
    await application.works();
    await application.end();
  });
  expect(shop.applications.refused).toEqual([]);
});

test('teams serve themselves, and each attempt on another is refused with its reason', async () => {
  await teams.applyUntilReady(...TEAMS);
  const attempts = ATTEMPTS.map(({ object }) => object);
  await teams.run('apply', attempts);
  for (const { object, reason, said } of ATTEMPTS) {
    expect(await teams.said(object, { type: 'Stalled', reason })).toContain(said);
  }
  print(`${attempts.length} attempts were refused, each with its reason`);
  await teams.run('delete', attempts);
  for (const team of ['red', 'blue']) {
    await shop.until('rmqtn', team, ({ status: { use } }) => use?.topics === 1 && use.users === 1);
    const events = await teams.of(team).list('events.events.k8s.io');
    expect(events.map(({ reason }) => reason).join()).not.toMatch(/Deleting|DriftRepaired/);
  }
});

test('the administrator of a namespace cannot widen its tenant', async () => {
  const patch = ['patch', '--as=red', '--type=merge', '-p', '{}'];
  await expect(shop.kubectl(...patch, 'rmqtn/red')).rejects.toThrow('Forbidden');
  await expect(
    teams.of('red').kubectl(...patch, 'rmqu/app', '--subresource=status'),
  ).rejects.toThrow('Forbidden');
  const wide = [
    teamObject('Tenant', 'red/blue'),
    teamObject('User', 'red/root', { type: 'Super' }),
  ];
  for (const object of wide) {
    await expect(teams.run('apply', [object])).rejects.toThrow('in the namespace of its cluster');
  }
});

/** `proof` is a token, or a certificate with its key. Returns `sent`, or the error. */
async function send(user: string, proof: string, topic = 'red%carts'): Promise<string> {
  using scratch = new Scratch();
  const [trusted, file] = [join(scratch.path, 'ca.crt'), join(scratch.path, 'proof')];
  writeFileSync(trusted, (await shop.secret('shop-credentials'))['ca.crt'] ?? '');
  writeFileSync(file, proof);
  const isToken = !proof.startsWith('-');
  const env = ['env', `GANTRY_ACCESS_KEY=${user}`, `GANTRY_TOKEN_FILE=${isToken ? file : ''}`];
  const tls = ['--tls', trusted, ...(isToken ? [] : ['--certificate', file])];
  const command = [
    GANTRY,
    'admin',
    'send',
    '-t',
    topic,
    '--body',
    'hi',
    '-n',
    shop.nameServer('it'),
  ];
  return await run(CLUSTER, ['exec', '--name', shop.nodes.name, ...env, ...command, ...tls]).then(
    () => 'sent',
    String,
  );
}

test('the pod of the example sends with the token of its service account, and no other token does', async () => {
  const [red, blue] = [teams.of('red'), teams.of('blue')];
  await teams.applyUntilReady(...teams.example());
  await red.until('pod', 'web', ({ status }) => status.phase === 'Succeeded');
  expect((await red.list('secrets')).map(({ metadata }) => metadata.name)).toEqual([
    'app-credentials',
  ]);
  const token = ['create', 'token', 'web', '--audience=it.shop.gantry'];
  const own = await red.kubectl(...token);
  expect(await send('red%web', own, 'blue%orders')).toContain('outside of tenant red');
  await blue.kubectl('create', 'serviceaccount', 'web');
  for (const other of [await blue.kubectl(...token), await red.kubectl(...token.slice(0, 3))]) {
    expect(await send('red%web', other)).toContain('Cannot sign in');
  }
  const { spec } = await shop.require('pod', 'it-main-0-0');
  expect(JSON.stringify(spec.volumes)).not.toContain('serviceAccountToken');
});

test("a certificate of the clients' authority sends to a granted topic, until its Tenant is deleted", async () => {
  const { cert, key } = makeCertificate({
    commonName: 'till',
    names: ['till.test'],
    issuer: AUTHORITY,
    ...TIMES,
  });
  await teams.applyUntilReady(
    teamObject('User', 'blue/till', {
      userName: 'blue%till',
      certificateSubject: 'CN=till',
      ...allowing('Pub Topic:red%carts'),
    }),
    teamObject('Topic', 'red/carts', {
      topicName: 'red%carts',
      deletionPolicy: 'Retain',
      grants: [{ tenant: 'blue', actions: ['Pub'] }],
    }),
  );
  expect(await send('blue%till', cert + key)).toBe('sent');
  await shop.kubectl('delete', 'rmqtn/blue');
  await teams.of('blue').condition('rmqu', 'till', { reason: 'NamespaceNotAllowed' });
  expect(await send('blue%till', cert + key)).toContain('Cannot sign in');
});

test('no password or private key is in logs, objects, events, arguments or the report', async () => {
  expect(await shop.placesWithSecrets()).toEqual([]);
});
