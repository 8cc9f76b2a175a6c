/** Each row must excuse its own fault, and not a bug that only looks like it. */
import { expect, test } from 'vitest';
import * as admin from '../../../admin/mod.ts';
import { startNodeProducer } from '../../applications/node-clients.ts';
import { startReceiving } from '../../applications/receiving.ts';
import { Sending } from '../../applications/sending.ts';
import { addressesOf } from '../../cluster/running-cluster.ts';
import { check } from '../../history/checker.ts';
import type { Event, Write } from '../../history/events.ts';
import { History } from '../../history/history.ts';
import {
  at,
  changes,
  fault,
  got,
  joins,
  type Story,
  send,
  stored,
  tell,
} from '../../history/stories.ts';
import { ApiClient } from '../clients/api-client.ts';
import { SimulatedCluster } from '../clusters/simulated-cluster.ts';
import { findKnownFault, type KnownFaultName } from './known-faults.ts';
import { expiryOf } from './old-topics.ts';

const LONG_MS = 200_000;
const fromLast = (member: string) => joins({ member, from: 'last' });
const skipsFirst: Story = [...stored('x', {}, at(0)), ...stored('y', {}, at(1)), got('y')];
const getsOld: Story = [...stored('x'), joins({ from: 'last', askedMs: 3 }), got('x')];
const twoFilters: Story = [joins({ tags: ['placed'] }), joins({ member: 'two' })];
const paid = stored('x', { tag: 'paid' });
const twice: Story = [
  ...stored('x', { client: 'node#1', isOnce: true }, at(0)),
  got('x', { place: at(1) }),
];
const killed = fault({ what: 'master killed' });
const deletion = { ...changes('absent', 1), kind: 'group', name: 'billing' } as const;
const backlog: Story = [
  joins({ withinMs: 1000 }),
  joins({ group: 'orders-replay', member: 'replay' }),
  fault({ what: 'backlog read under a quota', isHarmless: true }),
];
const late: Story = [...stored('x'), got('x', { group: 'orders-replay' }), 2000, got('x')];
const begun: Story = [
  joins({ isOrdered: true }),
  ...stored('x', { key: 'k' }, at(0)),
  send('y', { key: 'k' }),
  100,
];
const moved: Story = [{ type: 'acknowledged', id: 'y', place: at(0, 'b') }, got('y'), got('x')];
const moreQueues = (askedMs: number) => fault({ what: 'more queues', askedMs });

const cases: [KnownFaultName, unless: string, excused: Story, found: Story][] = [
  [
    'a new group gets messages from before its start',
    'the topic is old',
    getsOld,
    [fault({ what: expiryOf('orders') }), ...getsOld],
  ],
  [
    'a new group skips messages of a broker group that it has not asked yet',
    'it never gets anything',
    [fromLast('grpc#1'), ...skipsFirst],
    [fromLast('grpc#1'), ...stored('x', {}, at(0))],
  ],
  [
    'a new group skips messages of a broker group that it has not asked yet',
    'it pulls',
    [fromLast('node-pop#1'), ...skipsFirst],
    [fromLast('node#1'), ...skipsFirst],
  ],
  [
    'offsets outlive the deletion of their group at a broker group that is away',
    'the message is newer than the deletion',
    [killed, ...stored('x'), deletion, joins()],
    [killed, deletion, joins(), ...stored('x')],
  ],
  [
    'a key changes its queue when queues or broker groups come and go',
    'they come after its send has ended',
    [...begun, moreQueues(100), ...moved],
    [...begun, ...moved, 100, moreQueues(200)],
  ],
  [
    'a member with an older filter passes what a newer member wants',
    'the older one has long left',
    [...twoFilters, ...paid, { type: 'left', member: 'one' }],
    [...twoFilters, { type: 'left', member: 'one' }, LONG_MS, ...paid],
  ],
  [
    'the Node producer stores a message twice if its answer is lost',
    'the cluster is calm',
    [joins(), ...twice, killed],
    [joins(), killed, LONG_MS, ...twice],
  ],
  [
    'a group with a backlog takes the whole quota of a topic',
    'the quota is long gone',
    [...backlog, ...late],
    [...backlog, LONG_MS, ...late],
  ],
];

test.each(cases)('%s, unless %s', (name, _, excused, found) => {
  expect(excusesOf(tell(excused))).toEqual([name]);
  expect(excusesOf(tell(found))).toEqual([undefined]);
});

test('a new group still skips between its first two receives; if that is mended, its row must go', () => {
  // With this setting, a young topic is treated as an old one.
  const settings = { broker: ['initPopOffsetByCheckMsgInMem=false'], proxy: ['httpEnabled=true'] };
  const spec = { groups: [{ name: 'a' }, { name: 'b' }], proxies: 1, settings };
  return SimulatedCluster.run(spec, async (cluster) => {
    const { runtime } = cluster;
    const nameServers = addressesOf(cluster, 'nameserver');
    const access = { runtime, nameServers, proxies: addressesOf(cluster, 'proxy') };
    const events: Event[] = [];
    const write: Write = (happening) => events.push({ ...happening, atMs: runtime.clock.wallMs() });
    const membership = { group: 'billing', topic: 'orders', from: 'last' } as const;
    await cluster.sleep(1000);
    const queues = { readQueues: 1, writeQueues: 1 };
    await admin.createTopic(admin.connect(runtime, { nameServers }), 'orders', queues);
    const plan = { name: 'shop', topic: 'orders', pauseMs: 2 };
    const sending = new Sending(runtime, startNodeProducer(access), plan, write).start();
    await cluster.sleep(100);
    const api = await ApiClient.connect(runtime, { host: 'proxy0', port: 8081 });
    await api.call('receive', { ...membership, query: { invisibleMs: 10_000 } });
    write({ type: 'subscribed', ...membership, member: 'http#1' });
    await cluster.sleep(20);
    await sending.stop();
    await startReceiving(access, { ...membership, kind: 'http', member: 'http#2' }, write);
    await cluster.sleep(20_000);
    expect(new Set(excusesOf(events))).toEqual(
      new Set(['a new group skips messages of a broker group that it has not asked yet']),
    );
  });
});

/** One for each violation. */
function excusesOf(events: readonly Event[]): (KnownFaultName | undefined)[] {
  const history = new History(events);
  return check(history).map((violation) => findKnownFault(violation, history));
}
