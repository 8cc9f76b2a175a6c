import { expect, test } from 'vitest';
import { popGroupState, subscriptionGroupTable } from '../../protocol/bodies/mod.ts';
import { type PopWorld, type Three, withPop } from '../../test/fakes/pop-world.ts';

async function stateOf({ ask }: PopWorld, queueOffset?: number) {
  const message = queueOffset === undefined ? {} : { topic: 'orders', queueId: 0, queueOffset };
  return popGroupState.decode(
    (await ask('GET_POP_STATE', { consumerGroup: 'g', ...message })).body,
  );
}

test('the POP state has the oldest unacknowledged message, also after its retry', () =>
  withPop([], async (world) => {
    const { popClient, send, wait, runtime } = world;
    expect(await stateOf(world)).toEqual({ queues: [], recentDeliveries: 0 });
    await send('abcd', { queueId: 0 });
    const [first, , third] = (await popClient.pop({ maxMsgNums: 3 })) as Three;
    await popClient.ackAll([first, third]);
    await wait(4000);
    const { queues, recentDeliveries } = await stateOf(world);
    expect(recentDeliveries).toBe(3);
    expect(queues).toMatchObject([
      { queueId: 0, inFlight: 1, oldest: { queueOffset: 1, attempts: 1 }, isOrdered: false },
      { queueId: 1, inFlight: 0, lagMs: 0 },
    ]);
    expect(queues[0]?.lagMs).toBeCloseTo(4000, -3);
    expect(queues[0]?.oldest?.visibleTimestamp).toBeCloseTo(runtime.clock.wallMs() + 6000, -3);
    const stages = await Promise.all([0, 1, 2, 3].map((offset) => stateOf(world, offset)));
    expect(stages.map(({ stage }) => stage)).toEqual(['passed', 'inFlight', 'passed', 'waiting']);
    await wait(8000);
    await popClient.pop({ invisibleTime: 600_000 });
    await wait(80_000);
    const later = await stateOf(world);
    expect(later.queues.at(-1)).toMatchObject({
      topic: '%RETRY%g_orders',
      oldest: { attempts: 2 },
    });
    expect(later.recentDeliveries).toBe(0);
  }));

test('the POP state shows an order lock until it expires, and counts its deliveries', () =>
  withPop([], async (world) => {
    await world.send('ab', { queueId: 0 });
    for (const attempts of [1, 2]) {
      await world.popClient.pop({ order: true });
      const locked = { inFlight: 2, isOrdered: true, isLocked: true, oldest: { attempts } };
      expect((await stateOf(world)).queues[0]).toMatchObject(locked);
      await world.wait(11_000);
      expect((await stateOf(world)).queues[0]).toMatchObject({ ...locked, isLocked: false });
    }
  }));

test('asking for one group gives its settings and bans, and does not create it', () =>
  withPop([], async ({ ask }) => {
    const find = async () =>
      subscriptionGroupTable.decode((await ask('FIND_SUBSCRIPTIONGROUP', { group: 'g' })).body);
    await find();
    expect((await find()).subscriptionGroupTable.size).toBe(0);
    await ask('GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'g' });
    await ask('UPDATE_AND_GET_GROUP_FORBIDDEN', { group: 'g', topic: 'orders', readable: false });
    const { forbiddenTable, subscriptionGroupTable: groups } = await find();
    expect([...groups.keys()]).toEqual(['g']);
    expect(forbiddenTable.get('g')).toEqual(new Map([['orders', 4]]));
  }));
