/** The servers as programs of simulated hosts, with the settings that a run gives them. */

import { type Broker, brokerSchema, startBroker } from '../../../broker/mod.ts';
import { type Controller, controllerSchema, startController } from '../../../controller/mod.ts';
import { type NameServer, nameServerSchema, startNameServer } from '../../../nameserver/mod.ts';
import { proxySchema, type RunningProxy, startProxy } from '../../../proxy/mod.ts';
import { loadConfig } from '../../../runtime/config/mod.ts';
import { makeDurableFolder } from '../../../runtime/mod.ts';
import type { MemoryBucket } from '../../s3/memory-bucket.ts';
import type { Host, Main } from '../host.ts';

const HOME = '/data';
export const STORE = `${HOME}/store`;

/** Files so small that a short run fills several of each kind. */
export const SMALL_FILES = [
  'mappedFileSizeCommitLog=262144',
  'mappedFileSizeConsumeQueue=2000',
  'maxMessageSize=32768',
  'maxHashSlotNum=100',
  'maxIndexNum=400',
];

export function brokerProgram(
  host: Host,
  settings: readonly string[],
  onStarted: (broker: Broker) => void = () => undefined,
  bucket?: MemoryBucket,
): Main {
  const config = brokerConfigOf(host, settings);
  const given = writtenOf(config, settings);
  return async (runtime) => {
    makeDurableFolder(runtime.disk, STORE);
    const ports = bucket && {
      openBucket: (_settings: unknown, signal?: AbortSignal) =>
        Promise.resolve(bucket.openedBy(host.name, runtime.clock, signal)),
    };
    onStarted(await startBroker(runtime, config, { ...ports, given }));
  };
}

export function brokerConfigOf(host: Host, settings: readonly string[]) {
  const assignments = [`brokerName=${host.name}`, `storePathRootDir=${STORE}`, ...settings];
  return loadConfig(brokerSchema, { host: identityOf(host), assignments }).config;
}

/** All options but authentication count as written, so that a broker does not fit them to its store. */
export function writtenOf(config: object, settings: readonly string[]): Set<string> {
  const written = new Set(Object.keys(config));
  const key = 'authenticationEnabled';
  if (!settings.some((line) => line.startsWith(`${key}=`))) written.delete(key);
  return written;
}

export function nameServerProgram(
  host: Host,
  settings: readonly string[] = [],
  onStarted: (nameServer: NameServer) => void = () => undefined,
): Main {
  const { config } = loadConfig(nameServerSchema, {
    host: identityOf(host),
    assignments: settings,
  });
  return async (runtime) => {
    // An installation creates the folder; the name server creates the files in it.
    makeDurableFolder(runtime.disk, `${HOME}/namesrv`);
    onStarted(await startNameServer(runtime, config));
  };
}

export function proxyProgram(
  host: Host,
  settings: readonly string[],
  onStarted: (proxy: RunningProxy) => void,
): Main {
  const { config, given } = loadConfig(proxySchema, {
    host: identityOf(host),
    assignments: settings,
  });
  return async (runtime) => {
    onStarted(await startProxy(runtime, config, { given }));
  };
}

/** `hosts` are all controllers of the group; none if the settings name them. */
export function controllerProgram(
  host: Host,
  hosts: readonly Host[],
  onStarted: (controller: Controller) => void = () => undefined,
  settings: readonly string[] = [],
): Main {
  const peers = hosts.map(({ name }) => `${name}-${name}:9878`).join(';');
  const members = [`controllerDLegerPeers=${peers}`, `controllerDLegerSelfId=${host.name}`];
  const { config } = loadConfig(controllerSchema, {
    host: identityOf(host),
    assignments: [
      ...(hosts.length > 0 ? members : []),
      `controllerStorePath=${HOME}/controller`,
      ...settings,
    ],
  });
  return async (runtime) => {
    onStarted(await startController(runtime, config));
  };
}

export function identityOf({ name, address }: Host) {
  return { name, address, homeFolder: HOME, environment: {} };
}
