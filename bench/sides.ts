/**
 * The brokers to compare. Each is started as its users start it, with its own kind of name server,
 * its own folder and its own loopback addresses. No process is pinned to a core: broker, load and
 * name server share the machine as in production.
 */
import { join } from 'node:path';
import type { BrokerPlace, BrokerProcess } from '../test/processes/broker-process.ts';
import { ready } from '../test/processes/broker-process.ts';
import { startController, waitForMaster } from '../test/processes/controller.ts';
import {
  type ProxyPlace,
  startBroker,
  startNameServer,
  startProxy,
  writeServerCertificate,
} from '../test/processes/gantry.ts';
import { peer, startJavaBroker, startJavaNameServer } from '../test/processes/java.ts';
import { Running } from '../test/processes/running.ts';
import { Wire } from '../test/processes/wire.ts';
import { makeTopics } from './admin.ts';
import { ADMIN, BENCH_TOPIC, sendFrame } from './frames.ts';
import type { Target } from './load.ts';
import { openFilesMax } from './machine.ts';

export const sideNames = ['gantry', 'before', 'java', 'prototype', 'prototype-runtime'] as const;
export type SideName = (typeof sideNames)[number];

export interface Bench extends AsyncDisposable {
  readonly address: string;
  /** Pid of the current process. */
  readonly pid: number;
  readonly nameServer: string;
  /** The gRPC port of the proxy, if the session has one. */
  readonly proxy: Target | undefined;
  readonly storeFolder: string;
  /** How many queues with messages the broker can have on this machine. */
  readonly queuesMax: number;
  /** Time from the start of the process to its first accepted send. */
  readonly readyMs: number;
  /** Whether the process is still running, and the end of its output. */
  readonly stateAndOutput: string;
  /** Stops the broker cleanly and starts it again with its data. */
  restart(): Promise<void>;
}

interface Side {
  /** Third octet of the side's addresses. */
  readonly net: number;
  /** Prototypes only have the send path: no name server, no topics, no admin requests. */
  readonly onlySends: boolean;
  startNameServer(address: string, folder: string): Promise<Running>;
  startBroker(place: BrokerPlace): Promise<BrokerProcess>;
  startProxy?(place: ProxyPlace): Promise<Running>;
}

const prototype = (net: number, variant: 'node' | 'runtime'): Side => ({
  net,
  onlySends: true,
  startNameServer: () => Promise.reject(new Error('A prototype has no name server')),
  startBroker: (place) => {
    const program = new URL('./minimal-broker/main.ts', import.meta.url).pathname;
    const command = [process.execPath, program, variant, place.address, `${place.folder}/store`];
    return ready(new Running(command), place);
  },
});

/** Two simultaneous benchmarks would disturb each other, but they use different addresses. */
const NET = `127.${100 + (process.pid % 100)}`;

const sides: Readonly<Record<SideName, Side>> = {
  gantry: { net: 11, onlySends: false, startNameServer, startBroker, startProxy },
  before: {
    net: 15,
    onlySends: false,
    startNameServer,
    startBroker: (place) => startBroker({ ...place, checkout: requireBefore() }),
    startProxy: (place) => startProxy({ ...place, checkout: requireBefore() }),
  },
  java: {
    net: 12,
    onlySends: false,
    startNameServer: startJavaNameServer,
    // The heap of the baseline: 1 GiB, not the 8 GiB of the shipped scripts.
    startBroker: (place) => startJavaBroker(place, '-Xms1g -Xmx1g'),
    startProxy: startJavaProxy,
  },
  prototype: prototype(13, 'node'),
  'prototype-runtime': prototype(14, 'runtime'),
};

function requireBefore(): string {
  const checkout = process.env['GANTRY_BEFORE'];
  if (checkout !== undefined) return checkout;
  throw new Error('GANTRY_BEFORE must name a checkout that was built: the side "before"');
}

/** It has the same heap as the broker, which is the default of `peer`. */
async function startJavaProxy({ address, folder, nameServers }: ProxyPlace): Promise<Running> {
  const proxy = peer(['proxy', '--listen', address], {
    folder,
    nameServer: [nameServers].flat().join(';'),
  });
  await proxy.seen(/startup successfully/, 240_000).catch(async (error: unknown) => {
    await proxy.stop('SIGKILL');
    throw error;
  });
  return proxy;
}

export function onlySends(name: SideName): boolean {
  return sides[name].onlySends;
}

export interface SideOptions {
  readonly options?: BrokerPlace['options'];
  /** Brokers of the group. With more than one, a controller elects the master. */
  readonly replicas?: number;
  readonly hasProxy?: boolean;
  /** Whether the broker takes TLS too. The Java broker always does. */
  readonly hasTls?: boolean;
}

const alone: Replicas = {
  options: {},
  add: () => Promise.resolve(),
  stop: () => Promise.resolve(),
};

/** Starts a side on an empty store and waits for its first accepted send. */
export async function startSide(
  name: SideName,
  { options, replicas = 1, hasProxy = false, hasTls }: SideOptions,
  scratch: string,
): Promise<Bench> {
  const side = sides[name];
  const folder = join(scratch, name);
  const address = `${NET}.${side.net}.1:10911`;
  const nameServer = `${NET}.${side.net}.2:9876`;
  const namer = side.onlySends ? undefined : await side.startNameServer(nameServer, `${folder}/ns`);
  const group = replicas === 1 ? alone : replicasOf(side, folder, replicas);
  const all = { ...options, ...group.options, ...(hasTls && writeServerCertificate(folder)) };
  const place = { address, folder, nameServer, options: all };
  const start = () => startTimed(side, place);
  let running = await start().catch(async (error: unknown) => {
    await group.stop();
    await namer?.stop();
    throw error;
  });
  await group.add(place);
  if (!side.onlySends) await makeTopics(address, [BENCH_TOPIC]);
  const stop = async (): Promise<void> => {
    // The data is deleted afterwards, so a clean stop would only cost time.
    await running.broker.process.stop('SIGKILL');
    await group.stop();
    await namer?.stop('SIGKILL');
  };
  const proxyPlace = {
    address: `${NET}.${side.net}.4:8081`,
    folder: `${folder}/proxy`,
    nameServers: nameServer,
  };
  const starting = hasProxy ? side.startProxy?.(proxyPlace) : undefined;
  const proxy = await starting?.catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    address,
    nameServer,
    proxy: proxy && { address: proxyPlace.address, pid: proxy.pid },
    storeFolder: running.broker.storeFolder,
    // The Java broker keeps a file open for each queue.
    queuesMax:
      name === 'java' ? openFilesMax(running.broker.process.pid) : Number.POSITIVE_INFINITY,
    get pid() {
      return running.broker.process.pid;
    },
    get readyMs() {
      return running.readyMs;
    },
    get stateAndOutput() {
      const broker = `The broker ${stateOf(running.broker.process)}`;
      return proxy ? `${broker}\nThe proxy ${stateOf(proxy)}` : broker;
    },
    async restart() {
      await running.broker.process.stop('SIGTERM', 120_000);
      running = await start();
    },
    async [Symbol.asyncDispose]() {
      await proxy?.stop('SIGKILL');
      await stop();
    },
  };
}

const stateOf = (server: Running): string =>
  `${server.exit === undefined ? 'still runs' : 'has ended'}: ${server.tail()}`;

interface Replicas {
  /** What the options of each broker need. */
  readonly options: NonNullable<BrokerPlace['options']>;
  /** Starts the others, and waits until they are in sync with the first. */
  add(first: BrokerPlace): Promise<void>;
  stop(): Promise<void>;
}

/** Both sides get our controller: no message passes through it. */
function replicasOf(side: Side, folder: string, count: number): Replicas {
  const controller = `${NET}.${side.net}.3:9878`;
  const processes = [startController(controller, `${folder}/controller`)];
  return {
    options: { enableControllerMode: 'true', controllerAddr: controller },
    async add(first) {
      for (let index = 2; index <= count; index++) {
        const address = `${NET}.${side.net}.${10 + index}:10911`;
        const place = { ...first, address, folder: `${folder}/replica-${index}` };
        processes.push((await side.startBroker(place)).process);
      }
      await waitForMaster(controller, 'broker-a', count);
    },
    async stop() {
      await Promise.all(processes.map((process) => process.stop('SIGKILL')));
    },
  };
}

interface Started {
  readonly broker: BrokerProcess;
  readonly readyMs: number;
}

async function startTimed(side: Side, place: BrokerPlace): Promise<Started> {
  const startedMs = performance.now();
  const starting = side.startBroker(place);
  const accepted = firstAcceptedSend(place, startedMs);
  // If the broker cannot start, its own error is more useful than that of its closed port.
  await Promise.race([accepted, starting]);
  const readyMs = await accepted;
  return { broker: await starting, readyMs };
}

const OPAQUE_OF_FRAME = 1_000_000_001;

/** Sends a message repeatedly until it is accepted; returns the milliseconds since `startedMs`. */
async function firstAcceptedSend(
  { address, options }: BrokerPlace,
  startedMs: number,
): Promise<number> {
  const frame = sendFrame('json', 1024, options?.['authenticationEnabled'] ? { user: ADMIN } : {});
  for (;;) {
    using wire = await Wire.connect(address, 60_000);
    const answer = await wire.exchange(frame, OPAQUE_OF_FRAME).catch(() => undefined);
    if (answer?.code === 0) return performance.now() - startedMs;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
