/**
 * The brokers to compare. Each is started as its users start it, with its own folder and its own
 * loopback addresses. No process is pinned to a core: servers and load share the machine.
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ready } from '../../processes/broker-process.ts';
import {
  type ProxyPlace,
  startBroker,
  startNameServer,
  startProxy,
} from '../../processes/gantry.ts';
import { peer, startJavaBroker, startJavaNameServer } from '../../processes/java.ts';
import { Running } from '../../processes/running.ts';
import { startKafka } from './kafka.ts';
import { startNats } from './nats.ts';
import { type Programs, Rocketmq } from './rocketmq.ts';
import type { Side } from './system.ts';

const rocketmq = (programs: Programs): Side => ({
  family: programs.family,
  isJvm: programs.family === 'java',
  start: (setup, place) => new Rocketmq(programs, setup, place).start(),
});

const prototype = (net: number, variant: 'node' | 'runtime'): Side =>
  rocketmq({
    family: 'prototype',
    net,
    startBroker: (place) => {
      const program = fileURLToPath(new URL('../minimal-broker/main.ts', import.meta.url));
      const command = [process.execPath, program, variant, place.address, `${place.folder}/store`];
      return ready(new Running(command), place);
    },
  });

export const sides = {
  gantry: rocketmq({ family: 'gantry', net: 11, startNameServer, startBroker, startProxy }),
  before: rocketmq({
    family: 'gantry',
    net: 15,
    findClient: findClientBefore,
    startNameServer,
    startBroker: (place) => startBroker({ ...place, checkout: requireBefore() }),
    startProxy: (place) => startProxy({ ...place, checkout: requireBefore() }),
  }),
  java: rocketmq({
    family: 'java',
    net: 12,
    startNameServer: (address, folder) => startJavaNameServer(address, folder),
    // The heap of the baseline: 1 GiB, not the 8 GiB of the shipped scripts.
    startBroker: (place) => startJavaBroker(place, '-Xms1g -Xmx1g'),
    startProxy: startJavaProxy,
  }),
  kafka: { family: 'kafka', isJvm: true, start: startKafka },
  nats: { family: 'nats', isJvm: false, start: startNats },
  prototype: prototype(13, 'node'),
  'prototype-runtime': prototype(14, 'runtime'),
} as const satisfies Readonly<Record<string, Side>>;

export type SideName = keyof typeof sides;
export const sideNames = Object.keys(sides) as SideName[];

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

/** Releases up to 0.3.0 have the benchmark at their root. */
function findClientBefore(): string {
  const folder = existsSync(`${requireBefore()}/test/bench`) ? 'test/bench' : 'bench';
  return `${requireBefore()}/${folder}/sides/our-client.ts`;
}
