/** A group of a Gantry broker and a Java broker, whose master is elected by a Gantry controller. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { BrokerPlace } from '../processes/broker-process.ts';
import { startController, waitForMaster } from '../processes/controller.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';
import { surveyOf } from '../processes/survey.ts';

const CONTROLLER = '127.0.16.8:9878';
const NAME_SERVER = '127.0.16.9:9876';
const FILE_BYTES = 1_048_576;

test('either takes over from the other, and their logs are the same', async () => {
  using scratch = new Scratch();
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  await using _controller = startController(CONTROLLER, `${scratch.path}/controller`);
  const master = (inSync: number) => waitForMaster(CONTROLLER, 'broker-a', inSync);
  const place = (name: string, octet: number): BrokerPlace => ({
    address: `127.0.16.${octet}:10911`,
    folder: `${scratch.path}/${name}`,
    nameServer: NAME_SERVER,
    options: {
      brokerName: 'broker-a',
      enableControllerMode: 'true',
      controllerAddr: CONTROLLER,
      allAckInSyncStateSet: 'true',
      mappedFileSizeCommitLog: FILE_BYTES,
    },
  });
  const [ours, java] = [place('gantry', 1), place('java', 2)];
  const first = await startBroker(ours);
  expect(await master(1)).toBe(ours.address);
  await send(ours, 0, 150);
  await using second = await startJavaBroker(java);
  expect(await master(2)).toBe(ours.address);
  await send(ours, 150, 200);

  await first.process.stop('SIGKILL');
  expect(await master(1)).toBe(java.address);
  await send(java, 200, 300);
  await using again = await startBroker(ours);
  expect(await master(2)).toBe(java.address);
  await send(java, 300, 400);
  const kinds = async () => (await surveyOf(NAME_SERVER)).kinds;
  await expect.poll(kinds).toEqual(['mixedVersions']);
  const all = Array.from({ length: 400 }, (_, number) => `message ${number}`);
  expect(await served(java, 'message 399')).toEqual(all);

  await second.process.stop('SIGTERM');
  expect(await master(1)).toBe(ours.address);
  expect(await served(ours, 'message 399')).toEqual(all);
  await again.process.stop('SIGTERM');
  const file = String(FILE_BYTES).padStart(20, '0');
  const [one, other] = [ours, java].map(({ folder }) =>
    readFileSync(`${folder}/store/commitlog/${file}`),
  );
  expect(one?.equals(other ?? Buffer.alloc(0))).toBe(true);
});
