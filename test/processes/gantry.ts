/** Starts `gantry` from the checkout, as a user would. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serverCertificate, serverKey } from '../fakes/certificates.ts';
import { type BrokerPlace, type BrokerProcess, ready } from './broker-process.ts';
import { Running, type RunOptions } from './running.ts';
import { Wire } from './wire.ts';

const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));

/** Runs any `gantry` command. */
export function gantry(
  command: readonly string[],
  options?: RunOptions,
  checkout = CHECKOUT,
): Running {
  return new Running([join(checkout, 'bin/gantry'), ...command], options);
}

export async function startNameServer(
  address: string,
  folder: string,
  more: BrokerPlace['options'] = {},
): Promise<Running> {
  const [host = '', port = ''] = address.split(':');
  const options = { bindAddress: host, listenPort: port, managementAddress: host };
  const kvConfigPath = `${folder}/kvConfig.json`;
  const file = optionFile(`${folder}/nameserver.conf`, { ...options, kvConfigPath, ...more });
  const server = gantry(['nameserver', '-c', file]);
  (await Wire.connect(address))[Symbol.dispose]();
  return server;
}

/** Starts a broker without waiting until it is ready, for starts that should fail. */
export function runBroker({
  address,
  folder,
  nameServer,
  options,
  env = {},
  checkout,
  namespace,
}: BrokerPlace): Running {
  const [host = '', port = ''] = address.split(':');
  const file = optionFile(`${folder}/broker.conf`, {
    brokerClusterName: 'DefaultCluster',
    brokerName: 'broker-a',
    brokerId: 0,
    ...(nameServer === undefined ? {} : { namesrvAddr: nameServer }),
    bindAddress: host,
    brokerIP1: host,
    listenPort: port,
    managementAddress: host,
    autoCreateTopicEnable: true,
    storePathRootDir: `${folder}/store`,
    storePathCommitLog: `${folder}/store/commitlog`,
    ...options,
  });
  return gantry(['broker', '-c', file], { env, namespace }, checkout);
}

export function startBroker(place: BrokerPlace): Promise<BrokerProcess> {
  return ready(runBroker(place), place);
}

export interface ProxyPlace extends Omit<BrokerPlace, 'nameServer' | 'namespace'> {
  /** host:port of gRPC; the remoting port is one lower. */
  readonly address: string;
  readonly nameServers: string | readonly string[];
}

/** Resolves when the proxy listens. */
export async function startProxy({
  address,
  folder,
  nameServers,
  options,
  env = {},
  checkout,
}: ProxyPlace): Promise<Running> {
  const [host = '', port = ''] = address.split(':');
  const file = `${folder}/rmq-proxy.json`;
  const settings = {
    namesrvAddr: [nameServers].flat().join(';'),
    bindAddress: host,
    grpcServerPort: Number(port),
    remotingListenPort: Number(port) - 1,
    ...options,
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, JSON.stringify(settings));
  const proxy = gantry(['proxy', '-c', file], { env }, checkout);
  (await Wire.connect(address, 60_000))[Symbol.dispose]();
  return proxy;
}

/** Writes the options of a server to a file and returns its path. */
export function optionFile(
  path: string,
  options: Readonly<Record<string, string | number | boolean>>,
): string {
  mkdirSync(path.slice(0, path.lastIndexOf('/')), { recursive: true });
  writeFileSync(
    path,
    Object.entries(options)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  return path;
}

/** Writes a certificate and its key; returns the options with which a server accepts TLS. */
export function writeServerCertificate(folder: string): Record<string, string> {
  const [certificate, key] = [`${folder}/server.pem`, `${folder}/server.key`];
  mkdirSync(folder, { recursive: true });
  writeFileSync(certificate, serverCertificate);
  writeFileSync(key, serverKey);
  return { 'tls.server.certPath': certificate, 'tls.server.keyPath': key };
}
