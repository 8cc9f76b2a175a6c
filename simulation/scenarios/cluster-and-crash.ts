/**
 * Two name servers, two brokers, and clients of all of them, with faults on one or several of the
 * four servers. What brokers acknowledged must be readable in the end; and after the last fault,
 * every server must serve within `PROGRESS_MS_MAX`.
 */
import { clusterInfo } from '../../protocol/bodies/mod.ts';
import { nameServerRequests } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { type Demand, unmetDemands } from '../checks/liveness.ts';
import { brokenPromises, type Placed } from '../checks/lost-messages.ts';
import { follow, readAll, send } from '../clients/clients.ts';
import { brokerProgram, nameServerProgram } from '../clusters/servers.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { type InjectedFault, injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';

const BROKERS = ['broker-a', 'broker-b'];
const NAME_SERVERS = ['nameserver-a', 'nameserver-b'];
const QUEUES = 2;
const DURATION_MS = 6_000;
/**
 * A broker waits up to 24 seconds for a name server that lost power after it had taken the request,
 * and only then registers with the one that has started.
 */
const PROGRESS_MS_MAX = 30_000;

export interface ClusterPlan {
  readonly seed: number;
  readonly always: readonly Trouble[];
  readonly sometimes: readonly Trouble[];
  /** A host that is not restarted. Used to show that the check can fail. */
  readonly staysDown?: string;
}

export interface ClusterOutcome {
  /** Broken promises and demands that were not met, each as a sentence. */
  readonly broken: readonly string[];
  readonly acknowledged: number;
  readonly strikes: readonly InjectedFault[];
  readonly fingerprint: string;
  /** The end of the history, for a report. */
  readonly lines: readonly string[];
}

/** The messages that the clients of one broker know of. */
interface Ledger {
  readonly broker: string;
  readonly acknowledged: Placed[];
  readonly seen: Placed[];
}

export async function clusterInTrouble(plan: ClusterPlan): Promise<ClusterOutcome> {
  using _ = forbidGlobals();
  const simulation = new Simulation(plan.seed, { eventsATurn: 64 });
  const servers = startServers(simulation);
  const ledgers = BROKERS.map((broker) => ({ broker, acknowledged: [], seen: [] }));
  const clients = startClients(simulation, ledgers);
  const strikes = await injectFaultsEverywhere({
    simulation,
    hosts: servers,
    clients: clients.map(({ name }) => name),
    always: plan.always,
    sometimes: plan.sometimes,
    durationMs: DURATION_MS,
  });
  servers.find(({ name }) => name === plan.staysDown)?.kill();

  const asker = new RemotingClient(simulation.host('asker').boot(), { callTimeoutMs: 500 });
  const demands = [
    ...NAME_SERVERS.map((name) => listsBrokers(asker, name)),
    ...ledgers.flatMap((ledger) => servesMessages(ledger)),
  ];
  const broken = await unmetDemands(simulation, demands, PROGRESS_MS_MAX);
  for (const client of clients) client.kill();
  if (broken.length === 0) {
    for (const ledger of ledgers) broken.push(...(await lost(simulation, ledger)));
  }
  return {
    broken,
    acknowledged: ledgers.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0),
    strikes,
    fingerprint: simulation.history.fingerprint,
    lines: simulation.history.lines,
  };
}

function startServers(simulation: Simulation): Host[] {
  const nameServers = NAME_SERVERS.map((name) => {
    const host = simulation.host(name, { mayDieOf: isExpected });
    host.start(nameServerProgram(host));
    return host;
  });
  const brokers = BROKERS.map((name) => {
    const host = simulation.host(name, { mayDieOf: isExpected });
    const settings = [
      `namesrvAddr=${NAME_SERVERS.map((server) => `${server}:9876`).join(';')}`,
      'registerNameServerPeriod=10000',
      'flushDiskType=SYNC_FLUSH',
      'mappedFileSizeCommitLog=262144',
      'mappedFileSizeConsumeQueue=2000',
      'maxHashSlotNum=100',
      'maxIndexNum=400',
      'cleanFileForciblyEnable=false',
    ];
    host.start(brokerProgram(host, settings));
    return host;
  });
  return [...nameServers, ...brokers];
}

function startClients(simulation: Simulation, ledgers: readonly Ledger[]): Host[] {
  const producer = simulation.host('producer');
  producer.start((runtime) => {
    for (const { broker, acknowledged } of ledgers) {
      const load = { broker: `${broker}:10911`, queues: QUEUES, senders: 2, bodyBytesMax: 200 };
      send(runtime, load, (message) => acknowledged.push(message));
    }
  });
  const consumer = simulation.host('consumer');
  consumer.start((runtime) => {
    for (const { broker, seen } of ledgers) {
      for (let queueId = 0; queueId < QUEUES; queueId++) {
        void follow(runtime, { broker: `${broker}:10911`, queueId }, (message) =>
          seen.push(message),
        );
      }
    }
  });
  return [producer, consumer];
}

function listsBrokers(asker: RemotingClient, nameServer: string): Demand {
  return {
    what: `${nameServer} names every broker`,
    isMet: async () => {
      const { GET_BROKER_CLUSTER_INFO } = nameServerRequests;
      const reply = await asker.request(`${nameServer}:9876`, GET_BROKER_CLUSTER_INFO, {
        header: {},
      });
      const { brokerAddrTable } = clusterInfo.decode(reply.body);
      return BROKERS.every((broker) => brokerAddrTable.has(broker));
    },
  };
}

/** Sends and pulls go on all the time: some of them must succeed from now on. */
function servesMessages({ broker, acknowledged, seen }: Ledger): Demand[] {
  const before = { acknowledged: acknowledged.length, seen: seen.length };
  return [
    { what: `${broker} takes messages`, isMet: () => acknowledged.length > before.acknowledged },
    { what: `${broker} delivers messages`, isMet: () => seen.length > before.seen },
  ];
}

async function lost(simulation: Simulation, { broker, acknowledged, seen }: Ledger) {
  const reader = simulation.host(`reader of ${broker}`).boot();
  const stored: Placed[] = [];
  for (let queueId = 0; queueId < QUEUES; queueId++) {
    stored.push(...(await simulation.settle(readAll(reader, `${broker}:10911`, queueId))));
  }
  return brokenPromises({ stored, acknowledged, seen }).map((promise) => `${broker}: ${promise}`);
}
