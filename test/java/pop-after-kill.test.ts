/** The Java broker cannot read our journal, so RocketMQ's formats must lose nothing at any moment. */
import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import type { Three } from '../fakes/pop-world.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { PopClient } from '../simulation/mod.ts';
import { createTopic, send } from './pending.ts';
import { settingsOf } from './stores.ts';

const patiently = { timeout: 120_000 };

test('the Java broker delivers all that was in flight when Gantry was killed', async () => {
  using scratch = new Scratch();
  const options = {
    ...settingsOf('pending'),
    brokerName: 'broker-a',
    flushConsumerOffsetInterval: 500,
  };
  const place = { address: '127.0.41.1:10911', folder: scratch.path, options };
  await using ours = await startBroker(place);
  using wire = await Wire.connect(ours.address);
  await createTopic(wire, 'orders');
  for (const n of [0, 1, 2, 3, 4]) await send(wire, 'orders', { n });
  const popClient = new PopClient((request) => wire.call(request));
  const [first] = (await popClient.pop({ maxMsgNums: 3 })) as Three;
  // The saved offset is past the first pop. The change and the second pop are only in the journal.
  await expect
    .poll(() => readFile(`${scratch.path}/store/config/consumerOffset.json`, 'utf8'), patiently)
    .toMatch(/"orders@g":\{"?0"?:3/);
  await popClient.change(first, 10_000);
  await popClient.pop();
  await ours.process.stop('SIGKILL');

  await using java = await startJavaBroker(place);
  using javaWire = await Wire.connect(java.address);
  const next = new PopClient((request) => javaWire.call(request), { pollTime: 500 });
  const seen = new Set<string | undefined>();
  const popMore = async () => {
    for (const { properties } of await next.pop({ bornTime: Date.now() })) {
      seen.add(properties.get('n'));
    }
    return seen;
  };
  await expect.poll(popMore, patiently).toEqual(new Set('01234'));
});
