/** Java and Gantry as master and slave, both ways: each replicates the log of the other. */
import { expect, test } from 'vitest';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';

/** Slightly more than two files of the log. */
const MESSAGES = 250;

const kinds = { gantry: startBroker, java: startJavaBroker } as const;

test.each([
  ['gantry', 'java'],
  ['java', 'gantry'],
] as const)('a %s master has a %s slave that serves the same messages', async (master, slave) => {
  using scratch = new Scratch();
  const nameServer = '127.0.17.9:9876';
  await using _names = await startNameServer(nameServer, `${scratch.path}/names`);
  const place = (
    name: string,
    octet: number,
    options: Readonly<Record<string, string | number>>,
  ) => ({
    address: `127.0.17.${octet}:10911`,
    folder: `${scratch.path}/${name}`,
    nameServer,
    options: { brokerName: 'broker-a', mappedFileSizeCommitLog: 1_048_576, ...options },
  });
  await using first = await kinds[master](place('master', 1, { brokerRole: 'ASYNC_MASTER' }));
  await send(first, 0, MESSAGES);
  const role = { brokerRole: 'SLAVE', brokerId: 1, slaveReadEnable: 'true' };
  await using second = await kinds[slave](place('slave', 2, role));
  await send(first, MESSAGES, 2 * MESSAGES);
  const all = Array.from({ length: 2 * MESSAGES }, (_, n) => `message ${n}`);
  // RocketMQ's masters send only their newest file to an empty slave.
  const got = await served(second, all.at(-1) ?? '');
  expect(got.length).toBeGreaterThan(MESSAGES / 10);
  expect(got).toEqual(master === 'gantry' ? all : all.slice(-got.length));

  await second.process.stop('SIGTERM');
  await send(first, 2 * MESSAGES, 2 * MESSAGES + 10);
  await using again = await kinds[slave](place('slave', 2, role));
  expect(await served(again, `message ${2 * MESSAGES + 9}`)).toHaveLength(got.length + 10);
});
