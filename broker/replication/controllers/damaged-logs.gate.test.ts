/** A group with controllers in which one log is damaged, on simulated hosts. */
import { expect, test } from 'vitest';
import { decodeRecords, SYS_FLAG } from '../../../protocol/mod.ts';
import type { Disk } from '../../../runtime/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { LOG_FILE_BYTES, ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const COUNT = 20;
const BODY = 'x'.repeat(LOG_FILE_BYTES / 8);
const FIRST_FILE = `${STORE}/commitlog/${'0'.repeat(20)}`;
const DELAY_MS = 30_000;
const NOTE = `note\u0001${'n'.repeat(1500)}\u0002`;

type Damage = (disk: Disk) => Promise<void> | void;

/** Writes `bytes` to the place in the first file that `find` returns. */
const overwrite =
  (bytes: Buffer, find: (file: Buffer) => number): Damage =>
  (disk) => {
    const [file, content] = [disk.open(FIRST_FILE, 'existing'), Buffer.alloc(LOG_FILE_BYTES)];
    file.read(content, 0);
    file.write(bytes, find(content));
  };

const BLANK_MAGIC = Buffer.from('cbd43194', 'hex');

const damages = {
  'blocks of zeros': overwrite(Buffer.alloc(LOG_FILE_BYTES / 4), () => LOG_FILE_BYTES / 4),
  'a changed body': overwrite(Buffer.from('y'), (file) => file.indexOf(BODY) + 100),
  'zeros from the properties on': overwrite(Buffer.alloc(4096), (file) => file.indexOf(NOTE) + 9),
  'no blank record': overwrite(Buffer.alloc(4), (file) => file.lastIndexOf(BLANK_MAGIC)),
} satisfies Record<string, Damage>;

const damageNames = Object.keys(damages) as (keyof typeof damages)[];

async function filledGroup(properties = ''): Promise<Group> {
  const group = await Group.ofThree(ONE_CONTROLLER);
  for (let sent = 0; sent < COUNT; sent++) {
    await group.send('orders', BODY.length, properties + NOTE);
  }
  return group;
}

/** Does `damage` to a replica while it is stopped, and returns that replica. */
async function damageReplica(group: Group, damage: Damage): Promise<Host> {
  const damaged = group.brokers.find((host) => host !== group.master) as Host;
  await group.stop(damaged);
  await group.simulation.settle(Promise.resolve(damage(damaged.boot().disk)));
  damaged.kill();
  await group.heal();
  return damaged;
}

/** Counts the messages that are as they were sent. */
async function countMessages(group: Group, attempts = 100): Promise<number> {
  let count = 0;
  for (let queueOffset = 0, pulls = 0; queueOffset < COUNT && pulls < attempts; pulls++) {
    const queue = { consumerGroup: 'readers', topic: 'orders', queueId: 0, queueOffset };
    const rest = { maxMsgNums: 1, sysFlag: 4, commitOffset: 0, suspendTimeoutMillis: 0 };
    const fields = { ...queue, ...rest, subscription: '*', subVersion: 0, expressionType: 'TAG' };
    const answer = await group.answerOf('PULL_MESSAGE', fields);
    for (const { body, properties } of decodeRecords(answer?.body ?? Buffer.alloc(0))) {
      if (String(body) === BODY && properties.includes(NOTE.slice(0, -1))) count++;
    }
    queueOffset = Number(answer?.fields['nextBeginOffset'] ?? queueOffset);
    await group.simulation.run(50);
  }
  return count;
}

test.each(damageNames)('consumers of a new master get all messages despite %s', async (name) => {
  const group = await filledGroup();
  await group.handOverTo(await damageReplica(group, damages[name]));
  expect(await countMessages(group)).toBe(COUNT);
});

test('consumers wait while too few brokers run for a repair', async () => {
  const group = await filledGroup();
  await group.handOverTo(await damageReplica(group, damages['blocks of zeros']));
  for (const replica of group.replicas()) replica.kill();
  expect(await countMessages(group, 1500)).toBeLessThan(COUNT / 2);
  await group.heal();
  expect(await countMessages(group)).toBe(COUNT);
});

test.each(damageNames)('a new replica gets all messages of a master with %s', async (name) => {
  const group = await filledGroup();
  await group.handOverTo(await damageReplica(group, damages[name]));
  const [, replaced] = group.roles;
  replaced.kill();
  replaced.replaceDisk();
  await group.heal();
  await group.handOverTo(replaced);
  expect(await countMessages(group)).toBe(COUNT);
});

test.each(damageNames)('timed messages are delivered despite %s', async (name) => {
  const group = await filledGroup(`TIMER_DELAY_MS\u0001${DELAY_MS}\u0002`);
  // This broker has them on its wheel before the damage.
  const [first, other] = group.brokers as [Host, Host];
  await group.handOverTo(group.master === first ? other : first);
  await group.handOverTo(await damageReplica(group, damages[name]));
  await group.simulation.run(DELAY_MS + 5000);
  expect(await countMessages(group)).toBe(COUNT);
});

test.each(damageNames)('open transactions can be committed despite %s', async (name) => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const decisions = [];
  for (let sent = 0; sent < COUNT; sent++) {
    const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001payers\u0002UNIQ_KEY\u0001${sent}\u0002${NOTE}`;
    const sending = group.sendSoon('orders', properties, SYS_FLAG.transactionPrepared, BODY.length);
    const { msgId = '', queueOffset = '' } = (await group.simulation.settle(sending))?.fields ?? {};
    decisions.push({
      commitLogOffset: Number.parseInt(msgId.slice(-16), 16),
      tranStateTableOffset: queueOffset,
      producerGroup: 'payers',
      commitOrRollback: SYS_FLAG.transactionCommit,
      fromTransactionCheck: 'true',
    });
  }
  await group.handOverTo(await damageReplica(group, damages[name]));
  await group.simulation.run(3000);
  for (const decision of decisions) await group.answerOf('END_TRANSACTION', decision);
  expect(await countMessages(group)).toBe(COUNT);
});

test('a replica whose first file was removed copies the log again', async () => {
  const group = await filledGroup();
  await group.handOverTo(await damageReplica(group, (disk) => disk.remove(FIRST_FILE)));
  expect(await countMessages(group)).toBe(COUNT);
});

test('files that expired before a power cut, or before a first copy, are not missing', async () => {
  const group = await filledGroup();
  const [, old, replaced] = group.roles;
  await group.simulation.run(60_000);
  await group.forget();
  old.crash();
  replaced.kill();
  replaced.replaceDisk();
  await group.heal();
  replaced.kill();
  await group.heal();
  const stores = [old, replaced].map((host) => group.brokerOn(host)?.store.facts());
  expect(stores).toMatchObject([{ lacksStart: false }, { lacksStart: false }]);
});

test('a killed replica that has lost log files and its checkpoint is not elected', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const [master, lagging, damaged] = group.roles;
  await group.stop(lagging);
  await group.simulation.run(5000);
  for (let sent = 0; sent < COUNT; sent++) await group.send('orders', BODY.length, NOTE);
  for (const host of [damaged, master]) host.kill();
  const { disk } = damaged.boot();
  const files = disk.list(`${STORE}/commitlog`).map(({ name }) => `commitlog/${name}`);
  for (const path of [...files.sort().slice(1), 'checkpoint']) {
    await group.simulation.settle(disk.remove(`${STORE}/${path}`));
  }
  damaged.kill();
  for (const host of [lagging, damaged]) group.start(host);
  await group.simulation.run(15_000);
  expect(() => group.master).toThrow('there is no master');
  await group.heal();
  expect(await countMessages(group)).toBe(COUNT);
});

test('a repeated send is stored once, although the first one is damaged', async () => {
  const group = await Group.ofThree(ONE_CONTROLLER);
  const properties = 'UNIQ_KEY\u0001once\u0002__IDEMPOTENT\u0001true\u0002';
  const send = () => group.send('orders', BODY.length, properties);
  await send();
  await group.send('other');
  await group.simulation.run(1000);
  await group.handOverTo(await damageReplica(group, damages['a changed body']));
  await group.heal();
  await send();
  await group.simulation.run(1000);
  expect([await send(), await group.send('orders')]).toEqual([0, 1]);
});
