/**
 * A closed cluster, and an unmodified Java client on a host that reaches nothing but the addresses of
 * the nodes. `closing.test.ts` is the long form.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ClosedShop, EXTERNAL, USER } from './closed-shop.ts';

let shop: ClosedShop;

beforeAll(async () => {
  shop = await ClosedShop.start(1);
  await shop.install({
    nameServer: { replicas: 1 },
    controller: { replicas: 1 },
    tls: { mode: 'Enforcing' },
    auth: { enabled: true },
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

test('no password or private key is in logs, objects, events, arguments or the report', async () => {
  expect(await shop.placesWithSecrets()).toEqual([]);
});
