/** `ali-ons`, a client by others from npm, sends to real processes and consumes from them. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { ClientPrograms } from '../clients/programs.ts';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const NAME_SERVER = '127.21.0.1:9876';
const BROKER = '127.21.0.2:10911';

const scratch = new Scratch();
const programs = new ClientPrograms(NAME_SERVER, scratch.path);
let nameServer: Running | undefined;
let broker: BrokerProcess | undefined;

beforeAll(async () => {
  nameServer = await startNameServer(NAME_SERVER, scratch.path);
  broker = await startBroker({ address: BROKER, folder: scratch.path, nameServer: NAME_SERVER });
  // This client does not create topics by sending to them.
  await using admin = Admin.start(nodeRuntime(), { nameServers: NAME_SERVER });
  await admin.putTopic({ topic: 'OnsTopic', broker: BROKER });
});

afterAll(async () => {
  await broker?.[Symbol.asyncDispose]();
  await nameServer?.[Symbol.asyncDispose]();
  scratch[Symbol.dispose]();
});

test('its messages are consumed whole and by tag, and a group goes on where it stopped', async () => {
  // It compresses bodies from 4 KiB on.
  const bodies = Array.from({ length: 12 }, (_, index) => {
    return `${index}-`.repeat(index % 3 === 0 ? 4000 : 3);
  });
  await programs.send('node', 'OnsTopic', 'Even', ...bodies);
  await programs.send('node', 'OnsTopic', 'Odd', 'unwanted');
  const wanted = bodies.map((body) => `${body} 0`).toSorted();
  await using first = programs.consume('node', 'OnsTopic', 'ons-even', 'Even');
  expect(await first.received(...wanted)).toEqual(wanted);
  await first.stop();

  await programs.send('node', 'OnsTopic', 'Even', 'later');
  await using second = programs.consume('node', 'OnsTopic', 'ons-even', 'Even');
  expect(await second.received('later 0')).toEqual(['later 0']);
});
