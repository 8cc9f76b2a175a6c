/** A broker on the simulated runtime and a client for it, for tests of the broker's behaviour. */

import { type Broker, brokerSchema, startBroker } from '../../broker/mod.ts';
import { type Outgoing, RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests, type Command, type RequestHeader } from '../../protocol/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import type { Disk, Runtime } from '../../runtime/mod.ts';
import { MODEST_FILES } from '../simulation/clusters/specs.ts';
import { type DiskFaults, type Host, Simulation, type WallClock } from '../simulation/mod.ts';

export const STORE = '/data/store';
export const BROKER_AT = '127.0.0.1:10911';

type Requests = typeof brokerRequests;
type Name = Extract<keyof Requests, string>;

export interface BrokerWorld {
  readonly runtime: Runtime;
  readonly simulation: Simulation;
  readonly host: Host;
  /** The faults of the broker's disk; tests may change them. */
  readonly disk: DiskFaults;
  readonly pageCache: Host['pageCache'];
  /** The error of the broker's clock; tests may change it. */
  readonly wallClock: WallClock;
  readonly broker: Broker;
  readonly client: RemotingClient;
  /** Sends a request to the broker; resolves with any answer, even a refusal. */
  readonly ask: <N extends Name>(
    name: N,
    header: RequestHeader<Requests, N>,
    body?: Buffer,
  ) => Promise<Command>;
  /** Stops the broker cleanly and starts it again with its data. */
  readonly restart: () => Promise<Broker>;
}

const DAY_MS = 86_400_000;
export function brokerConfig(settings: readonly string[] = []) {
  const identity = ['brokerName=broker-a', 'brokerIP1=127.0.0.1', `storePathRootDir=${STORE}`];
  return loadConfig(brokerSchema, {
    assignments: [...identity, ...MODEST_FILES, ...settings],
    host: { name: 'b', address: '127.0.0.1', homeFolder: '/home', environment: {} },
  }).config;
}

/** `prepare` is called before the broker starts, for example to write a store. */
export function withBroker<T>(
  settings: readonly string[],
  body: (world: BrokerWorld) => Promise<T>,
  seed = 1,
  prepare: (disk: Disk) => void | Promise<void> = () => undefined,
): Promise<T> {
  const simulation = new Simulation(seed, { eventsATurn: 64 });
  const host = simulation.host('broker');
  const run = async (runtime: Runtime): Promise<T> => {
    const config = brokerConfig(settings);
    await prepare(runtime.disk);
    let broker = await startBroker(runtime, config);
    await using client = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
    const result = await body({
      runtime,
      simulation,
      host,
      disk: host.diskFaults,
      pageCache: host.pageCache,
      wallClock: host.wallClock,
      broker,
      client,
      ask: (name, header, body) => client.call(BROKER_AT, requestOf(name, header, body)),
      restart: async () => {
        await broker.close();
        broker = await startBroker(runtime, config);
        return broker;
      },
    });
    await broker.close();
    return result;
  };
  return simulation.settle(run(host.boot()), DAY_MS);
}

export function requestOf<N extends Name>(
  name: N,
  header: RequestHeader<Requests, N>,
  body?: Buffer,
): Outgoing {
  const { code, request } = brokerRequests[name];
  // The type of the parameter guarantees that the header belongs to this row.
  return { code, fields: request.encode(header as never), body };
}

/** With any fields, also missing and wrong ones. */
export function looseRequestOf(name: Name, given: object, body = ''): Outgoing {
  const fields = Object.fromEntries(Object.entries(given).map(([key, it]) => [key, String(it)]));
  return { code: brokerRequests[name].code, fields, body: Buffer.from(body) };
}

/** A complete header of a send; tests only give the fields that matter to them. */
export function sendHeader(
  fields: Partial<RequestHeader<Requests, 'SEND_MESSAGE'>> = {},
): RequestHeader<Requests, 'SEND_MESSAGE'> {
  return {
    producerGroup: 'producers',
    topic: 'orders',
    defaultTopic: 'TBW102',
    defaultTopicQueueNums: 4,
    queueId: 0,
    sysFlag: 0,
    bornTimestamp: 1_700_000_000_000,
    flag: 0,
    properties: '',
    reconsumeTimes: 0,
    unitMode: false,
    batch: false,
    ...fields,
  };
}

/** The header of a pull that contains its subscription and does not wait. */
export function pullHeader(
  fields: Partial<RequestHeader<Requests, 'PULL_MESSAGE'>> = {},
): RequestHeader<Requests, 'PULL_MESSAGE'> {
  return {
    consumerGroup: 'consumers',
    topic: 'orders',
    queueId: 0,
    queueOffset: 0,
    maxMsgNums: 32,
    sysFlag: 4,
    commitOffset: 0,
    suspendTimeoutMillis: 0,
    subscription: '*',
    subVersion: 0,
    expressionType: 'TAG',
    ...fields,
  };
}
