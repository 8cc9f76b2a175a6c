import { expect, test } from 'vitest';
import { dispatcher, RemotingClient, RemotingServer } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { type Address, formatAddress } from '../../../runtime/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { GroupPort } from './group-port.ts';

const host = '127.0.0.1';
const { code } = brokerRequests.GET_BROKER_CONFIG;

test('what a client sends before a master is known reaches it later, with the address of the client', async () => {
  const runtime = nodeRuntime();
  let client = '';
  const handlers = {
    GET_BROKER_CONFIG: ({ connection }: { connection: { remote: Address } }) => {
      client = formatAddress(connection.remote);
      return { body: Buffer.from('master') };
    },
  };
  const serve = (): Promise<RemotingServer> =>
    RemotingServer.listen(
      runtime,
      { address: { host, port: 0 } },
      { dispatcher: dispatcher(runtime, brokerRequests, handlers) },
    );
  await using master = await serve();
  await using slave = await serve();
  // A port that was free a moment ago.
  const free = await runtime.network.listen({ host, port: 0 }, () => {
    throw new Error('nobody connects');
  });
  const { address } = free;
  await free.close();
  const replication = {
    isCutOff: false,
    isStandingBy: false,
    masterAddress: undefined as Address | undefined,
  };
  const refused: string[] = [];
  const role = { isMaster: false };
  const port = new GroupPort({
    ...runtime,
    address,
    server: slave,
    config: { groupReconnectMillis: 0 },
    role,
    replication,
    notices: { onElected: () => undefined, stop: () => undefined },
    relaysMax: 1,
    noteRefusal: (limit) => refused.push(limit),
  });
  await port.listen();
  await using remoting = new RemotingClient(runtime);
  const answer = remoting.call(formatAddress(address), { code });
  runtime.clock.after(50, () => {
    replication.masterAddress = master.address;
  });
  expect((await answer).body.toString()).toBe('master');
  expect(client).toMatch(/^127\.0\.0\.1:\d+$/);
  await using beyondLimit = new RemotingClient(runtime);
  await expect(beyondLimit.call(formatAddress(address), { code })).rejects.toThrow('closed');
  expect(refused).toEqual(['relayedConnections']);
  await port.close();
});
