/** Three brokers whose master is elected by three controllers, a name server, and clients. */
import { clusterInfo } from '../../protocol/bodies/mod.ts';
import { controllerRequests, nameServerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { GroupChecker } from '../checks/group-checker.ts';
import type { Demand } from '../checks/liveness.ts';
import type { Placed } from '../checks/lost-messages.ts';
import { follow, readAll, send } from '../clients/clients.ts';
import type { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { isExpected } from '../faults/expected-exits.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { brokerProgram, controllerProgram, nameServerProgram } from './servers.ts';

const QUEUES = 2;
const GROUP = 'group';
const settings = [
  `brokerName=${GROUP}`,
  'namesrvAddr=names:9876',
  'registerNameServerPeriod=10000',
  'enableControllerMode=true',
  'slaveTimeout=300',
  'controllerHeartBeatTimeoutMills=1000',
  'mappedFileSizeCommitLog=65536',
  'maxMessageSize=32768',
  'mappedFileSizeConsumeQueue=2000',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

type StartClients = (runtime: Runtime, broker: string) => void;

export class ElectedGroup {
  readonly simulation: Simulation;
  readonly watch = new GroupChecker(GROUP);
  readonly controllers: readonly Host[];
  readonly brokers: readonly Host[];
  readonly clients: readonly Host[];
  readonly acknowledged: Placed[] = [];
  readonly seen: Placed[] = [];
  /** What can be read in the end. */
  stored: readonly Placed[] = [];
  /** The address of the master in the end. */
  master = '';

  /** `more` are settings of the brokers; `startClients` starts other clients of a broker. */
  constructor(
    seed: number,
    more: readonly string[] = [],
    startClients: StartClients = (runtime, broker) => this.#startClients(runtime, broker),
  ) {
    this.simulation = new Simulation(seed, { eventsATurn: 64 });
    this.simulation.watch(() => this.watch.check());
    const hosts = (names: readonly string[]): Host[] =>
      names.map((name) => this.simulation.host(name, { mayDieOf: isExpected }));
    const [names] = hosts(['names']);
    names?.start(nameServerProgram(names));
    this.controllers = hosts(['c0', 'c1', 'c2']);
    for (const host of this.controllers) {
      host.start(controllerProgram(host, this.controllers, this.watch.controller(host)));
    }
    this.brokers = hosts(['a', 'b', 'c']);
    const controllerAddr = this.controllers.map(({ name }) => `${name}:9878`).join(';');
    const all = [...settings, `controllerAddr=${controllerAddr}`, ...more];
    for (const host of this.brokers) {
      host.start(brokerProgram(host, all, this.watch.broker(host)));
    }
    this.clients = this.brokers.map(({ name }) => {
      const client = this.simulation.host(`clients of ${name}`);
      client.start((runtime) => startClients(runtime, `${name}:10911`));
      return client;
    });
  }

  /** These clients do not know the master: any broker that accepts a message must keep it. */
  #startClients(runtime: Runtime, broker: string): void {
    const load = { broker, queues: QUEUES, senders: 2, bodyBytesMax: 2000, pauseMs: 150 };
    send(runtime, load, (message) => this.acknowledged.push(message));
    for (let queueId = 0; queueId < QUEUES; queueId++) {
      const queue = { broker, queueId, pauseMs: 200 };
      void follow(runtime, queue, (message) => this.seen.push(message));
    }
  }

  /** One more client, which may send to any broker. */
  startRepeating(client: IdempotentProducer): void {
    const brokers = this.brokers.map(({ name }) => `${name}:10911`);
    this.simulation.host('repeating client').start((runtime) => {
      client.start(runtime, { brokers, queues: QUEUES, senders: 3 });
    });
  }

  /** What must become true soon after the last fault, once clients stop sending. */
  agreement(): Demand[] {
    const asker = this.simulation.host('asker').boot();
    return [
      {
        what: 'there is a master with all brokers in sync, and its queues can be read',
        isMet: async () => {
          this.master = await findMaster(asker, this.controllers);
          const queues = Array.from({ length: QUEUES }, (_, id) => readAll(asker, this.master, id));
          this.stored = (await Promise.all(queues)).flat();
          return true;
        },
      },
      {
        what: 'the name server names that master',
        isMet: async () => (await namedMaster(asker)) === this.master,
      },
      { what: 'all brokers have the same log', isMet: () => this.watch.haveSameLog() },
    ];
  }
}

/** The master as the controllers know it, once all three brokers are in sync. */
async function findMaster(runtime: Runtime, controllers: readonly Host[]): Promise<string> {
  await using client = new RemotingClient(runtime, { callTimeoutMs: 500 });
  for (const { name } of controllers) {
    const { code, request } = controllerRequests.CONTROLLER_GET_REPLICA_INFO;
    const fields = request.encode({ brokerName: GROUP });
    const answer = await client.call(`${name}:9878`, { code, fields }).catch(() => undefined);
    if (answer?.code !== responseCodes.SUCCESS) continue;
    const { syncStateSet } = JSON.parse(answer.body.toString()) as { syncStateSet: number[] };
    if (syncStateSet.length === 3) return answer.fields['masterAddress'] ?? '';
  }
  throw new Error('no controller names a master with three replicas in sync');
}

async function namedMaster(runtime: Runtime): Promise<string | undefined> {
  await using client = new RemotingClient(runtime, { callTimeoutMs: 500 });
  const { GET_BROKER_CLUSTER_INFO } = nameServerRequests;
  const { body } = await client.request('names:9876', GET_BROKER_CLUSTER_INFO, { header: {} });
  return clusterInfo.decode(body).brokerAddrTable.get(GROUP)?.brokerAddrs.get(0);
}
