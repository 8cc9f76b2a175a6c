/** Groups come and go while their cluster is in use, and the operator is killed in between. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokerSetWorld } from './broker-set-world.ts';

let it: BrokerSetWorld;

beforeAll(async () => {
  it = await BrokerSetWorld.start({ groups: 1 });
  await it.admin((admin) => admin.putTopic({ topic: 'orders', cluster: 'it' }));
});

afterAll(async () => {
  await it[Symbol.asyncDispose]();
});

/** Returns how long it took, in seconds. */
async function scaleTo(groups: number): Promise<number> {
  const fromMs = performance.now();
  await it.patch({ groups });
  await sleep(1500);
  await it.world.operator.kill();
  await it.world.operator.restart();
  await it.until(({ status }) => status?.['groups'] === groups, `there are not ${groups} groups`);
  await it.ready();
  return Math.round((performance.now() - fromMs) / 1000);
}

test('one group becomes three and one again: nothing is lost or refused', async () => {
  await using ledger = await it.world.ledger({
    nameServers: it.nameServers,
    topic: 'orders',
    senders: 16,
    periodMs: 8,
  });
  const took = [await scaleTo(3)];
  await ledger.untilGroupsAcknowledge(3);
  took.push(await scaleTo(1));
  const { acknowledged, lost, refused, groups } = await ledger.close();
  console.log(`out ${took[0]} s, in ${took[1]} s, ${acknowledged} messages`);
  expect({ lost, refused }).toEqual({ lost: [], refused: 0 });
  expect(Object.keys(groups).toSorted()).toEqual(['it-0', 'it-1', 'it-2']);
});
