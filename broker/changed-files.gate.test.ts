/** A disk changes a bit in any file of a stopped group's master, which then leads again. */
import { expect, test } from 'vitest';
import { decodeRecords } from '../protocol/mod.ts';
import { type Disk, replaceFile } from '../runtime/mod.ts';
import { StoreError, verifyChecksum } from '../store/mod.ts';
import { Group } from '../test/fakes/group-world.ts';
import { byLevel, firstSeed } from '../test/levels/level.ts';
import { STORE } from '../test/simulation/clusters/servers.ts';
import type { Host } from '../test/simulation/mod.ts';

const QUEUE = { consumerGroup: 'billing', topic: 'orders', queueId: 0 };
const CONFIG = `${STORE}/config`;
const OFFSETS = `${CONFIG}/consumerOffset.json`;
/** With another name or version in one of these, the store looks like a foreign one. */
const MAY_REFUSE = /\/(brokerIdentity|gantry-owner\.json|gantry\.json),/;
/** These have checksums in a form of their own, and their own tests of changed bytes. */
const NO_JSON = /\/(timercheck(\.bak)?|gantry-\w+-[01])$/;
const SCAN = [`logScanBytesPerSecond=${2 ** 29}`];

async function filledGroup(seed: number, settings: readonly string[] = []): Promise<Group> {
  const group = new Group(seed);
  group.settings.push(...settings);
  group.grow(3);
  await group.heal();
  for (let count = 0; count < 3; count++) await group.send('orders', 1, 'TAGS\u0001A\u0002');
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: 'billing' });
  await group.codeOf('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset: 1 });
  await group.simulation.run(1000);
  return group;
}

/** Uses the features that keep something in `config/`. */
async function groupWithAllTables(): Promise<Group> {
  const group = await filledGroup(1, ['enableLmq=true', 'enableMultiDispatch=true']);
  for (const property of ['DELAY=1', 'TIMER_DELAY_SEC=900', 'INNER_MULTI_DISPATCH=%LMQ%a']) {
    await group.send('others', 1, `${property.replace('=', '\u0001')}\u0002`);
  }
  const user = { username: 'alice' };
  await group.codeOf('AUTH_CREATE_USER', user, { ...user, password: 'simulated' });
  const pop = { maxMsgNums: 1, invisibleTime: 900_000, pollTime: 0, initMode: 0, order: 'true' };
  await group.codeOf('POP_MESSAGE', { ...QUEUE, ...pop, consumerGroup: 'in-order' });
  for (const queueId of [0, 1]) {
    await lock(group, 'owner', queueId);
    await group.simulation.run(1500);
  }
  return group;
}

async function lock(group: Group, clientId: string, queueId: number): Promise<boolean> {
  const mqSet = [{ topic: 'orders', brokerName: 'group', queueId }];
  const body = { consumerGroup: 'billing', clientId, mqSet };
  return String((await group.answerOf('LOCK_BATCH_MQ', {}, body))?.body).includes('orders');
}

/** What clients get from the master. */
async function observe(group: Group) {
  const terms = { maxMsgNums: 32, sysFlag: 4, commitOffset: 0, suspendTimeoutMillis: 0 };
  const filter = { subscription: 'A', expressionType: 'TAG', subVersion: 0, queueOffset: 0 };
  const pulled = await group.answerOf('PULL_MESSAGE', { ...QUEUE, ...terms, ...filter });
  const read = async (name: Parameters<Group['answerOf']>[0], member: string): Promise<unknown> =>
    JSON.parse(String((await group.answerOf(name, {}))?.body))[member];
  return {
    messages: [...decodeRecords(pulled?.body ?? Buffer.alloc(0))].map((one) => one.queueOffset),
    offset: (await group.answerOf('QUERY_CONSUMER_OFFSET', QUEUE))?.fields['offset'],
    topics: await read('GET_ALL_TOPIC_CONFIG', 'topicConfigTable'),
    groups: await read('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', 'subscriptionGroupTable'),
  };
}

async function whileStopped(group: Group, change: (host: Host, disk: Disk) => void): Promise<void> {
  const [master, ...others] = group.roles;
  for (const host of [...others, master]) await group.stop(host);
  change(master, master.boot().disk);
  master.kill();
  group.start(master, [...SCAN, 'brokerElectionPriority=1']);
  // Otherwise the others may elect one of themselves, whose tables then count.
  await group.simulation.run(1000);
  await group.heal();
  if (group.master !== master) await group.handOverTo(master);
  await group.simulation.run(1500);
}

function filesIn(disk: Disk, folder: string): string[] {
  return disk
    .list(folder)
    .flatMap(({ name, kind }) =>
      kind === 'file' ? `${folder}/${name}` : filesIn(disk, `${folder}/${name}`),
    );
}

/** Most of a large file is unused, so the byte is in a word that is not zero. */
function findUsedBytes(bytes: Buffer): number[] {
  const places = Array.from(bytes.subarray(0, 65_536).keys());
  return places.filter((at) => bytes[at] || bytes[at ^ 1] || bytes[at ^ 2] || bytes[at ^ 3]);
}

const length = byLevel({ quick: 1, gate: 6, search: 400 });
const seeds = Array.from({ length }, (_, index) => firstSeed + index);

test.each(seeds)('clients notice no changed bit in any file: %i', async (seed) => {
  const group = await filledGroup(seed);
  const { prng } = group.simulation;
  const before = await observe(group);
  let what = '';
  const started = whileStopped(group, (host, disk) => {
    const paths = filesIn(disk, STORE).filter((one) =>
      host.readFile(one).subarray(0, 65_536).some(Boolean),
    );
    const path = prng.pick(paths);
    const [at, bit] = [prng.pick(findUsedBytes(host.readFile(path))), prng.below(8)];
    what = `${path}, byte ${at}, bit ${bit}`;
    host.flipBit(path, at, bit);
  });
  try {
    await started;
  } catch (error) {
    if (error instanceof StoreError && MAY_REFUSE.test(what)) return;
    throw new Error(`Cannot start with a change in ${what}`, { cause: error });
  }
  expect(await observe(group), what).toEqual(before);
});

test.each([
  ['config/consumerOffset.json', '"orders@billing":{"0":1'],
  ['config/topics.json', '"orders'],
  [`consumequeue/orders/0/${'0'.repeat(20)}`, '\0\0\0\0\0\0\0A'],
])('a changed bit that leaves %s valid is repaired', async (name, text) => {
  const group = await filledGroup(1);
  const [before, path] = [await observe(group), `${STORE}/${name}`];
  await whileStopped(group, (host) => {
    host.flipBit(path, host.readFile(path).indexOf(text) + text.length - 1, 1);
  });
  expect(await observe(group)).toEqual({ ...before, messages: [0, 1, 2], offset: '1' });
});

test('the same change by an administrator reaches the whole group', async () => {
  const group = await filledGroup(1);
  await whileStopped(group, (host, disk) => {
    replaceFile(disk, OFFSETS, String(host.readFile(OFFSETS)).replace('{"0":1', '{"0":3'));
  });
  await group.handOverTo(group.roles[1]);
  expect(await observe(group)).toMatchObject({ offset: '3' });
});

const histories: Record<string, (text: string) => string> = {
  'a copy': (text) => text,
  'an upgrade': (text) => text.replace(/,"gantryChecksum":"[^"]+"/, ''),
  'an edit': (text) => ` ${text}\n`,
};

test('a start protects every file in config/, also if times are whole seconds', async () => {
  const group = await groupWithAllTables();
  const before = await observe(group);
  const tablesOn = (disk: Disk) => filesIn(disk, CONFIG).filter((path) => !NO_JSON.test(path));
  const all = Object.entries(histories);
  for (const [history, rewrite] of byLevel({ quick: all.slice(0, 1), gate: all })) {
    await whileStopped(group, (host, disk) => {
      expect(tablesOn(disk).join()).toMatch(/OrderInfo.*locks.*users.*lmq.*timermetrics/);
      for (const path of tablesOn(disk)) {
        replaceFile(disk, path, rewrite(String(host.readFile(path))));
      }
    });
    await whileStopped(group, (host, disk) => {
      for (const path of tablesOn(disk)) {
        const [bytes, timeMs] = [host.readFile(path), disk.modifiedMs(path)];
        const verdict = verifyChecksum(bytes, timeMs - (timeMs % 1000));
        expect(verdict, `${path} after ${history}`).toBe('protected');
        if (!path.endsWith('.bak')) host.flipBit(path, group.simulation.prng.below(bytes.length));
      }
    });
    expect(await observe(group), history).toEqual(before);
  }
});

test('the journal adds the locks that the fallback copy lacks', async () => {
  const group = await groupWithAllTables();
  const path = `${CONFIG}/gantry-locks.json`;
  const older = group.master.readFile(`${path}.bak`);
  await whileStopped(group, (host, disk) => {
    replaceFile(disk, `${path}.bak`, older);
    host.flipBit(path, 3);
  });
  expect([await lock(group, 'rival', 1), await lock(group, 'rival', 2)]).toEqual([false, true]);
});
