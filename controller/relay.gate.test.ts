import { expect, test } from 'vitest';
import { RemotingClient, signing } from '../network/remoting/mod.ts';
import {
  type Credentials,
  controllerRequests,
  FOR_LEADER,
  responseCodes,
} from '../protocol/mod.ts';
import { ADMIN, SERVERS } from '../test/cluster/spec.ts';
import { ENFORCED_TLS, withClosedCluster } from '../test/fakes/closed-cluster.ts';
import { controllerProgram } from '../test/simulation/clusters/servers.ts';
import { type Host, Simulation } from '../test/simulation/mod.ts';

const USER = `innerClientAuthenticationCredentials=${JSON.stringify(SERVERS)}`;

/** The leader checks users. The other controller has the servers' password, but checks nothing. */
async function startPair() {
  const simulation = new Simulation(1);
  const hosts = ['leader', 'other'].map((name) => simulation.host(name));
  const [leader, other] = hosts as [Host, Host];
  leader.start(controllerProgram(leader, hosts, undefined, [USER, 'authenticationEnabled=true']));
  other.start(controllerProgram(other, hosts, undefined, [USER, 'electionMs=60000']));
  await simulation.run(3000);
  const runtime = simulation.host('broker').boot();
  const ask = async (
    name: keyof typeof controllerRequests,
    who?: Credentials,
    remark = FOR_LEADER,
  ) => {
    const request = { code: controllerRequests[name].code, fields: { brokerName: 'g' }, remark };
    const client = new RemotingClient(signing(runtime, who));
    return (await simulation.settle(client.call('other:9878', request))).code;
  };
  return { ask, other };
}

test('a controller passes on only requests of brokers that ask for it, with their own rights', async () => {
  const { ask } = await startPair();
  const { CONTROLLER_NOT_LEADER, NO_PERMISSION } = responseCodes;
  expect(await ask('CONTROLLER_GET_NEXT_BROKER_ID', SERVERS)).toBe(0);
  expect(await ask('CONTROLLER_GET_NEXT_BROKER_ID')).toBe(NO_PERMISSION);
  expect(await ask('CONTROLLER_GET_NEXT_BROKER_ID', SERVERS, '')).toBe(CONTROLLER_NOT_LEADER);
  expect(await ask('CLEAN_BROKER_DATA', SERVERS)).toBe(CONTROLLER_NOT_LEADER);
});

test('a request that has waited in a frozen controller is not passed on', async () => {
  const { ask, other } = await startPair();
  other.pause(2000);
  await expect(ask('CONTROLLER_GET_NEXT_BROKER_ID', SERVERS)).rejects.toMatchObject({
    code: 'Reset',
  });
});

test('with TLS and users, a broker that does not reach the leader is elected', () =>
  withClosedCluster({ all: ENFORCED_TLS, controllerCount: 3 }, async (cluster) => {
    const { code } = controllerRequests.CONTROLLER_GET_METADATA_INFO;
    const { fields } = await cluster.call(ADMIN, { code }, 'controller0:9878');
    for (const { name } of cluster.brokerHosts) {
      cluster.simulation.network.partition(name, fields['controllerLeaderId'] ?? '');
    }
    await cluster.sleep(8000);
    cluster.masterHost.kill();
    await cluster.sleep(4000);
    expect(await cluster.send(ADMIN, 'orders')).toMatchObject({ code: 0 });
  }));
