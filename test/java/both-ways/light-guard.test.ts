/** RocketMQ does not start on a store whose light queues it would not see, and the way out works. */
import { readFileSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { BrokerPlace } from '../../processes/broker-process.ts';
import { startBroker } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { createTopic, send } from '../pending.ts';
import { JARS, RELEASES, type Release } from '../releases.ts';
import { settingsOf } from '../stores.ts';
import { LIGHT_QUEUES, readLightQueue } from './light-queues.ts';

const REFUSED = 'refused';

test.each(RELEASES)('RocketMQ %s starts only after its files were written', async (release) => {
  using scratch = new Scratch();
  const place = placeIn(scratch.path);
  await sendToGantry(placeIn(scratch.path, { lightQueuesExportedMax: 1 }), 'too-many', 'SIGTERM');
  expect(await readFromJava(place, release)).toBe(REFUSED);
  await sendToGantry(place, 'killed', 'SIGKILL');
  expect(await readFromJava(place, release)).toBe(REFUSED);
  await sendToGantry(place, 'stopped', 'SIGTERM');
  expect(await readFromJava(place, release)).toBe('too-many at 0,0; killed at 1,1; stopped at 2,2');
});

/** The guard comes with the next checkpoint. Until then, RocketMQ finds the queues in the log. */
test.each(RELEASES)('RocketMQ %s loses nothing after the very first message', async (release) => {
  using scratch = new Scratch();
  const place = placeIn(scratch.path);
  await sendToGantry(place, 'first', 'SIGKILL');
  expect([REFUSED, 'first at 0,0']).toContain(await readFromJava(place, release));
});

function placeIn(folder: string, more: BrokerPlace['options'] = {}): BrokerPlace {
  const options = { ...settingsOf('pending'), ...LIGHT_QUEUES, ...more };
  return { address: '127.0.157.1:10911', folder, options };
}

async function sendToGantry(place: BrokerPlace, KEYS: string, end: 'SIGKILL' | 'SIGTERM') {
  await using broker = await startBroker(place);
  using wire = await Wire.connect(broker.address);
  await createTopic(wire, 'Orders');
  await send(wire, 'Orders', { KEYS, INNER_MULTI_DISPATCH: '%LMQ%a,%LMQ%b' });
  await broker.process.stop(end);
}

async function readFromJava(place: BrokerPlace, release: Release): Promise<string> {
  try {
    await using java = await startJavaBroker(place, undefined, JARS[release]);
    using wire = await Wire.connect(java.address);
    const found = await readLightQueue(wire, '%LMQ%b');
    await java.process.stop('SIGKILL');
    return found.join('; ');
  } catch (error) {
    const log = readFileSync(`${place.folder}/java/broker/logs/rocketmqlogs/store.log`, 'utf8');
    rmSync(`${place.folder}/java`, { recursive: true });
    if (log.includes('higher_lightQueuesExportedMax')) return REFUSED;
    throw error;
  }
}
