/** The options of RocketMQ's servers in each setup. */
import { mkdirSync, writeFileSync } from 'node:fs';
import {
  brokerProperties,
  controllerProperties,
  GROUP_PORT,
  type KindName,
  nameServerProperties,
  readObject,
} from '../../../manifest/mod.ts';
import type { BrokerPlace } from '../../processes/broker-process.ts';
import { ADMIN, type User } from '../frames.ts';
import { SERVER_NAME, writeCertificate } from './certificate.ts';
import { writeProofs } from './sign-in.ts';
import { type Family, FROZEN_MS_MAX, type Setup } from './system.ts';

type Options = NonNullable<BrokerPlace['options']>;

export interface Settings {
  readonly broker: Options;
  readonly nameServer: Options;
  readonly controller: Options;
}

export interface Cluster {
  readonly folder: string;
  readonly nameServer: string;
  /** Absent if the group has none. */
  readonly controller: string | undefined;
  readonly firstHost: string;
}

const SERVERS: User = { username: 'servers', password: 'servers-password' };
const JAVA_AUTH = 'org.apache.rocketmq.auth';
const USERS = {
  authenticationEnabled: true,
  authorizationEnabled: true,
  authenticationMetadataProvider: `${JAVA_AUTH}.authentication.provider.LocalAuthenticationMetadataProvider`,
  authorizationMetadataProvider: `${JAVA_AUTH}.authorization.provider.LocalAuthorizationMetadataProvider`,
  initAuthenticationUser: JSON.stringify(ADMIN),
  innerClientAuthenticationCredentials: JSON.stringify({
    accessKey: SERVERS.username,
    secretKey: SERVERS.password,
  }),
};

/** A group of Java brokers must not take the time in which it is frozen for a failure. */
const FROZEN = {
  controllerHeartBeatTimeoutMills: FROZEN_MS_MAX,
  haHousekeepingInterval: FROZEN_MS_MAX,
  haMaxTimeSlaveNotCatchup: FROZEN_MS_MAX,
  clientChannelMaxIdleTimeSeconds: FROZEN_MS_MAX / 1000,
  // The controller would take a closed connection for the end of the broker.
  clientCloseSocketIfTimeout: false,
};

/** The warm-up of a JVM beside it must not cause an election. The heartbeats stay as frequent. */
const HEARTBEAT_MS = 20_000;

export function settingsOf(family: Family, setup: Setup, cluster: Cluster): Settings {
  const { security, options } = setup;
  const { controller, folder } = cluster;
  const isOurs = family === 'gantry';
  if (isOurs && security === 'production') {
    const settings = operatorSettings(cluster);
    return { ...settings, broker: { ...settings.broker, ...options } };
  }
  // The Java broker makes a certificate by itself.
  const tls = isOurs && security !== undefined ? writeCertificate(folder) : undefined;
  const broker = {
    // No peer waits for its disk.
    flushDiskType: 'ASYNC_FLUSH',
    ...(controller !== undefined && {
      enableControllerMode: true,
      controllerAddr: controller,
      ...(isOurs ? { controllerHeartBeatTimeoutMills: HEARTBEAT_MS } : FROZEN),
    }),
    ...(tls && { 'tls.server.certPath': `${tls}/tls.crt`, 'tls.server.keyPath': `${tls}/tls.key` }),
    ...((security === 'users' || security === 'production') && USERS),
    ...(security === 'production' && { allAckInSyncStateSet: true, minInSyncReplicas: 2 }),
    ...(setup.hasProofs && writeProofs(folder)),
    ...options,
  };
  return { broker, nameServer: {}, controller: { serverChannelMaxIdleTimeSeconds: 0 } };
}

/** The files that the operator writes for three replicas with `Quorum`, TLS and authentication. */
function operatorSettings({ folder, nameServer, controller = '', firstHost }: Cluster): Settings {
  writeCertificate(folder);
  writeUser(`${folder}/server-user`, SERVERS);
  writeUser(`${folder}/admin-user`, ADMIN);
  const brokerSet = manifestOf('BrokerSet', {
    nameServers: { addresses: [nameServer] },
    controllers: { addresses: [controller] },
    replicas: 3,
    durability: 'Quorum',
  });
  const group = { group: 'broker-a', nameServers: [nameServer], controllers: [controller] };
  const here = (properties: Readonly<Record<string, string>>): Options => {
    const local = Object.entries(properties)
      .filter(([key]) => !/^(?:storePathRootDir|controllerStorePath|kvConfigPath)$/.test(key))
      .map(([key, value]) => [key, value.replace(/^\/etc\/gantry-/, `${folder}/`)] as const);
    // Only the calls that set up the topic and count its messages come without TLS.
    return { ...Object.fromEntries(local), 'tls.server.mode': 'permissive' };
  };
  return {
    broker: {
      ...here(brokerProperties(brokerSet, { ...group, heartbeatMs: HEARTBEAT_MS })),
      groupAddress: `${firstHost}:${GROUP_PORT}`,
    },
    nameServer: here(nameServerProperties(manifestOf('NameServer', {}).spec)),
    controller: here(controllerProperties(manifestOf('Controller', {}), [controller])),
  };
}

function manifestOf<Name extends KindName>(kind: Name, spec: object) {
  const issuer = { type: 'Secret', secretName: 'tls' };
  const answer = readObject(kind, {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind,
    metadata: { name: 'bench', namespace: 'bench' },
    spec: {
      ...spec,
      tls: { mode: 'Enforcing', issuer, serverName: SERVER_NAME },
      auth: { enabled: true, serverSecretName: 'servers', adminSecretName: 'admin' },
    },
  });
  if ('manifest' in answer) return answer.manifest;
  throw new Error(`Cannot read the ${kind} of the benchmark: ${answer.message}`);
}

function writeUser(folder: string, { username, password }: User): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/username`, username);
  writeFileSync(`${folder}/password`, password);
}
