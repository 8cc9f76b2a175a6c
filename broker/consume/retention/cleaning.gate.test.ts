/** Old files stay while somebody needs them, whatever their age. */
import { expect, test } from 'vitest';
import { decodeRecords } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';

/** Everything but the newest file goes within a second, unless it is needed. */
const settings = [
  'fileReservedTime=0',
  `deleteWhen=${Array.from({ length: 24 }, (_, hour) => hour).join(';')}`,
  'cleanResourceInterval=1000',
  'mappedFileSizeCommitLog=65536',
  'messageDelayLevel=1s 10m',
  'transactionTimeOut=1000000',
];

async function fill({ ask, runtime }: BrokerWorld): Promise<void> {
  for (let count = 0; count < 40; count++) {
    await ask('SEND_MESSAGE', sendHeader({ topic: 'others' }), Buffer.alloc(10_000, 'o'));
  }
  await sleep(runtime.clock, 15_000);
}

/** The first message of the other topic that is still there: 0 while the first file is. */
async function firstLeft({ ask }: BrokerWorld): Promise<number> {
  const { fields } = await ask('GET_MIN_OFFSET', { topic: 'others', queueId: 0 });
  return Number(fields['offset']);
}

async function bodies({ ask }: BrokerWorld): Promise<string[]> {
  const { body } = await ask('PULL_MESSAGE', pullHeader());
  return [...decodeRecords(body)].map((record) => record.body.toString());
}

test('old files go when nobody needs them', async () => {
  await withBroker(settings, async (world) => {
    await world.ask('SEND_MESSAGE', sendHeader(), Buffer.from('old'));
    await fill(world);
    expect(await firstLeft(world)).toBeGreaterThan(0);
    expect(await bodies(world)).toEqual([]);
  });
});

test('a delayed message that is older than the retention time is delivered', async () => {
  await withBroker(settings, async (world) => {
    const { ask, restart, runtime } = world;
    await ask(
      'SEND_MESSAGE',
      sendHeader({ properties: 'DELAY\u00012\u0002' }),
      Buffer.from('late'),
    );
    await fill(world);
    await restart();
    await fill(world);
    expect(await firstLeft(world)).toBe(0);
    await sleep(runtime.clock, 10 * 60_000);
    expect(await bodies(world)).toEqual(['late']);
    await fill(world);
    expect(await firstLeft(world)).toBeGreaterThan(0);
  });
});

test('the message of an open transaction stays until its producer has decided', async () => {
  await withBroker(settings, async (world) => {
    const { ask } = world;
    const properties = 'TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002UNIQ_KEY\u0001k\u0002';
    const half = await ask(
      'SEND_MESSAGE',
      sendHeader({ properties, sysFlag: 4 }),
      Buffer.from('half'),
    );
    await fill(world);
    expect(await firstLeft(world)).toBe(0);
    const { code } = await ask('END_TRANSACTION', {
      producerGroup: 'producers',
      tranStateTableOffset: Number(half.fields['queueOffset']),
      commitLogOffset: Number.parseInt((half.fields['msgId'] ?? '').slice(-16), 16),
      commitOrRollback: 8,
      msgId: '',
    });
    expect(code).toBe(0);
    expect(await bodies(world)).toEqual(['half']);
    // The progress in the topic of prepared messages is saved at the next check.
    await sleep(world.runtime.clock, 60_000);
    await fill(world);
    expect(await firstLeft(world)).toBeGreaterThan(0);
  });
});

test('what a connected replica still lacks stays, until it is gone', async () => {
  await withBroker(settings, async (world) => {
    const { ask, runtime } = world;
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('first'));
    const silent = { onData: () => undefined, onDrain: () => undefined, onClose: () => undefined };
    const replica = await runtime.network.dial({ host: '127.0.0.1', port: 10_912 }, silent, 1000);
    // It reports its log's end, as RocketMQ's slaves do, and comes no further.
    const report = Buffer.alloc(8);
    report.writeBigInt64BE(100n);
    const reports = runtime.clock.every(5_000, () => replica.write(Buffer.from(report)));
    replica.write(Buffer.from(report));
    await fill(world);
    expect(await firstLeft(world)).toBe(0);
    reports.cancel();
    replica.destroy();
    await sleep(runtime.clock, 2_000);
    expect(await firstLeft(world)).toBeGreaterThan(0);
  });
});

test('a full disk costs no message that waits', async () => {
  await withBroker(settings, async (world) => {
    const { ask, disk } = world;
    await ask(
      'SEND_MESSAGE',
      sendHeader({ properties: 'DELAY\u00012\u0002' }),
      Buffer.from('late'),
    );
    await fill(world);
    expect(await firstLeft(world)).toBe(0);
    disk.full = true;
    await sleep(world.runtime.clock, 5_000);
    disk.full = false;
    await sleep(world.runtime.clock, 5_000);
    expect(await firstLeft(world)).toBe(0);
    await sleep(world.runtime.clock, 10 * 60_000);
    expect(await bodies(world)).toEqual(['late']);
  });
});
