/** What clients see of the live options of replication. */

import {
  answer,
  type Dispatcher,
  RemotingClient,
  RemotingServer,
} from '../../network/remoting/mod.ts';
import { brokerRequests, isOneway } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { pullHeader } from '../fakes/broker-world.ts';
import { brokerProgram, controllerProgram, SMALL_FILES } from '../simulation/clusters/servers.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import type { Experiment, OptionWorld as World } from './option-world.ts';

const elected = ['brokerName=orders', 'enableControllerMode=true', 'controllerAddr=n0:9878'];
const east = [...elected, 'siteName=east', 'otherSiteInsecure=true'];

export const replicaExperiments: Readonly<Record<string, Experiment>> = {
  controllerAddr: {
    given: [...elected, 'controllerAddr=nowhere:9878'],
    prepare: (world) => startController(world),
    to: 'n0:9878',
    observe: async (world) => {
      await sleep(world.runtime.clock, 2000);
      return world.send();
    },
    before: 14,
    after: 0,
  },
  startAsStandby: {
    given: [...east, 'startAsStandby=true'],
    prepare: (world) => startController(world),
    to: 'false',
    observe: async (world) => {
      await sleep(world.runtime.clock, 1000);
      return (await world.send()) === 0;
    },
    before: false,
    after: true,
  },
  siteGroupRemoved: {
    to: 'true',
    observe: async (world) =>
      (await world.ask('GET_BROKER_CONFIG', {})).body.includes('siteGroupRemoved=true'),
    before: false,
    after: true,
  },
  otherSiteAddr: copiesPrimary([], 'west:10911'),
  otherSiteBytesPerSecond: copiesPrimary(
    ['otherSiteAddr=west:10911', 'otherSiteBytesPerSecond=20000'],
    '0',
  ),
  minInSyncReplicas: {
    given: elected,
    prepare: (world) => startController(world),
    to: '2',
    observe: async (world) => {
      await sleep(world.runtime.clock, 1000);
      return world.send();
    },
    before: 0,
    after: 1,
  },
  totalReplicas: {
    given: [...elected, 'totalReplicas=2'],
    prepare: (world) => startController(world),
    to: '1',
    observe: async (world) => {
      await sleep(world.runtime.clock, 1000);
      return (await world.send()) === 0;
    },
    before: false,
    after: true,
  },
  allAckInSyncStateSet: {
    given: [...elected, 'brokerIP1=broker', 'haMaxTimeSlaveNotCatchup=600000'],
    prepare: cutOffReplica,
    to: 'false',
    observe: (world) => world.send(),
    before: 1,
    after: 0,
  },
  enableMajorityAck: {
    given: [
      ...elected,
      'brokerIP1=broker',
      'haMaxTimeSlaveNotCatchup=600000',
      'minInSyncReplicas=2',
    ],
    prepare: async (world) => {
      await startReplica(world);
      await addReplica(world, 'third');
      world.simulation.network.partition('third', world.host.name);
    },
    to: 'false',
    observe: async (world) => {
      await sleep(world.runtime.clock, 100);
      return world.send();
    },
    before: 0,
    after: 1,
  },
  slaveTimeout: {
    given: [...elected, 'brokerIP1=broker', 'haMaxTimeSlaveNotCatchup=600000'],
    prepare: cutOffReplica,
    to: '500',
    observe: async (world) => {
      const startMs = world.simulation.nowMs;
      await world.send();
      return world.simulation.nowMs - startMs > 2000;
    },
    before: true,
    after: false,
  },
  inSyncReplicas: {
    given: ['brokerRole=SYNC_MASTER'],
    to: '1',
    observe: async (world) => (await world.send()) === 0,
    before: false,
    after: true,
  },
  haMaxTimeSlaveNotCatchup: {
    given: [...elected, 'brokerIP1=broker', 'haMaxTimeSlaveNotCatchup=600000'],
    prepare: cutOffReplica,
    to: '500',
    observe: (world) => world.send(),
    before: 1,
    after: 0,
  },
  groupReconnectMillis: {
    given: [...elected, 'brokerIP1=broker', 'groupListenPort=10913'],
    prepare: startReplica,
    to: '4000',
    observe: keepsRelayAfterElection,
    before: true,
    after: false,
  },
  brokerZones: {
    given: [...elected, 'brokerIP1=broker'],
    prepare: (world) => startReplica(world),
    to: '1:east;2:west',
    observe: async (world) => {
      const header = pullHeader({ topic: 'TBW102', __ZONE_NAME: 'west' });
      return (await world.ask('PULL_MESSAGE', header)).fields['suggestWhichBrokerId'];
    },
    before: '0',
    after: '2',
  },
  groupRedirectsMax: {
    given: [...elected, 'brokerIP1=broker', 'groupListenPort=10913'],
    prepare: (world) => startReplica(world, ['groupListenPort=10913']),
    to: '0',
    observe: async (world) => {
      const relayed = await world.client.connect('replica:10913');
      for (const waitMs of [0, 1100]) {
        await sleep(world.runtime.clock, waitMs);
        await world.beat('one', 'replica:10913');
      }
      return relayed === (await world.client.connect('replica:10913'));
    },
    before: false,
    after: true,
  },
  haSendHeartbeatInterval: {
    to: '1000',
    observe: async (world) => (await followLog(world)).reads > 2,
    before: false,
    after: true,
  },
  haHousekeepingInterval: {
    to: '1000',
    observe: async (world) => (await followLog(world)).isClosed,
    before: false,
    after: true,
  },
  haTransferBatchSize: {
    prepare: (world) => world.send({}, Buffer.alloc(100_000)),
    to: '2048',
    observe: async (world) => (await followLog(world)).firstFrameBytes,
    before: 32_768,
    after: 2048,
  },
  brokerElectionPriority: inHeartbeats('electionPriority', '2147483647', '5'),
  controllerHeartBeatTimeoutMills: inHeartbeats('heartbeatTimeoutMills', '1200', '5000'),
  slaveReadEnable: {
    given: ['brokerRole=SLAVE', 'brokerId=1'],
    to: 'true',
    observe: (world) => world.pull({ topic: 'TBW102', queueId: 0 }),
    before: 2,
    after: 19,
  },
};

async function startReplica(world: World, more: readonly string[] = []): Promise<void> {
  await startController(world);
  await addReplica(world, 'replica', more);
}

async function addReplica(world: World, name: string, more: readonly string[] = []): Promise<void> {
  const replica = world.simulation.host(name);
  replica.start(brokerProgram(replica, [...elected, ...more, 'mappedFileSizeCommitLog=1048576']));
  await sleep(world.runtime.clock, 3000);
}

async function cutOffReplica(world: World): Promise<void> {
  await startReplica(world);
  world.simulation.network.partition('replica', world.host.name);
}

async function keepsRelayAfterElection({ client, runtime: { clock } }: World): Promise<boolean> {
  // Only a master hands over, so the replica is the master in the end.
  for (const host of ['replica', 'broker']) {
    await client.call(`${host}:10911`, { code: brokerRequests.HAND_OVER.code });
    await sleep(clock, 3000);
  }
  const connection = await client.connect('broker:10913');
  await connection.call({ code: brokerRequests.GET_BROKER_CONFIG.code }, 1000);
  await sleep(clock, 3000);
  return !connection.closed;
}

async function startController({ simulation, runtime }: World): Promise<void> {
  const controller = simulation.host('n0');
  controller.start(controllerProgram(controller, [controller]));
  await sleep(runtime.clock, 2000);
}

/** What a slave gets within four seconds if it asks for the log once. */
async function followLog({ runtime: { clock, network } }: World) {
  const reads: Buffer[] = [];
  let isClosed = false;
  const events = {
    onData: (bytes: Buffer) => void reads.push(Buffer.from(bytes)),
    onDrain: () => undefined,
    onClose: () => {
      isClosed = true;
    },
  };
  const connection = await network.dial({ host: '127.0.0.1', port: 10_912 }, events, 1000);
  connection.write(Buffer.alloc(8));
  await sleep(clock, 4000);
  const all = Buffer.concat([...reads, Buffer.alloc(12)]);
  const seen = { isClosed, reads: reads.length, firstFrameBytes: all.readInt32BE(8) };
  connection.destroy();
  return seen;
}

/** For an option that the broker tells its controller in the field of each heartbeat. */
function inHeartbeats(field: string, before: string, after: string): Experiment {
  let heard: string | undefined;
  const prepare = async (world: World): Promise<void> => {
    await startController(world);
    const runtime = world.simulation.host('relay').boot();
    const controller = new RemotingClient(runtime);
    const dispatch: Dispatcher['dispatch'] = (command, connection) => {
      if (field in command.fields) heard = command.fields[field];
      if (isOneway(command)) void controller.notify('n0:9878', command);
      else void controller.call('n0:9878', command).then((it) => answer(command, it, connection));
    };
    const address = { host: '0.0.0.0', port: 9878 };
    await RemotingServer.listen(
      runtime,
      { address },
      { dispatcher: { knows: () => true, dispatch } },
    );
  };
  const observe = async (world: World): Promise<string | undefined> => {
    await sleep(world.runtime.clock, 2000);
    return heard;
  };
  const given = [...elected, 'controllerAddr=relay:9878'];
  return { given, prepare, to: after, observe, before, after };
}

/** After the change, a standby gets the 900 kB of its primary within five seconds. */
function copiesPrimary(given: readonly string[], to: string): Experiment {
  const prepare = async (world: World): Promise<void> => {
    const [controller, host] = [world.simulation.host('w0'), world.simulation.host('west')];
    const west = ['siteName=west', 'controllerAddr=w0:9878', 'otherSiteAddr=broker:10911'];
    controller.start(controllerProgram(controller, [controller]));
    host.start(brokerProgram(host, [...east, ...SMALL_FILES, ...west]));
    await startController(world);
    const client = new GroupClient(world.runtime, () => ['west:10911']);
    for (let count = 0; count < 30; count++) await client.send('orders', '.'.repeat(30_000));
  };
  const observe = async (world: World): Promise<boolean> => {
    await sleep(world.runtime.clock, 5000);
    const { fields } = await world.ask('GET_MAX_OFFSET', { topic: 'orders', queueId: 0 });
    return fields['offset'] === '30';
  };
  const standby = [...east, ...SMALL_FILES, 'startAsStandby=true', ...given];
  return { given: standby, prepare, to, observe, before: false, after: true };
}
