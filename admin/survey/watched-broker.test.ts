import { expect, test } from 'vitest';
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { dispatcher, RemotingServer } from '../../remoting/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { connect } from '../connection.ts';
import { WatchedBroker } from './watched-broker.ts';

test('a broker that needs 20 s for its figures is waited for, and not asked again meanwhile', () =>
  simulated(1, async (runtime) => {
    let calls = 0;
    const handlers = dispatcher(runtime, brokerRequests, {
      GET_BROKER_RUNTIME_INFO: async () => {
        calls++;
        await sleep(runtime.clock, 20_000);
        return { body: kvTable.encode({ table: new Map([['brokerActive', 'true']]) }, 'strict') };
      },
    });
    const address = { host: '127.0.0.1', port: 10_911 };
    await using _server = await RemotingServer.listen(
      runtime,
      { address },
      { dispatcher: handlers },
    );
    await using connection = connect(runtime, { nameServers: ['127.0.0.1:9876'] });
    const broker = new WatchedBroker(connection, '127.0.0.1:10911');
    for (let second = 0; second < 21; second++) {
      void broker.info.refresh(60_000);
      await sleep(runtime.clock, 1000);
    }
    expect([broker.implementation, calls]).toEqual(['java', 1]);
  }));
