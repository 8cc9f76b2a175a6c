import { expect, test } from 'vitest';
import { connect } from '../../admin/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { PersonConnections } from './person-connections.ts';

test('a connection stays while a job uses it, and is closed when nobody does', () =>
  SimulatedCluster.run({ groups: [] }, async ({ runtime }) => {
    await using own = connect(runtime, { nameServers: [NAME_SERVER] });
    const connections = new PersonConnections(own, { accessKey: 'user', secretKey: 'secret' });
    const [busy, idle] = [connections.of('name=busy'), connections.of('name=idle')];
    for (let step = 0; step < 4; step++) {
      await sleep(runtime.clock, 300_000);
      await busy.direct.clusterInfo(NAME_SERVER);
    }
    expect(connections.of('name=busy')).toBe(busy);
    await expect(idle.direct.clusterInfo(NAME_SERVER)).rejects.toThrow('closed');
    await connections.close();
  }));
