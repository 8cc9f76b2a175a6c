/** Delayed messages that wait in a store while it moves from one broker to the other. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker, startNewerBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { pull } from './pending.ts';
import { settingsOf } from './stores.ts';

const SEND_MESSAGE_V2 = 310;
const TOPIC = 'Later';

test('who has the store when a message is due delivers it, once', async () => {
  using scratch = new Scratch();
  const place: BrokerPlace = {
    address: '127.0.18.3:10911',
    folder: scratch.path,
    // The delay is longer than a broker needs to stop.
    options: { ...settingsOf('clean'), brokerName: 'broker-a', messageDelayLevel: '15s 1h' },
  };
  const bodies: string[] = [];
  for (const start of [startJavaBroker, startBroker, startNewerBroker, startBroker]) {
    await using broker = await start(place);
    expect(await delivered(broker, bodies.length)).toEqual(bodies);
    const body = `message ${bodies.length}`;
    await sendLater(broker, body);
    bodies.push(body);
    // The Java broker saves its progress every ten seconds and when it stops.
    await broker.process.stop('SIGTERM');
  }
});

async function sendLater({ address }: BrokerProcess, body: string): Promise<void> {
  using wire = await Wire.connect(address);
  const fields = {
    a: 'writer',
    b: TOPIC,
    c: 'TBW102',
    d: 1,
    e: 0,
    f: 0,
    g: Date.now(),
    h: 0,
    i: `UNIQ_KEY\u00017F0000010BD418B4AAC2128F3C5A0000\u0002DELAY\u00011\u0002`,
    j: 0,
    k: 'false',
    m: 'false',
    n: 'broker-a',
  };
  await wire.success({ code: SEND_MESSAGE_V2, fields, body: Buffer.from(body) });
}

/** The bodies of all delivered messages, as soon as there are at least `count`. */
async function delivered({ address }: BrokerProcess, count: number): Promise<string[]> {
  using wire = await Wire.connect(address);
  for (const deadline = performance.now() + 60_000; ; await sleep(200)) {
    const found = await pull(wire, TOPIC);
    if (found.length >= count || performance.now() > deadline) {
      return found.map((record) => record.body.toString());
    }
  }
}
