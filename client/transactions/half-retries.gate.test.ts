/** Tests what happens when a half message is not stored as it should be. */

import { expect, test } from 'vitest';
import { decodeRecord } from '../../protocol/mod.ts';
import { HASTY_FLUSH, withTopic } from '../../test/fakes/client/topic-t.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Reader } from '../consumer/reader.ts';
import { TransactionProducer } from './transaction-producer.ts';

const options = { group: 'shop', topics: ['orders'], checker: () => 'commit' as const };
const message = { topic: 'orders', body: 'x' };

test('a half message that one broker group may have goes to no other', () =>
  withTopic({ brokers: 2 }, async ({ brokers, nameServers, runtime, sendsTo, setQueues }) => {
    await setQueues(1, 'orders');
    await using producer = await TransactionProducer.start(runtime, { nameServers, ...options });
    for (const broker of brokers) broker.host.pause(60_000);
    const sending = producer.send(message, () => expect.unreachable());
    await expect(sending).rejects.toMatchObject({ name: 'UnconfirmedSend' });
    expect(brokers.map((broker) => sendsTo(broker).length).toSorted((a, b) => a - b)).toEqual([
      0, 1,
    ]);
  }));

test('a half message that is sent again is delivered once', () =>
  withClientWorld(['transactionCheckInterval=2000'], async ({ asAdmin, cluster, runtime }) => {
    const { network } = cluster.simulation;
    const all = { ...asAdmin, ...options, sendTimeoutMs: 4000 };
    await using producer = await TransactionProducer.start(runtime, all);
    network.partition(cluster.masterHost.name, 'clients', true);
    runtime.clock.after(2200, () => network.heal());
    expect((await producer.send(message, () => 'commit')).isConfirmed).toBe(true);
    const store = cluster.masterBroker.store;
    const halves = store.topic('RMQ_SYS_TRANS_HALF_TOPIC').queue(0);
    expect(halves.nextOffset).toBe(2);
    // By the born times, the broker knows a first try that arrives after the commit.
    const [firstMs = 0, secondMs] = [0, 1].map((offset) => {
      const record = store.findRecord(halves.logOffsetOf(offset));
      return record && Number(decodeRecord(record).bornTimestamp);
    });
    expect(secondMs).toBeGreaterThan(firstMs);
    let count = 0;
    const reading = { topic: 'orders', startFrom: 'first', onMessage: () => count++ } as const;
    await using _reader = await Reader.start(runtime, { ...asAdmin, ...reading });
    await cluster.sleep(12_000);
    expect(count).toBe(1);
  }));

test('no local work is done for a half message that no quorum has', () =>
  withClientWorld(
    ['syncFlushTimeout=200', 'slaveTimeout=200'],
    async ({ asAdmin, cluster, runtime }) => {
      await using producer = await TransactionProducer.start(runtime, { ...asAdmin, ...options });
      cluster.brokerHosts.find((host) => host !== cluster.masterHost)?.pause(1000);
      const sending = producer.send(message, () => expect.unreachable());
      await expect(sending).rejects.toThrow('no quorum has stored the message in time');
    },
  ));

test('no local work is done for a half message that is stored, but not on disk', () =>
  withClientWorld(HASTY_FLUSH, async ({ asAdmin, cluster, runtime }) => {
    await using producer = await TransactionProducer.start(runtime, { ...asAdmin, ...options });
    for (const { diskFaults } of cluster.brokerHosts) {
      diskFaults.syncUsMin = diskFaults.syncUsMax = 600_000;
    }
    const sending = producer.send(message, () => expect.unreachable());
    await expect(sending).rejects.toThrow('FLUSH_DISK_TIMEOUT');
  }));
