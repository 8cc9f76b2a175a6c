/** The servers of the last release run in the simulator, beside the present ones. */

import { scryptSync } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RemotingClient, signing } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { WITH_USERS } from '../../cluster/layout.ts';
import { withClosedCluster } from '../../fakes/closed-cluster.ts';
import { Group } from '../../fakes/group-world.ts';
import { checkOutEarlierRelease } from '../../processes/earlier-release.ts';
import { Scratch } from '../../processes/scratch.ts';
import { ENCRYPTING, filesWith, KEY_PATH } from '../../stores/keys.ts';
import * as present from '../clusters/servers.ts';
import type { Host } from '../host.ts';
import { replay, seeds } from '../seeds.ts';
import { loadCheckout } from './checkout.ts';
import { Cluster, ONE_CONTROLLER, type Version } from './cluster.ts';
import type { FeatureName } from './features.ts';
import { type LifeOptions, liveWholeLife } from './life.ts';
import { replicatedModes } from './modes.ts';
import { ROLLBACK } from './plan.ts';
import { SITE_FAULTS } from './site-plan.ts';

const SEEDS = seeds({ quick: 1, gate: 1, search: 200 });
const FEATURES: readonly FeatureName[] = [
  'delayed',
  'timed',
  'transactions',
  'POP',
  'topics and groups',
  'locks',
  'light queues',
  'lite topics',
  'compacted',
  'users',
  'tenants',
];
const folder = new Scratch();
let earlier: Version;

beforeAll(async () => {
  earlier = await loadCheckout(checkOutEarlierRelease(folder.path));
});

afterAll(() => folder[Symbol.dispose]());

async function findViolation(seed: number, options: LifeOptions): Promise<string | undefined> {
  const { lines, violation } = await liveWholeLife(seed, [ROLLBACK, 'disk replaced'], options);
  return violation && [violation, replay(seed), ...lines.slice(-40)].join('\n');
}

test.each(replicatedModes.flatMap((mode) => SEEDS.map((seed) => [mode, seed] as const)))(
  'a group is rolled back to 0.3 and upgraded again (%s, seed %i)',
  (mode, seed) =>
    expect(findViolation(seed, { mode, earlier, features: FEATURES })).resolves.toBeUndefined(),
);

test('a group that is stopped for a rollback does not wait for all its brokers', async () => {
  const group = await Group.ofThree();
  await group.send('orders');
  const order = group.roles.toReversed();
  for (const host of order) {
    // As after a stop under load.
    group.brokerOn(host)?.store.requireRecovery();
    await group.stop(host);
  }
  group.version = earlier;
  for (const host of order.slice(0, 2)) group.start(host);
  await group.simulation.run(10_000);
  expect(await group.send('orders')).toBe(1);
});

test.each([
  ['disks fill slowly while a group is away', /absent-group\S+ has lost \d+ of/],
  ['disks fill slowly while timers, transactions, pops and dead letters wait', /comes|has lost/],
  ['groups away past the retention', /back-early-group\S+ has lost \d+ of/],
  ['a producer of transactions is away for long', /commit is confirmed, and delivers nothing/],
  ['fewer queues while messages are unread', /sees 2 of 4 queues/],
  ['all replicas away', /one copy is acknowledged/],
  [
    'a key of tiered messages is lost for some time',
    /do not move to the bucket|new messages are read/,
  ],
  ['a second cluster has a copy of the configuration or of a store', /second cluster removes/],
  [
    'a promotion loses a tail that has left the disks, which is sent again',
    /survivors\S+ has lost/,
  ],
] as const)('the lives notice what 0.3 loses with default settings: %s', async (fault, loss) => {
  const options = { version: earlier, features: [], hasSites: SITE_FAULTS.includes(fault) };
  let violation: string | undefined;
  // A seed may draw a case that 0.3 survives.
  for (let seed = 1; seed <= 4 && violation === undefined; seed++) {
    ({ violation } = await liveWholeLife(seed, [fault], options));
  }
  expect(violation).toMatch(loss);
});

test('the lives notice that 0.3 refuses messages that it has stored, and does not say so', async () => {
  const options = { version: earlier, features: ['fate of refusals'] } as const;
  const { violation } = await liveWholeLife(1, ['master cut off from its replicas'], options);
  expect(violation).toMatch(/is delivered, although it was refused/);
});

test('passwords get the derived key only when no replica runs 0.3, which keeps admitting its users', async () => {
  const group = new Cluster(1, earlier, ONE_CONTROLLER);
  const { simulation } = group;
  group.requireUsers();
  await group.begin();
  const create = { code: brokerRequests.AUTH_CREATE_USER.code, fields: { username: 'shop' } };
  const body = Buffer.from('{"password":"of-shop","userType":"Super"}');
  await group.require('a user is created', () => group.ask(group.master, { ...create, body }));
  const shop = signing(group.addHost('shop').boot(), { accessKey: 'shop', secretKey: 'of-shop' });
  const upgrade = async (host: Host) => {
    await group.stop(host);
    await group.heal();
  };
  const expectAfterWait = async (encrypting: number) => {
    await simulation.run(620_000);
    expect(group.brokers.filter((one) => filesWith('~~~encrypted', one).length > 0)).toHaveLength(
      encrypting,
    );
    for (const { name } of group.brokers) {
      const asked = new RemotingClient(shop).call(`${name}:10911`, {
        code: brokerRequests.GET_BROKER_CONFIG.code,
      });
      expect((await simulation.settle(asked)).code).toBe(0);
    }
  };
  const [last, ...others] = group.brokers as [Host, Host, Host];
  group.version = present;
  for (const host of others) await upgrade(host);
  await group.handOverTo(others[0]);
  await expectAfterWait(0);
  await upgrade(last);
  await expectAfterWait(3);

  // The step of the guide for a rollback.
  const key = scryptSync('of-servers', 'gantry passwords', 32).toString('base64');
  simulation.mounted.set(KEY_PATH, () => `none\n${key}`);
  group.settings.push(ENCRYPTING);
  group.version = earlier;
  await upgrade(last);
  await expectAfterWait(3);
});

test('a store with users that 0.3 has secured is not served by omission', () =>
  withClosedCluster({}, async (it) => {
    await it.addUser('shop', 'Allow Pub Topic:orders');
    const host = await it.startGroup('other');
    host.kill();
    host.replaceDisk();
    const settings = [...present.SMALL_FILES, 'namesrvAddr=names0:9876'];
    host.start(earlier.brokerProgram(host, [...WITH_USERS, ...settings]));
    await it.sleep(5000);
    host.kill();
    const start = present.brokerProgram(host, settings);
    await expect(start(host.boot())).rejects.toThrow('secured cluster');
  }));
