/**
 * A configured master and its slave on simulated hosts. The master seems to keep no journal, because
 * the slave's `PREPARE_REPLICA` reaches it with an unknown code.
 */
import type { Broker } from '../../broker/mod.ts';
import { brokerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { assert, type Connection, type Network } from '../../runtime/mod.ts';
import {
  brokerProgram,
  nameServerProgram,
  SMALL_FILES,
} from '../../simulation/clusters/servers.ts';
import { type Host, Simulation } from '../../simulation/mod.ts';

type RequestName = keyof typeof brokerRequests;

const SETTINGS = [
  ...SMALL_FILES,
  'brokerName=group',
  'namesrvAddr=names:9876',
  'autoCreateSubscriptionGroup=false',
  'registerNameServerPeriod=10000',
];
const SLAVE_SETTINGS = ['brokerRole=SLAVE', 'brokerId=1', 'slaveReadEnable=true'];
const LOG_PORT = 10912;

export class PolledPair {
  readonly simulation = new Simulation(1, { eventsATurn: 64 });
  readonly master = this.simulation.host('master');
  readonly slave = this.simulation.host('slave');
  /** What the slave writes to its master passes here, as text. Changes must keep its length. */
  rewrite = (request: string): string => request;
  /** Requests of the slave that match wait for `release`. */
  held: RegExp | undefined;
  /** While true, the slave cannot connect to its master's log. */
  isLogCut = false;
  slaveBroker: Broker | undefined;
  readonly warnings: string[] = [];
  readonly #waiting: (() => void)[] = [];
  readonly #client = new RemotingClient(this.simulation.host('client').boot());

  static async start(): Promise<PolledPair> {
    const pair = new PolledPair();
    const names = pair.simulation.host('names');
    names.start(nameServerProgram(names));
    await pair.startMaster();
    const program = brokerProgram(pair.slave, [...SETTINGS, ...SLAVE_SETTINGS], (broker) => {
      pair.slaveBroker = broker;
    });
    pair.slave.start((runtime) => {
      const log = Object.create(runtime.log) as typeof runtime.log;
      log.warn = (text, facts) => void pair.warnings.push(`${text} ${JSON.stringify(facts)}`);
      return program({ ...runtime, log, network: pair.#between(runtime.network) });
    });
    await pair.poll();
    return pair;
  }

  async startMaster(host = this.master, more: readonly string[] = []): Promise<void> {
    // Like RocketMQ, it shows any record of its log, although nobody has said that it is a replica.
    const showAll = ({ store }: Broker): void => {
      store.findServedRecord = (offset) => store.findRecord(offset);
    };
    host.start(brokerProgram(host, [...SETTINGS, ...more], showAll));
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

  ask(host: Host, name: RequestName, given: object = {}, body: object | string = '') {
    const fields = Object.fromEntries(Object.entries(given).map(([key, it]) => [key, String(it)]));
    const bytes = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
    const request = { code: brokerRequests[name].code, fields, body: bytes };
    return this.simulation.settle(this.#client.call(`${host.name}:10911`, request));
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
