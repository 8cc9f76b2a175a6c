import { describe, expect, test } from 'vitest';
import {
  brokerProgram,
  nameServerProgram,
  SMALL_FILES,
} from '../../test/simulation/clusters/servers.ts';
import { Cluster } from '../../test/simulation/life/cluster.ts';
import { DledgerCluster } from '../../test/simulation/life/dledger-cluster.ts';
import { type Host, Simulation } from '../../test/simulation/mod.ts';
import { connect } from '../connection.ts';
import { findProblems } from '../findings/problems.ts';
import { Surveyor, type SurveyorOptions } from './surveyor.ts';
import type { Topology } from './topology.ts';

/** The setting with which a broker registers there. */
const REGISTERED = 'namesrvAddr=names:9876';

const PERIOD_MS = 500;

/** A name server and a surveyor. */
class Surveyed {
  readonly nameServer: Host;
  readonly #simulation: Simulation;
  readonly #connection;
  #surveyor: Surveyor;
  /** The longest reading of the topology so far. */
  slowestMs = 0;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.nameServer = simulation.host('names');
    this.nameServer.start(nameServerProgram(this.nameServer));
    this.#connection = connect(simulation.host('viewer').boot(), { nameServers: ['names:9876'] });
    this.#surveyor = new Surveyor(this.#connection);
  }

  /** Goes on with a surveyor that remembers nothing. */
  beginAgain(options?: SurveyorOptions): void {
    this.#surveyor = new Surveyor(this.#connection, options);
  }

  async read(): Promise<Topology> {
    const { clock } = this.#connection.runtime;
    const beginMs = clock.monotonicMs();
    const reading = this.#surveyor.readTopology().finally(() => {
      this.slowestMs = Math.max(this.slowestMs, clock.monotonicMs() - beginMs);
    });
    return await this.#simulation.settle(reading);
  }

  /** Reads as a dashboard does, and returns all readings. */
  async watch(durationMs: number): Promise<Topology[]> {
    const readings: Topology[] = [];
    const endMs = this.#simulation.nowMs + durationMs;
    while (this.#simulation.nowMs < endMs) {
      await this.#simulation.run(PERIOD_MS);
      readings.push(await this.read());
    }
    return readings;
  }

  async survey() {
    const topology = await this.read();
    const tables = await this.#simulation.settle(this.#surveyor.readTables(topology));
    return { topology, tables, kinds: findProblems({ topology, tables }).map(({ kind }) => kind) };
  }
}

class RegisteredCluster extends Cluster {
  protected override modeOf(host: Host): readonly string[] {
    return [...super.modeOf(host), REGISTERED];
  }
}

async function surveyedGroup(group: Cluster = new RegisteredCluster(1)) {
  const surveyed = new Surveyed(group.simulation);
  group.grow(3);
  await group.heal();
  await surveyed.watch(1000);
  return { group, surveyed };
}

function replicasOf(topology: Topology | undefined) {
  return topology?.brokerGroups[0]?.replicas ?? [];
}

function stateOf(topology: Topology | undefined, id: number) {
  return replicasOf(topology).find((replica) => replica.id === id)?.state;
}

function electionsOf({ events }: Topology) {
  return events.filter(({ kind }) => !kind.endsWith('Sync'));
}

/** Its routes name the address of the group, as those of the operator's clusters do. */
class ClusterWithGroupAddress extends RegisteredCluster {
  protected override modeOf(host: Host): readonly string[] {
    return [...super.modeOf(host), 'groupListenPort=10913', 'groupAddress=b:10913'];
  }
}

describe('a group with controllers', () => {
  test('is reported as stalled when a replica is lost while no controller leads', async () => {
    const { group, surveyed } = await surveyedGroup();
    const replica = group.replicas()[0] as Host;
    for (const controller of group.controllers) controller.kill();
    replica.kill();
    await surveyed.watch(2000);
    expect((await surveyed.survey()).kinds).toContain('sendsMayStall');
  });

  test('does not count the address of the group as a broker', async () => {
    const { surveyed } = await surveyedGroup(new ClusterWithGroupAddress(1));
    surveyed.beginAgain();
    const { topology, kinds } = await surveyed.survey();
    expect(replicasOf(topology).map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(replicasOf(topology).every(({ isInRoutes }) => isInRoutes)).toBe(true);
    expect(kinds).toEqual([]);
  });

  test('shows a killed master at once, then its successor and why it was elected', async () => {
    const { group, surveyed } = await surveyedGroup();
    const healthy = await surveyed.survey();
    expect(healthy.kinds).toEqual([]);
    expect(healthy.topology.controllers.map(({ id }) => id)).toEqual(['c0', 'c1', 'c2']);
    expect(healthy.topology.brokerGroups).toMatchObject([
      { mode: 'controller', implementation: 'gantry', lossesTolerated: 1, inSyncMin: 2 },
    ]);
    const [former, formerMasterId] = [group.master, group.idOf(group.master)];
    former.kill();
    expect(stateOf(await surveyed.read(), formerMasterId)).toBe('no answer');
    await surveyed.watch(2000);
    const { topology, kinds } = await surveyed.survey();
    const id = group.idOf(group.master);
    expect(stateOf(topology, id)).toBe('ready');
    expect(kinds).toEqual(['replicaDown']);
    expect(topology.brokerGroups[0]?.lossesTolerated).toBe(1);
    const reason = 'The connection of the master was closed';
    expect(electionsOf(topology)).toMatchObject([
      { kind: 'elected', id, formerMasterId, reason, isRecorded: true },
      { kind: 'elected', id: formerMasterId, formerMasterId: null, reason: 'The group is new' },
    ]);
    await group.heal();
    await surveyed.watch(500);
    expect((await surveyed.read()).events.slice(0, 2)).toMatchObject([
      { kind: 'joinedSync', id: formerMasterId },
      { kind: 'restarted', id: formerMasterId },
    ]);
  });

  test('keeps its history when the controllers change their leader or all restart', async () => {
    const { group, surveyed } = await surveyedGroup();
    await group.handOverTo(group.replicas()[0] as Host);
    await group.heal();
    const { events } = await surveyed.read();
    expect(events.map(({ kind }) => kind)).toContain('handedOver');
    group.leader?.kill();
    await surveyed.watch(4000);
    surveyed.beginAgain();
    const after = await surveyed.survey();
    expect(after.topology.events).toEqual(events);
    expect(after.kinds).toEqual(['controllerDown']);
    for (const host of group.controllers) host.kill();
    const without = await surveyed.survey();
    expect(without.kinds[0]).toBe('noControllerLeader');
    expect(stateOf(without.topology, group.idOf(group.brokers[0] as Host))).toBeDefined();
    await group.heal();
    surveyed.beginAgain();
    expect((await surveyed.read()).events).toEqual(events);
  });

  test('does not report a slow broker, and does not wait for a frozen one', async () => {
    const { group, surveyed } = await surveyedGroup();
    const replica = group.replicas()[0] as Host;
    const id = group.idOf(replica);
    replica.pause(1600);
    const slow = await surveyed.watch(3000);
    expect(new Set(slow.map((topology) => stateOf(topology, id)))).toEqual(new Set(['replica']));
    replica.pause(12_000);
    surveyed.nameServer.pause(12_000);
    const frozen = await surveyed.watch(10_000);
    expect(stateOf(frozen[3], id)).toBe('no answer');
    expect(frozen.at(-1)?.nameServers[0]?.error).not.toBeNull();
    expect(frozen.length).toBeGreaterThan(14);
    expect(surveyed.slowestMs).toBeLessThan(700);
  });

  test('is found through its controllers when all its brokers are down', async () => {
    const { group, surveyed } = await surveyedGroup();
    for (const host of group.brokers) host.kill();
    await group.simulation.run(2000);
    surveyed.beginAgain({ controllers: ['c1:9878'] });
    const { topology, tables, kinds } = await surveyed.survey();
    expect(kinds).toEqual(['noMaster', 'replicaDown', 'replicaDown', 'replicaDown']);
    expect(topology.controllers).toHaveLength(3);
    expect(topology.events[0]?.kind).toBe('masterLost');
    expect(tables.gaps).toEqual([{ brokerName: 'group', error: 'The group has no master' }]);

    const other = group.simulation.host('other');
    group.start(other, ['brokerName=other', 'minInSyncReplicas=1']);
    await group.simulation.run(5000);
    surveyed.beginAgain();
    const names = (await surveyed.read()).brokerGroups.map(({ brokerName }) => brokerName);
    expect(names).toEqual(['group', 'other']);
  });
});

test('the election of a DLedger group is inferred from its readings', async () => {
  const dledger = new DledgerCluster(1, 3);
  dledger.mode = (host) => [...dledger.dledgerSettingsOf(host), REGISTERED];
  const { group, surveyed } = await surveyedGroup(dledger);
  const healthy = await surveyed.survey();
  expect(healthy.kinds).toEqual([]);
  expect(healthy.topology.brokerGroups).toMatchObject([{ mode: 'dledger', lossesTolerated: 1 }]);
  expect(replicasOf(healthy.topology).map(({ id }) => id)).toEqual([1, 2, 3]);
  const formerMasterId = group.idOf(group.master);
  group.master.kill();
  await surveyed.watch(3000);
  const { topology, kinds } = await surveyed.survey();
  expect(kinds).toEqual(['replicaDown']);
  const id = group.idOf(group.master);
  const elected = { kind: 'elected', id, formerMasterId, isRecorded: false };
  expect(electionsOf(topology)[0]).toMatchObject(elected);
});

test('a configured master stays in view long after its death', async () => {
  const simulation = new Simulation(1);
  const surveyed = new Surveyed(simulation);
  const [master, slave] = [simulation.host('a'), simulation.host('b')];
  const shared = [...SMALL_FILES, REGISTERED, 'brokerName=pair'];
  master.start(brokerProgram(master, [...shared, 'brokerRole=SYNC_MASTER', 'inSyncReplicas=2']));
  await simulation.run(500);
  slave.start(brokerProgram(slave, [...shared, 'brokerRole=SLAVE', 'brokerId=1']));
  await surveyed.watch(5000);
  const healthy = await surveyed.survey();
  expect(healthy.kinds).toEqual([]);
  expect(healthy.topology.brokerGroups).toMatchObject([{ mode: 'configured', lossesTolerated: 1 }]);
  expect(replicasOf(healthy.topology)[1]).toMatchObject({ isInSync: true, behindBytes: 0 });
  slave.kill();
  await simulation.run(100);
  expect((await surveyed.survey()).kinds).toEqual(['tooFewInSync', 'replicaDown']);
  master.kill();
  await simulation.run(100);
  const { kinds, tables } = await surveyed.survey();
  expect(kinds).toEqual(['brokerDown', 'replicaDown']);
  expect(tables.topics).toHaveLength(healthy.tables.topics.length);
  expect(tables.topics[0]?.messages).toBeNull();
  await simulation.run(3_600_000);
  expect((await surveyed.survey()).kinds).toEqual(['brokerDown', 'replicaDown']);
});

test('a broker that was closed for writing before it went is soon forgotten', async () => {
  const simulation = new Simulation(1);
  const surveyed = new Surveyed(simulation);
  const broker = simulation.host('a');
  broker.start(brokerProgram(broker, [...SMALL_FILES, REGISTERED, 'brokerPermission=4']));
  await surveyed.watch(2000);
  broker.kill();
  await surveyed.watch(61_000);
  expect((await surveyed.survey()).kinds).toEqual(['noBroker']);
});
