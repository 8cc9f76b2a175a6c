import { expect, test } from 'vitest';
import {
  type Dispatcher,
  dispatcher,
  RemotingClient,
  RemotingServer,
} from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { holdGroupAddress } from './group-port.ts';

const address = { host: '127.0.0.1', port: 7000 };

/** Answers with its name. */
const named = (runtime: Runtime, name: string): Dispatcher =>
  dispatcher(runtime, brokerRequests, {
    GET_BROKER_CONFIG: () => ({ body: Buffer.from(name) }),
  });

test('clients find the next master at the address of the group, without asking for it', async () => {
  await simulated(1, async (runtime) => {
    const groups: ReturnType<typeof holdGroupAddress>[] = [];
    for (const [index, name] of ['first', 'second'].entries()) {
      const own = { address: { ...address, port: 7001 + index } };
      const server = await RemotingServer.listen(runtime, own, {
        dispatcher: named(runtime, name),
      });
      groups.push(holdGroupAddress(runtime, server, address));
    }
    await using client = new RemotingClient(runtime);
    const ask = async (): Promise<string> => {
      const { code } = brokerRequests.GET_BROKER_CONFIG;
      return (await client.call(address, { code })).body.toString();
    };
    const [first, second] = groups;
    first?.start();
    await sleep(runtime.clock, 10);
    expect(await ask()).toBe('first');
    // The next one is elected while the first still holds the address.
    second?.start();
    await sleep(runtime.clock, 50);
    first?.stop();
    await sleep(runtime.clock, 50);
    expect(await ask()).toBe('second');
    second?.stop();
    await sleep(runtime.clock, 50);
    await expect(ask()).rejects.toThrow('Cannot connect');
  });
});
