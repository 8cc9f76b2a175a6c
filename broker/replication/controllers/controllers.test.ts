import { expect, test } from 'vitest';
import { dispatcher, RemotingClient, RemotingServer } from '../../../network/remoting/mod.ts';
import { controllerRequests, Failure } from '../../../protocol/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { Controllers } from './controllers.ts';

test('the name of the leader is looked up again if it has led to another controller', async () => {
  const simulation = new Simulation(1);
  const server = simulation.host('c').boot();
  const { CONTROLLER_GET_METADATA_INFO, CONTROLLER_GET_SYNC_STATE_DATA } = controllerRequests;
  const rows = { CONTROLLER_GET_METADATA_INFO, CONTROLLER_GET_SYNC_STATE_DATA };
  const follower = dispatcher(server, rows, {
    CONTROLLER_GET_METADATA_INFO: () => ({ header: { controllerLeaderAddress: 'c:9878' } }),
    CONTROLLER_GET_SYNC_STATE_DATA: () => {
      throw new Failure('NotControllerLeader', 'This controller does not lead');
    },
  });
  const address = { host: 'c', port: 9878 };
  await simulation.settle(RemotingServer.listen(server, { address }, { dispatcher: follower }));
  const client = new RemotingClient(simulation.host('broker').boot());
  const config = { brokerName: 'g', controllerAddr: [address] } as never;
  const controllers = new Controllers({ client, config, lifetime: { createClient: () => client } });
  await expect(simulation.settle(controllers.askForMembers())).rejects.toThrow('does not lead');
  await simulation.run(100);
  expect(client.connected).toEqual([]);
});
