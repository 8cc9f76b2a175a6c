import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { BACKLOG_BYTES } from './intake.ts';

const body = Buffer.from('hello');
const noWait = { properties: 'WAIT\u0001false\u0002' };

test('with SYNC_FLUSH an answer waits for the disk, unless the sender set WAIT=false', async () => {
  await withBroker(['flushDiskType=SYNC_FLUSH'], async ({ ask }) => {
    await ask('SEND_MESSAGE', sendHeader(), body);
    const order: string[] = [];
    const waiting = ask('SEND_MESSAGE', sendHeader(), body).then(() => order.push('flushed'));
    const careless = ask('SEND_MESSAGE', sendHeader(noWait), body).then(() =>
      order.push('written'),
    );
    await Promise.all([waiting, careless]);
    expect(order).toEqual(['written', 'flushed']);
  });
});

test('a message that is not on disk in time is answered as stored, with code 10', async () => {
  const settings = ['flushDiskType=SYNC_FLUSH', 'syncFlushTimeout=200'];
  await withBroker(settings, async ({ ask, disk }) => {
    await ask('SEND_MESSAGE', sendHeader(), body);
    disk.syncUsMin = disk.syncUsMax = 1_000_000;
    const { code, fields } = await ask('SEND_MESSAGE', sendHeader(), body);
    expect(code).toBe(10);
    expect(fields).toMatchObject({ queueId: '0', queueOffset: '1' });
  });
});

test('large sends stay unread while many bytes wait for the disk, and none is refused', async () => {
  await withBroker(['flushDiskType=SYNC_FLUSH'], async ({ ask, broker, disk, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), body);
    const { syncUsMin, syncUsMax } = disk;
    disk.syncUsMin = disk.syncUsMax = 1_500_000;
    const large = Buffer.alloc(500_000);
    const answers = Array.from({ length: 50 }, () => ask('SEND_MESSAGE', sendHeader(), large));
    await sleep(runtime.clock, 1400);
    expect(broker.store.writtenEnd - BACKLOG_BYTES).toSatisfy(
      (more: number) => more > 0 && more < 2 * large.length,
    );
    Object.assign(disk, { syncUsMin, syncUsMax });
    expect(new Set((await Promise.all(answers)).map(({ code }) => code))).toEqual(new Set([0]));
  });
});
