import { expect, test } from 'vitest';
import { responseCodes } from '../protocol/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { pullHeader, sendHeader, withBroker } from '../test/fakes/broker-world.ts';

const { NOT_LEADER_FOR_QUEUE, QUERY_NOT_FOUND, SUCCESS } = responseCodes;

test('requests for another broker are refused, also after equal ones for this broker', () =>
  withBroker([], async ({ ask, client, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    for (const bname of ['broker-a', 'broker-a', undefined]) {
      expect((await ask('PULL_MESSAGE', { ...pullHeader(), bname })).code).toBe(SUCCESS);
    }
    const queue = { consumerGroup: pullHeader().consumerGroup, topic: 'orders', queueId: 0 };
    const wrong = [
      () => ask('PULL_MESSAGE', { ...pullHeader(), bname: 'b' }),
      () => ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1, bname: 'b' }),
      () => ask('CONSUMER_SEND_MSG_BACK', { offset: 0, group: 'g', delayLevel: 0, bname: 'b' }),
      () => ask('END_TRANSACTION', { commitLogOffset: 0, commitOrRollback: 8, bname: 'b' }),
    ];
    for (const request of wrong) {
      expect((await request()).code).toBe(NOT_LEADER_FOR_QUEUE);
      await sleep(runtime.clock, 100);
      expect(client.connected).toEqual([]);
    }
    const found = await ask('QUERY_CONSUMER_OFFSET', { ...queue, setZeroIfNotFound: false });
    expect(found.code).toBe(QUERY_NOT_FOUND);
  }));
