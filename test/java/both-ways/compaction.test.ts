/** Keys that only the compacted files have go from broker to broker, also from a killed RocketMQ. */
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isAtLeast } from '../../levels/level.ts';
import { startBroker } from '../../processes/gantry.ts';
import { startNewerBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { createTopic, send } from '../pending.ts';
import { settingsOf } from '../stores.ts';
import { COMPACTING, expectCompacted, expectKeys, sendKeys } from './compaction.ts';

const DELETE_EXPIRED_COMMITLOG = 329;
const stays = [
  { start: startNewerBroker, signal: 'SIGKILL' },
  { start: startBroker, signal: 'SIGTERM' },
  { start: startNewerBroker, signal: 'SIGKILL' },
  { start: startBroker, signal: 'SIGTERM' },
] as const;

test('each broker has all keys of those before it, without their log', async () => {
  using scratch = new Scratch();
  const options = { ...settingsOf('pending'), ...COMPACTING, fileReservedTime: 0 };
  const place = {
    address: '127.0.57.1:10911',
    folder: scratch.path,
    options: { ...options, brokerName: 'broker-a' },
  };
  const newest = new Map<string, number>();
  for (const [turn, { start, signal }] of stays.slice(0, isAtLeast('release') ? 4 : 2).entries()) {
    await using broker = await start(place);
    using wire = await Wire.connect(broker.address);
    await expectKeys(wire, newest);
    await sendKeys(wire, `first${turn}`, newest);
    await expectCompacted(wire, newest);
    if (isAtLeast('release') && turn === 1) await expireFirstFile(wire, broker.storeFolder);
    await sendKeys(wire, `last${turn}`, newest);
    await broker.process.stop(signal);
  }
  expect(newest.size).toBeGreaterThan(0);
});

async function expireFirstFile(wire: Wire, storeFolder: string): Promise<void> {
  await createTopic(wire, 'Filler');
  for (let n = 0; n < 80; n++) await send(wire, 'Filler', { padding: 'x'.repeat(30_000) });
  const hasFirstFile = async (): Promise<boolean> => {
    await wire.success({ code: DELETE_EXPIRED_COMMITLOG, fields: {} });
    return existsSync(`${storeFolder}/commitlog/${'0'.repeat(20)}`);
  };
  await expect.poll(hasFirstFile, { timeout: 60_000, interval: 1000 }).toBe(false);
}
