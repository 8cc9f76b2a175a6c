/**
 * A configured master and its slave on simulated hosts. The master seems to keep no journal, because
 * the slave's `PREPARE_REPLICA` reaches it with an unknown code.
 */

import { RemotingClient } from '../../network/remoting/mod.ts';
import type { brokerRequests } from '../../protocol/mod.ts';
import { responseCodes } from '../../protocol/mod.ts';
import { assert, type Connection, type Network } from '../../runtime/mod.ts';
import { type Settings } from '../cluster/spec.ts';
import { SMALL_FILES } from '../simulation/clusters/servers.ts';
import { SimulatedCluster } from '../simulation/clusters/simulated-cluster.ts';
import { type SimulatedServer } from '../simulation/clusters/simulated-server.ts';
import { singleBroker } from '../simulation/clusters/specs.ts';
import { looseRequestOf } from './broker-world.ts';

type RequestName = keyof typeof brokerRequests;

const SETTINGS = [
  ...SMALL_FILES,
  'brokerName=group',
  'autoCreateSubscriptionGroup=false',
  'registerNameServerPeriod=10000',
];
const SLAVE_SETTINGS = ['brokerRole=SLAVE', 'brokerId=1', 'slaveReadEnable=true'];
const LOG_PORT = 10912;

/** The slave has fetched all tables. */
export async function startPolledPair(): Promise<PolledPair> {
  const pair = new PolledPair();
  pair.server('names0').start();
  await pair.startMaster();
  pair.slave.start();
  await pair.poll();
  return pair;
}

export class PolledPair extends SimulatedCluster {
  readonly master = this.server('master');
  readonly slave = this.server('slave');
  /** What the slave writes to its master passes here, as text. Changes must keep its length. */
  rewrite = (request: string): string => request;
  /** Requests of the slave that match wait for `release`. */
  held: RegExp | undefined;
  /** While true, the slave cannot connect to its master's log. */
  isLogCut = false;
  readonly warnings: string[] = [];
  readonly #waiting: (() => void)[] = [];
  readonly #client = new RemotingClient(this.runtime);

  constructor() {
    const groups = [singleBroker('master'), singleBroker('slave', SLAVE_SETTINGS)];
    super({ groups, settings: { broker: SETTINGS } });
    this.slave.adapt = (runtime) => {
      const log = Object.create(runtime.log) as typeof runtime.log;
      log.warn = (text, facts) => void this.warnings.push(`${text} ${JSON.stringify(facts)}`);
      return { ...runtime, log, network: this.#between(runtime.network) };
    };
  }

  async startMaster(server = this.master, more: Settings = []): Promise<void> {
    server.restart(more);
    await this.simulation.run(1000, () => server.running.broker !== undefined);
    // Like RocketMQ, it shows any record of its log, although nobody has said that it is a replica.
    const { store } = server.broker;
    store.findServedRecord = (offset) => store.findRecord(offset);
    await this.simulation.run(1000);
  }

  /** Lets the slave fetch all tables so many times. */
  poll(rounds = 2): Promise<void> {
    return this.simulation.run(rounds * 3000 + 500);
  }

  release(): void {
    this.held = undefined;
    for (const write of this.#waiting.splice(0)) write();
  }

  ask(
    { address }: SimulatedServer,
    name: RequestName,
    given: object = {},
    body: object | string = '',
  ) {
    const request = looseRequestOf(
      name,
      given,
      typeof body === 'string' ? body : JSON.stringify(body),
    );
    return this.simulation.settle(this.#client.call(address, request));
  }

  /** A request that the master must carry out. */
  async change(name: RequestName, given: object = {}, body: object | string = ''): Promise<void> {
    const { code, remark } = await this.ask(this.master, name, given, body);
    assert(code === responseCodes.SUCCESS, `success of ${name}: ${remark}`);
  }

  #between(network: Network): Network {
    return {
      listen: (address, accept) => network.listen(address, accept),
      dial: async (address, events, timeoutMs) => {
        const isLog = address.port === LOG_PORT;
        const port = isLog && this.isLogCut ? 1 : address.port;
        const connection = await network.dial({ ...address, port }, events, timeoutMs);
        if (!isLog) this.#intercept(connection);
        return connection;
      },
    };
  }

  #intercept(connection: Connection): void {
    const write = connection.write.bind(connection);
    connection.write = (bytes) => {
      const known = bytes.toString('latin1');
      const request = this.rewrite(known.replace('"code":52004', '"code":52999'));
      const pass = (): void => void write(Buffer.from(request, 'latin1'));
      if (this.held?.test(request) === true) this.#waiting.push(pass);
      else pass();
      return true;
    };
  }
}
