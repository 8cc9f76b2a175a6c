/**
 * A master that waits for its slave, both in trouble; then the master is lost for good, and the slave
 * is started as a master, as an operator does it by hand. What was acknowledged must be there.
 */
import { expect, test } from 'vitest';
import { brokenPromises, type Placed } from '../checks/lost-messages.ts';
import { readAll, send } from '../clients/clients.ts';
import { brokerProgram, nameServerProgram } from '../clusters/servers.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import type { Host } from '../host.ts';
import { replay, slices } from '../seeds.ts';
import { Simulation } from '../simulation.ts';

const QUEUES = 2;
const sometimes: readonly Trouble[] = ['kill', 'reset', 'pause', 'partition', 'slow network'];
const settings = [
  'brokerName=group',
  'namesrvAddr=names:9876',
  'registerNameServerPeriod=10000',
  'mappedFileSizeCommitLog=65536',
  'maxMessageSize=32768',
  'mappedFileSizeConsumeQueue=2000',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

interface Outcome {
  readonly broken: readonly string[];
  readonly acknowledged: number;
  readonly lines: readonly string[];
}

interface Group {
  readonly simulation: Simulation;
  readonly master: Host;
  readonly slave: Host;
  readonly acknowledged: readonly Placed[];
}

/** Runs a group in trouble until the slave is the master, and the former master is down. */
async function failOver(seed: number, copies: number): Promise<Group> {
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const names = simulation.host('names');
  names.start(nameServerProgram(names));
  const master = simulation.host('master', { mayDieOf: isExpected });
  const waits = ['brokerRole=SYNC_MASTER', `inSyncReplicas=${copies}`, 'slaveTimeout=300'];
  master.start(brokerProgram(master, [...settings, ...waits]));
  const slave = simulation.host('slave', { mayDieOf: isExpected });
  slave.start(brokerProgram(slave, [...settings, 'brokerRole=SLAVE', 'brokerId=1']));
  const acknowledged: Placed[] = [];
  const producer = produce(simulation, 'master', acknowledged);
  await simulation.run(12_000);
  await injectFaultsEverywhere({
    simulation,
    hosts: [master, slave],
    clients: ['names'],
    always: ['kill'],
    sometimes,
    durationMs: 8_000,
  });
  // The slave misses the last messages, so that only a master that waits for it can lose none.
  const reconnect = simulation.network.partition('master', 'slave');
  await simulation.run(200);
  master.kill();
  producer.kill();
  await simulation.run(500);
  slave.kill();
  reconnect();
  slave.start(brokerProgram(slave, settings));
  await simulation.run(3_000);
  return { simulation, master, slave, acknowledged };
}

function produce(simulation: Simulation, broker: string, acknowledged: Placed[]): Host {
  const producer = simulation.host(`producer for the ${broker}`);
  producer.start((runtime) => {
    const load = { broker: `${broker}:10911`, queues: QUEUES, senders: 4, bodyBytesMax: 2000 };
    send(runtime, load, (message) => acknowledged.push(message));
  });
  return producer;
}

async function stored(simulation: Simulation, broker: string): Promise<Placed[]> {
  const reader = simulation.host(`reader of the ${broker}`).boot();
  const all: Placed[] = [];
  for (let queueId = 0; queueId < QUEUES; queueId++) {
    all.push(...(await simulation.settle(readAll(reader, `${broker}:10911`, queueId))));
  }
  return all;
}

async function lostAfter(seed: number, copies: number): Promise<Outcome> {
  using _ = forbidGlobals();
  const { simulation, acknowledged } = await failOver(seed, copies);
  return {
    broken: brokenPromises({
      stored: await stored(simulation, 'slave'),
      acknowledged,
      seen: [],
    }),
    acknowledged: acknowledged.length,
    lines: simulation.history.lines,
  };
}

test.each(slices({ quick: 1, gate: 2, search: 100 }, 5))(
  'seeds %s: a slave has what its master acknowledged',
  async (_, slice) => {
    const complaints: string[] = [];
    for (const seed of slice) {
      const { acknowledged, broken, lines } = await lostAfter(seed, 2);
      if (acknowledged === 0) complaints.push(`${replay(seed)}: nothing was acknowledged`);
      if (broken.length === 0) continue;
      complaints.push([...broken.slice(0, 5), replay(seed), ...lines.slice(-30)].join('\n'));
    }
    expect(complaints).toEqual([]);
  },
);

test('the checker can tell: a master that does not wait loses messages with its disk', async () => {
  const broken: string[] = [];
  for (let seed = 1; seed <= 10 && broken.length === 0; seed++) {
    broken.push(...(await lostAfter(seed, 1)).broken);
  }
  expect(broken).not.toEqual([]);
});

test.each(slices({ quick: 2, gate: 2, search: 100 }, 10))(
  'seeds %s: a former master comes back as a slave, without what its successor does not have',
  async (_, slice) => {
    const complaints: string[] = [];
    let cuts = 0;
    for (const seed of slice) {
      using _guard = forbidGlobals();
      // Without waiting for the slave, the master has messages that never reached it.
      const { simulation, master } = await failOver(seed, 1);
      const producer = produce(simulation, 'slave', []);
      await simulation.run(2_000);
      const role = ['brokerRole=SLAVE', 'brokerId=2', 'slaveReadEnable=true'];
      master.start(brokerProgram(master, [...settings, ...role]));
      await simulation.run(15_000);
      producer.kill();
      await simulation.run(3_000);
      const [successor, former] = [
        await stored(simulation, 'slave'),
        await stored(simulation, 'master'),
      ];
      const { lines } = simulation.history;
      if (lines.some((line) => line.includes('Removed messages'))) cuts++;
      if (JSON.stringify(former) === JSON.stringify(successor)) continue;
      complaints.push([`${former.length} of ${successor.length}`, replay(seed)].join('\n'));
      complaints.push(...lines.filter((line) => line.includes('master')).slice(-20));
    }
    expect(complaints).toEqual([]);
    expect(cuts).toBeGreaterThan(0);
  },
);
