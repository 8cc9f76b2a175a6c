import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { serveFigures } from '../../test/fakes/admin-world.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { connect } from '../connection.ts';
import { WatchedBroker } from './watched-broker.ts';

test('a broker that needs 20 s for its figures is waited for, and not asked again meanwhile', () =>
  simulated(1, async (runtime) => {
    let calls = 0;
    await using _server = await serveFigures(runtime, () => {
      calls++;
      return sleep(runtime.clock, 20_000);
    });
    await using connection = connect(runtime, { nameServers: ['127.0.0.1:9876'] });
    const broker = new WatchedBroker(connection, '127.0.0.1:10911');
    for (let second = 0; second < 21; second++) {
      void broker.info.refresh(60_000);
      await sleep(runtime.clock, 1000);
    }
    expect([broker.implementation, calls]).toEqual(['java', 1]);
  }));
