import { expect, test } from 'vitest';
import { topicRouteData } from '../../../protocol/bodies/mod.ts';
import { nameServerRequests, PERMISSION } from '../../../protocol/mod.ts';
import { QUEUE, withActingPair } from '../../../test/fakes/acting-world.ts';
import { ACTING } from '../../../test/simulation/clusters/acting-pair.ts';
import { NAME_SERVER } from '../../../test/simulation/clusters/specs.ts';

test('a master that waits for its slave does not keep the route to its former process', () =>
  withActingPair({ both: ACTING, master: ['brokerRole=SYNC_MASTER'] }, async (world) => {
    await world.send('first');
    await world.sleep(30_000);
    await world.send('timed', { TIMER_DELAY_MS: '40000' });
    world.master.crash();
    world.master.replaceDisk();
    await world.sleep(5000);
    world.master.restart();
    await world.sleep(12_000);
    const { GET_ROUTEINFO_BY_TOPIC: row } = nameServerRequests;
    const { body } = await world.client.request(NAME_SERVER, row, {
      header: { topic: QUEUE.topic },
    });
    const { queueDatas } = topicRouteData.decode(body);
    expect(queueDatas.find(({ brokerName }) => brokerName === 'a')?.perm).toBe(PERMISSION.read);
  }));
