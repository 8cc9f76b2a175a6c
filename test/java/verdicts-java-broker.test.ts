/** The verdicts need no request that only Gantry serves, except those about POP groups. */
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { startNameServer } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { expectJavaEvidence, expectVerdicts } from './verdicts/checks.ts';
import { plantGroups } from './verdicts/plant.ts';

const options = { traceTopicEnable: true };

test('each fault of a group gets its verdict on a Java broker', async () => {
  using scratch = new Scratch();
  const place = { nameServer: '127.0.88.1:9876', folder: scratch.path };
  await using _names = await startNameServer(place.nameServer, `${place.folder}/names`);
  await using _broker = await startJavaBroker({ ...place, address: '127.0.88.2:10911', options });
  await using connection = admin.connect(nodeRuntime(), { nameServers: [place.nameServer] });
  const countBrokers = async () => (await connection.admin.clusterInfo()).brokers.size;
  await expect.poll(countBrokers, { timeout: 60_000 }).toBe(1);
  await using planted = await plantGroups(place);
  await expectVerdicts(connection, planted);
  await expectJavaEvidence(connection);
  await expect(admin.diagnoseGroup(connection, 'custom')).rejects.toThrow('did you mean customs');
});
