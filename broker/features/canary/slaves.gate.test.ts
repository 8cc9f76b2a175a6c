import { expect, test } from 'vitest';
import { decodeRecords, PULL_FLAG } from '../../../protocol/mod.ts';
import type { ActingWorld } from '../../../test/fakes/acting-world.ts';
import { QUEUE, withActingPair } from '../../../test/fakes/acting-world.ts';
import { ACTING, MASTER, SLAVE } from '../../../test/simulation/clusters/acting-pair.ts';

const RULE = { 'canary.messages': "version = 'v2'", 'canary.consumers': 'canary' };
const NO_RULE = { '-canary.messages': '', '-canary.consumers': '' };

function setGroup(world: ActingWorld, attributes: object) {
  const body = JSON.stringify({ groupName: QUEUE.consumerGroup, attributes });
  return world.ask(MASTER, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, body);
}

/** A stable consumer that keeps its offset. Each call resolves with what it gets from that broker. */
function consumerOf(world: ActingWorld) {
  const usual = { ...QUEUE, gantryClientId: 'old', maxMsgNums: 32, suspendTimeoutMillis: 0 };
  const filter = { subscription: '*', subVersion: 0 };
  const sysFlag = PULL_FLAG.subscription | PULL_FLAG.commitOffset;
  let next = 0;
  return async (broker: string): Promise<string[]> => {
    const names: string[] = [];
    for (let round = 0; round < 6; round++) {
      const pull = { ...usual, ...filter, sysFlag, commitOffset: next, queueOffset: next };
      const { body, fields } = await world.ask(broker, 'PULL_MESSAGE', pull);
      names.push(...Array.from(decodeRecords(body), (record) => String(record.body)));
      next = Number(fields['nextBeginOffset'] ?? next);
    }
    return names;
  };
}

const cases = [['slaveReadEnable=true'], ACTING].flatMap((both) =>
  ['never', 'under the rule', 'before its end'].map((pulled) => ({ both, pulled })),
);

test.each(cases)(
  'a consumer that reads at a slave skips nothing (pulled at the master: $pulled)',
  ({ both, pulled }) =>
    withActingPair({ both }, async (world) => {
      await world.commit(MASTER, 0);
      await setGroup(world, RULE);
      for (const name of ['s1', 'c1', 's2']) {
        await world.send(name, { version: name === 'c1' ? 'v2' : 'v1' });
      }
      const read = consumerOf(world);
      const got = pulled === 'never' ? [] : await read(MASTER);
      if (pulled === 'before its end') await setGroup(world, NO_RULE);
      await world.sleep(7000);
      await world.killMaster();
      await world.sleep(15_000);
      got.push(...(await read(SLAVE)));
      world.master.restart();
      await world.sleep(8000);
      await setGroup(world, NO_RULE).catch(() => setGroup(world, NO_RULE));
      got.push(...(await read(MASTER)));
      expect([got.toSorted(), await world.committed(MASTER)]).toEqual([['c1', 's1', 's2'], 3]);
    }),
);
