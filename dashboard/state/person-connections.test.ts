import { expect, test } from 'vitest';
import { connect } from '../../admin/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { nameServerProgram } from '../../simulation/clusters/servers.ts';
import { Simulation } from '../../simulation/mod.ts';
import { PersonConnections } from './person-connections.ts';

test('a connection stays while a job uses it, and is closed when nobody does', () => {
  const simulation = new Simulation(1);
  const names = simulation.host('names');
  names.start(nameServerProgram(names, []));
  const runtime = simulation.host('dashboard').boot();
  const run = async () => {
    await using own = connect(runtime, { nameServers: ['names:9876'] });
    const connections = new PersonConnections(own, { accessKey: 'user', secretKey: 'secret' });
    const [busy, idle] = [connections.of('name=busy'), connections.of('name=idle')];
    for (let step = 0; step < 4; step++) {
      await sleep(runtime.clock, 300_000);
      await busy.direct.clusterInfo('names:9876');
    }
    expect(connections.of('name=busy')).toBe(busy);
    await expect(idle.direct.clusterInfo('names:9876')).rejects.toThrow('closed');
    await connections.close();
  };
  return simulation.settle(run(), 3_600_000);
});
