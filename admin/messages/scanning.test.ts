import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { lookUpMasters } from '../brokers/masters.ts';
import { connect } from '../connection.ts';
import { type MessageScan, readBackwards, scanMessages } from './scanning.ts';

test('the pages of a scan have each selected message once, in the order of time', () =>
  SimulatedCluster.run(singleBrokers(2), async ({ runtime }) => {
    await using connection = connect(runtime, { nameServers: [NAME_SERVER] });
    await connection.admin.putTopic({ topic: 'orders', readQueues: 2, writeQueues: 2 });
    await sleep(runtime.clock, 100);
    await using producer = Producer.start(runtime, { nameServers: NAME_SERVER });
    const targets = await producer.queues('orders');
    const times: number[] = [];
    for (let index = 0; index < 60; index++) {
      times.push(runtime.clock.wallMs());
      const message = {
        topic: 'orders',
        body: `#${index}`,
        tags: index % 2 ? 'odd' : 'even',
        properties: { index: String(index) },
      };
      // One queue gets most of them.
      await producer.send(message, { queue: targets[index % 5 === 0 ? index % 4 : 0] });
      await sleep(runtime.clock, 10);
    }
    const masters = await lookUpMasters(connection);
    const queues = await connection.admin.topicStatus('orders');
    const scanAll = async (selection: Partial<MessageScan>): Promise<number[]> => {
      const found: number[] = [];
      for (
        let page = { hasMore: true, positions: new Map() as MessageScan['positions'] };
        page.hasMore;
      ) {
        const scan = {
          queues,
          isForwards: true,
          count: 7,
          positions: page.positions,
          ...selection,
        };
        const next = await scanMessages(masters, scan, ({ body }) => Number(body.subarray(1)));
        found.push(...next.messages);
        page = next;
      }
      return found;
    };
    const all = times.map((_, index) => index);
    const range = { fromTimestamp: times[11], toTimestamp: times[41] };
    expect(await scanAll({})).toEqual(all);
    expect(await scanAll(range)).toEqual(all.slice(11, 41));
    expect(await scanAll({ ...range, isForwards: false })).toEqual(all.slice(11, 41).toReversed());
    expect(await scanAll({ tag: 'odd || none', text: '#5', sql: 'index < 56' })).toEqual([
      5, 51, 53, 55,
    ]);
    await expect(scanAll({ sql: 'index <' })).rejects.toThrow('Cannot read the SQL92 filter');
  }));

test('the last messages are found in a few reads, however large the holes are', () =>
  fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 1e9 })), { size: 'medium' }),
      fc.integer({ min: 1, max: 8 }),
      async (steps, count) => {
        let end = 0;
        const all = steps.map((step) => ({ queueOffset: (end += step) }));
        let reads = 0;
        const found = await readBackwards({ from: 0, to: end + 1e6, count }, (range) => {
          reads++;
          const inside = all.filter(({ queueOffset: at }) => at >= range.from && at < range.to);
          return Promise.resolve(inside.slice(0, range.count));
        });
        expect(found).toEqual(all.slice(-count));
        expect(reads).toBeLessThan(200);
      },
    ),
  ));
