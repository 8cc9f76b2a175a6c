/** RocketMQ's own admin tool against a broker container. */
import { expect, test } from 'vitest';
import { gantry, optionFile } from '../../processes/gantry.ts';
import { peer } from '../../processes/java.ts';
import { send } from '../../processes/numbered-messages.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';

const HOST = '127.0.172.1';
const CONTAINER = `${HOST}:10811`;

test('mqadmin adds a broker, reads the settings of the container, and removes the broker', async () => {
  using scratch = new Scratch();
  const mqadmin = (...words: string[]) =>
    peer(['mqadmin', ...words], { folder: scratch.path, nameServer: `${HOST}:9876` }).done();
  const storePathRootDir = `${scratch.path}/store`;
  const file = optionFile(`${scratch.path}/b.conf`, { brokerName: 'b', storePathRootDir });
  await using container = gantry(['container', `bindAddress=${HOST}`]);
  await container.seen(/"Ready"/);

  // The tool waits only 20 seconds, so its own verdict would depend on the machine.
  await mqadmin('addBroker', '-c', CONTAINER, '-b', file);
  await container.seen(/Broker added/);
  await send({ address: `${HOST}:10911` }, 0, 1);
  expect(await mqadmin('getBrokerConfig', '-b', CONTAINER)).toMatch(/listenPort +=\s+10811/);
  await mqadmin('removeBroker', '-c', CONTAINER, '-b', 'DefaultCluster:b:0');
  await container.seen(/Broker removed/);
  await expect(Wire.connect(`${HOST}:10911`, 0)).rejects.toThrow('Cannot connect');
});
