/** The limit on old data, as consumers and operators see it. */
import { expect, test } from 'vitest';
import { coldReadInfo } from '../../../protocol/bodies/mod.ts';
import { decodeRecords } from '../../../protocol/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';

/** Everything counts as old. */
const cold = ['accessMessageInMemoryMaxRatio=0', 'maxTransferCountOnMessageInDisk=10'];
const limited = [...cold, 'coldDataFlowControlEnable=true', 'cgColdReadThreshold=15000'];
const MESSAGES = 40;

async function fill({ ask }: BrokerWorld): Promise<void> {
  const body = Buffer.alloc(1000, 'x');
  for (let count = 0; count < MESSAGES; count++) await ask('SEND_MESSAGE', sendHeader(), body);
}

/** The messages of each pull until the end, and the seconds that it took. */
async function readAll({ ask, simulation }: BrokerWorld, consumerGroup = 'consumers') {
  const pulls: (readonly [messages: number, seconds: number])[] = [];
  for (let queueOffset = 0; queueOffset < MESSAGES;) {
    const startMs = simulation.nowMs;
    const { body } = await ask('PULL_MESSAGE', pullHeader({ consumerGroup, queueOffset }));
    const messages = [...decodeRecords(body)].length;
    pulls.push([messages, Math.round((simulation.nowMs - startMs) / 1000)]);
    queueOffset += messages;
  }
  return pulls;
}

async function shown({ ask }: BrokerWorld) {
  return coldReadInfo.decode((await ask('GET_COLD_DATA_FLOW_CTR_INFO', {})).body);
}

test('without the option nobody waits', async () => {
  await withBroker(cold, async (world) => {
    await fill(world);
    expect(await readAll(world)).toEqual([
      [10, 0],
      [10, 0],
      [10, 0],
      [10, 0],
    ]);
    expect((await shown(world)).runtimeTable.size).toBe(0);
  });
});

test('a group that has read its share of old data waits for the next period', async () => {
  await withBroker(limited, async (world) => {
    await fill(world);
    expect(await readAll(world)).toEqual([
      [10, 0],
      [10, 0],
      [10, 5],
      [10, 0],
    ]);
    const { globalAcc, runtimeTable } = await shown(world);
    expect(runtimeTable.get('consumers')?.coldAcc).toBe(globalAcc);
    expect(globalAcc).toBeGreaterThan(20_000);
  });
});

test('an operator sets another limit for a group, until it or the group is removed', async () => {
  await withBroker(limited, async (world) => {
    const { ask } = world;
    await fill(world);
    const update = async (text: string) => {
      return ask('UPDATE_COLD_DATA_FLOW_CTR_CONFIG', {}, Buffer.from(text));
    };
    expect(await update('nobody=5\n')).toMatchObject({ code: 26 });
    await ask('PULL_MESSAGE', pullHeader({ consumerGroup: 'late' }));
    expect(await update('late=many\n')).toMatchObject({ code: 29 });
    expect(await update('late=1000000\n')).toMatchObject({ code: 0 });
    expect([...(await shown(world)).configTable]).toEqual([['late', 1_000_000]]);
    expect(await readAll(world, 'late')).toEqual([
      [10, 0],
      [10, 0],
      [10, 0],
      [10, 0],
    ]);
    await ask('REMOVE_COLD_DATA_FLOW_CTR_CONFIG', {}, Buffer.from('late'));
    expect((await shown(world)).configTable.size).toBe(0);
    await update('late=1000000\n');
    await ask('DELETE_SUBSCRIPTIONGROUP', { groupName: 'late' });
    expect((await shown(world)).configTable.size).toBe(0);
  });
});
