/** `ali-ons`, a client by others from npm, sends to real processes and consumes from them. */
import { beforeAll, expect, test } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { ClientPrograms } from '../clients/programs.ts';
import { useCluster } from '../cluster/shared-cluster.ts';

const cluster = await useCluster({ groups: [{ name: 'broker-a' }] });
const programs = new ClientPrograms(cluster.nameServers, cluster.folder);

beforeAll(async () => {
  // This client does not create topics by sending to them.
  await using admin = Admin.start(nodeRuntime(), { nameServers: cluster.nameServers });
  await admin.putTopic({ topic: 'OnsTopic', broker: cluster.requireMaster('broker-a').address });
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
