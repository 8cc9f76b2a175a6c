/** Light queues in a group with controllers whose brokers do not all have the same records. */
import { expect, test } from 'vitest';
import { decodeRecords, PROPERTY, parseProperties } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { LOG_FILE_BYTES } from '../../../test/simulation/life/cluster.ts';
import { pullOf } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const QUEUE = '%LMQ%$orders$a';
const MAGIC = Buffer.from('daa320a7', 'hex');

const send = (group: Group, mark: number) =>
  group.send('orders', 300, `${PROPERTY.LITE_TOPIC}\u0001a\u0002mark\u0001${mark}\u0002`);

/** The messages that the master serves, as `offset:mark`. */
async function read(group: Group, pulls = 20): Promise<string> {
  const found: string[] = [];
  for (let queueOffset = 0, pull = 0; pull < pulls; pull++) {
    const answer = await group.answerOf('PULL_MESSAGE', pullOf(QUEUE, queueOffset));
    for (const record of decodeRecords(answer?.body ?? Buffer.alloc(0))) {
      const properties = parseProperties(record.properties);
      found.push(`${properties.get(PROPERTY.INNER_MULTI_QUEUE_OFFSET)}:${properties.get('mark')}`);
    }
    queueOffset = Number(answer?.fields['nextBeginOffset'] ?? queueOffset);
    await group.simulation.run(50);
  }
  return found.join(' ');
}

/** Sends three messages. A replica then loses one of them and its table, and stays stopped. */
async function damagedGroup(mark: number): Promise<[Group, Host]> {
  const group = await Group.ofThree();
  for (const sent of [1, 2, 3]) await send(group, sent);
  await group.send('orders');
  await group.simulation.run(20_000);
  const [, damaged] = group.roles;
  await group.stop(damaged);
  const { disk } = damaged.boot();
  const file = disk.open(`${STORE}/commitlog/${'0'.repeat(20)}`, 'existing');
  const content = Buffer.alloc(LOG_FILE_BYTES);
  file.read(content, 0);
  file.write(Buffer.alloc(40), content.lastIndexOf(MAGIC, content.indexOf(`mark\u0001${mark}`)));
  await group.simulation.settle(disk.remove(`${STORE}/gantry-light/table`));
  damaged.kill();
  return [group, damaged];
}

test.each([2, 3])('a broker that rebuilds from a damaged log copies message %d', async (mark) => {
  const [group, damaged] = await damagedGroup(mark);
  const former = group.master;
  await group.heal();
  await group.handOverTo(damaged);
  await group.heal();
  await send(group, 4);
  expect(await read(group)).toBe('0:1 1:2 2:3 3:4');
  await group.handOverTo(former);
  expect(await read(group)).toBe('0:1 1:2 2:3 3:4');
});

test('it still copies the message if it is restarted before the others answer', async () => {
  const [group, damaged] = await damagedGroup(2);
  for (const host of group.brokers) if (host.isRunning) await group.stop(host);
  group.start(damaged);
  await group.simulation.run(5000);
  await group.stop(damaged);
  await group.heal();
  await group.handOverTo(damaged);
  expect(await read(group)).toBe('0:1 1:2 2:3');
});

test('an empty replica knows where a queue goes on whose messages have just expired', async () => {
  const group = await Group.ofThree();
  const [, master, replaced] = group.roles;
  await group.stop(master);
  group.start(master, ['enableLmq=true']);
  await group.heal();
  await group.handOverTo(master);
  await group.heal();
  await group.send('orders', 1, `${PROPERTY.INNER_MULTI_DISPATCH}\u0001%LMQ%a\u0002`);
  await group.forget();
  replaced.kill();
  replaced.replaceDisk();
  await group.heal();
  await group.handOverTo(replaced);
  expect(group.brokerOn(replaced)?.store.light.nextOffset('%LMQ%a')).toBe(1);
});
