/** The guide to a second site, with real processes, verified TLS and authentication. */

import { writeFileSync } from 'node:fs';
import { expect, onTestFailed, test, vi } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { WITH_USERS } from '../cluster/layout.ts';
import { ADMIN } from '../cluster/spec.ts';
import { authority } from '../fakes/certificates.ts';
import { gantry, runBroker, writeServerCertificate } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const [EAST, WEST] = ['127.0.219.1', '127.0.219.2'];
const WAIT = { timeout: 60_000, interval: 100 };

function startSite(folder: string, site: string): Running[] {
  const security = {
    ...Object.fromEntries(WITH_USERS.map((line) => line.split('=') as [string, string])),
    ...writeServerCertificate(`${folder}/${site}`),
    'tls.client.authServer': true,
    'tls.client.serverName': 'server',
    'tls.client.trustCertPath': `${folder}/ca.pem`,
    useTLS: true,
  };
  const common = Object.entries({
    ...security,
    bindAddress: site,
    managementAddress: site,
    managementPort: 0,
  }).map((it) => it.join('='));
  const options = {
    ...security,
    enableControllerMode: true,
    controllerAddr: `${site}:9878`,
    minInSyncReplicas: 2,
    groupListenPort: 10_913,
    // Either the elected broker, or one that passes the connection on.
    otherSiteAddr: `${site === EAST ? WEST : EAST}1:10913`,
    siteName: site === EAST ? 'east' : 'west',
    startAsStandby: site === WEST,
  };
  const brokers = [`${site}1`, `${site}2`].map((host) =>
    runBroker({
      address: `${host}:10911`,
      folder: `${folder}/${host}`,
      nameServer: `${site}:9876`,
      options,
    }),
  );
  const raft = [
    `controllerDLegerPeers=n0-${site}:9878`,
    `controllerStorePath=${folder}/${site}/raft`,
  ];
  return [
    ...brokers,
    gantry(['nameserver', ...common, `kvConfigPath=${folder}/${site}/kv.json`]),
    gantry(['controller', ...common, ...raft]),
  ];
}

test('one producer goes on with the next offset after a switchover, and a promotion loses nothing for good', async () => {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  writeFileSync(`${scratch.path}/ca.pem`, authority);
  const [east, west] = [startSite(scratch.path, EAST), startSite(scratch.path, WEST)];
  for (const server of [...east, ...west]) stack.use(server);
  await Promise.all([...east, ...west].map((server) => server.seen(/ started/)));
  onTestFailed(() => console.log([...east, ...west].map((server) => server.tail()).join('\n')));
  const env = { GANTRY_ACCESS_KEY: ADMIN.accessKey, GANTRY_SECRET_KEY: ADMIN.secretKey };
  const admin = (site: string, command: string) =>
    gantry(['admin', ...command.split(' '), '-n', `${site}:9876`], { env }).done();
  await vi.waitFor(() => admin(EAST, 'site drill'), WAIT);
  await admin(EAST, 'topic create orders');
  const nameServers = `${EAST}:9876`;
  await using producer = Producer.start({ nameServers, credentials: ADMIN, routePollMs: 200 });
  const queue = { topic: 'orders', brokerName: 'broker-a', queueId: 0 };
  const send = async (body: string) =>
    (await vi.waitFor(() => producer.send({ topic: 'orders', body }, { queue }), WAIT)).queueOffset;

  const first = await send('in the east');
  await vi.waitFor(() => admin(WEST, 'site switchover'), WAIT);
  const second = await send('in the west');
  const sentMs = Date.now();
  await vi.waitUntil(async () => {
    const [time = ''] = /\S+Z/.exec(await admin(EAST, 'site status')) ?? [];
    return Date.parse(time) > sentMs;
  }, WAIT);
  await Promise.all(east.map((server) => server.stop('SIGKILL')));
  const lost = await producer.send({ topic: 'orders', body: 'only in the west' }, { queue });
  await Promise.all(west.map((server) => server.stop('SIGKILL')));
  east.push(...startSite(scratch.path, EAST).map((server) => stack.use(server)));
  await Promise.any(east.slice(4, 6).map((broker) => broker.seen(/leads a standby/)));
  await vi.waitFor(() => admin(EAST, 'site promote --yes'), WAIT);
  expect([first, second, await send('in the east again')]).toEqual([0, 1, 2]);

  west.push(...startSite(scratch.path, WEST).map((server) => stack.use(server)));
  await Promise.all(west.slice(4, 6).map((broker) => broker.seen(/Saved what the new master/)));
  expect(await admin(WEST, 'site lost --messages')).toContain(lost.messageId);
  expect(await admin(WEST, 'site resend --yes')).toContain('broker-a: 1 sent');
  expect(await send('after the resend')).toBe(4);
}, 180_000);
