/** A broker that runs with one set of options, and what its clients see of them. */

import { DirectAdmin } from '../../client/mod.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import type { brokerRequests } from '../../protocol/mod.ts';
import { type Command, type Credentials, decodeRecords } from '../../protocol/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { MessageStore, StoreOptions } from '../../store/mod.ts';
import { BROKER_AT, pullHeader, requestOf, sendHeader } from '../fakes/broker-world.ts';
import { pushHeartbeatOf } from '../simulation/life/group-client.ts';
import type { Host, Simulation } from '../simulation/mod.ts';

type Name = Extract<keyof typeof brokerRequests, string>;

const SUSPEND = 2;
const SUBSCRIPTION = 4;
const body = Buffer.from('hello');

/** Changes one option `to` a value, and looks at the broker before and after. */
export interface Experiment {
  /** Settings with which the broker starts. */
  readonly given?: readonly string[];
  /** Who signs the requests. */
  readonly user?: Credentials;
  readonly prepare?: (world: OptionWorld) => Promise<unknown>;
  readonly to: string;
  readonly observe: (world: OptionWorld) => unknown;
  readonly before: unknown;
  readonly after: unknown;
}

export class OptionWorld {
  readonly host: Host;
  readonly simulation: Simulation;
  readonly runtime: Runtime;
  /** Notices from the broker. */
  readonly told: Command[] = [];
  readonly client: RemotingClient;
  /** The options that the store received at the start. */
  readonly options: StoreOptions;
  readonly store: MessageStore;

  constructor(
    simulation: Simulation,
    host: Host,
    runtime: Runtime,
    { options, store }: Pick<OptionWorld, 'options' | 'store'>,
  ) {
    this.simulation = simulation;
    this.host = host;
    this.runtime = runtime;
    this.options = options;
    this.store = store;
    this.client = new RemotingClient(runtime, {
      callTimeoutMs: 60_000,
      onRequest: (command) => this.told.push(command),
    });
  }

  ask(name: Name, header: object, content?: Buffer): Promise<Command> {
    return this.client.call(BROKER_AT, requestOf(name, header as never, content));
  }

  async send(fields: Parameters<typeof sendHeader>[0] = {}, content = body): Promise<number> {
    return (await this.ask('SEND_MESSAGE', sendHeader(fields), content)).code;
  }

  async pull(fields: Parameters<typeof pullHeader>[0] = {}): Promise<number> {
    return (await this.ask('PULL_MESSAGE', pullHeader(fields))).code;
  }

  async addTenant(): Promise<void> {
    const limits = { connectTimeoutMs: 3000, callTimeoutMs: 5000, connectionsMax: 1 };
    await using users = DirectAdmin.start(this.runtime, limits);
    await users.putTenant(BROKER_AT, 'shop', { prefixes: ['orders'] });
  }

  /** Number of messages in one pull. */
  async pulled(): Promise<number> {
    const answer = await this.ask('PULL_MESSAGE', pullHeader());
    return [...decodeRecords(answer.body)].length;
  }

  /** How long a pull at the end of the queue waits, in whole seconds. */
  async waitedSeconds(): Promise<number> {
    const startMs = this.simulation.nowMs;
    const waits = { sysFlag: SUBSCRIPTION | SUSPEND, suspendTimeoutMillis: 9000 };
    await this.pull({ queueId: 3, ...waits });
    return Math.round((this.simulation.nowMs - startMs) / 1000);
  }

  async found(unique: boolean): Promise<number> {
    const range = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER };
    const header = { topic: 'orders', key: unique ? 'u' : 'k', maxNum: 9, ...range };
    const asked = unique ? { ...header, _UNIQUE_KEY_QUERY: true } : header;
    return [...decodeRecords((await this.ask('QUERY_MESSAGE', asked)).body)].length;
  }

  beat(clientID: string, address = BROKER_AT): Promise<Command> {
    const heartbeat = requestOf(
      'HEART_BEAT',
      {},
      Buffer.from(pushHeartbeatOf(clientID, 'consumers')),
    );
    return this.client.call(address, heartbeat);
  }

  /** Whether the oldest file of the log has been removed after a few checks of the disk. */
  async isCleaned(): Promise<boolean> {
    await sleep(this.runtime.clock, 130_000);
    const { fields } = await this.ask('GET_MIN_OFFSET', { topic: 'orders', queueId: 0 });
    return Number(fields['offset']) > 0;
  }

  /**
   * Fills three files of the log, then waits for more than an hour, outside the hours for cleaning.
   */
  async fill(): Promise<void> {
    for (let count = 0; count < 40; count++) await this.send({}, Buffer.alloc(100_000, 'x'));
    await sleep(this.runtime.clock, 3_700_000);
  }
}
