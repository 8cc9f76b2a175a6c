/**
 * How well a running cluster protects its messages, as strangers, clients and Kubernetes see it. It reads
 * neither the cluster's spec nor what the operator says of an edit.
 */
import { Admin, type ClientOptions, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import type { KubeObject } from '../kube-api.ts';
import { closedPorts, type Policy } from '../reachability.ts';
import { until } from '../until.ts';
import type { Place } from './operations.ts';

/** Each value is a level: more protects better. A name that is missing has the level 0. */
export type Protection = Readonly<Record<string, number>>;

const CLUSTER = 'it';
const TOPIC = 'orders';

export function lowered(before: Protection, now: Protection): string[] {
  return Object.entries(before)
    .filter(([name, level]) => (now[name] ?? 0) < level)
    .map(([name, level]) => `${name}: ${level} → ${now[name] ?? 0}`);
}

export async function protectionOf(place: Place): Promise<Protection> {
  const parts = [ofStrangers, ofBrokers, ofObjects].map((read) => read(place));
  return Object.fromEntries((await Promise.all(parts)).flatMap(Object.entries));
}

/** Sends as the administrator. */
export async function send(place: Place, body: string): Promise<void> {
  await using producer = Producer.start(nodeRuntime(), await ofAdministrator(place));
  await producer.send({ topic: TOPIC, body });
}

/** Resolves when a new consumer group has got all of these messages. */
export async function readAgain(place: Place, bodies: readonly string[]): Promise<void> {
  const missing = new Set(bodies);
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...(await ofAdministrator(place)),
    group: `readers-${bodies.length}`,
    subscriptions: { [TOPIC]: '*' },
    startFrom: 'first',
    onMessage: ({ body }) => void missing.delete(body.toString()),
  });
  await until(
    () => missing.size === 0,
    () => `These messages are hidden: ${[...missing].join(', ')}`,
  );
}

async function ofAdministrator({ world, namespace }: Place) {
  const { data } = await world.require('secrets', `${CLUSTER}-admin`, namespace);
  return {
    nameServers: world.nameServer(CLUSTER, namespace),
    host: '127.0.0.1',
    tls: { verifiesServer: false },
    credentials: { accessKey: 'admin', secretKey: atob(data.password) },
  };
}

async function podsOf({ world, namespace }: Place, part: string): Promise<KubeObject[]> {
  const pods = await world.list('pods', namespace);
  return pods.filter(
    ({ metadata }) => metadata.name.startsWith(`${CLUSTER}-${part}`) && !metadata.deletionTimestamp,
  );
}

async function ofStrangers(place: Place): Promise<Protection> {
  const { tls, credentials, ...options } = await ofAdministrator(place);
  const proxies = (await podsOf(place, 'proxy')).map(({ status }) => `${status.podIP}:8080`);
  const refusesAll = async (security: Partial<ClientOptions>): Promise<number> => {
    for (const nameServers of [options.nameServers, ...proxies]) {
      await using producer = Producer.start(nodeRuntime(), {
        ...options,
        ...security,
        nameServers,
      });
      const answer = await producer.send({ topic: TOPIC, body: 'strange' }).catch(() => undefined);
      if (answer !== undefined) return 0;
    }
    return 1;
  };
  return {
    'refuses sends without keys': await refusesAll({ tls }),
    'refuses sends without TLS': await refusesAll({ credentials }),
  };
}

async function ofBrokers(place: Place): Promise<Protection> {
  await using admin = Admin.start(nodeRuntime(), await ofAdministrator(place));
  const levels: Record<string, number> = {};
  for (const { metadata, status } of await podsOf(place, 'main')) {
    const options = await admin.brokerConfig(`${status.podIP}:10911`);
    for (const [name, level] of Object.entries(levelsOf(options))) {
      levels[`${metadata.name}: ${name}`] = level;
    }
  }
  return levels;
}

function levelsOf(options: ReadonlyMap<string, string>): Protection {
  const number = (key: string): number => Number(options.get(key) ?? 0);
  const is = (key: string, value: string): number => Number(options.get(key) === value);
  const placeOf = (use: string): string =>
    ['Bucket', 'Prefix', 'Id'].map((part) => options.get(use + part)).join('/');
  return {
    'hours of messages': Math.max(number('fileReservedTime'), number('tierRetentionHours')),
    'copies of a send': number('minInSyncReplicas'),
    'waits for the disk': is('flushDiskType', 'SYNC_FLUSH'),
    'disk level of the cleanup': number('diskMaxUsedSpaceRatio'),
    [`tiers to ${placeOf('tier')}`]: Number(number('tierRetentionHours') > 0),
    [`backs up to ${placeOf('backup')}`]: 1 - is('backupSuspended', 'true'),
    'days of backups': number('backupRetentionDays'),
    'keeps expired backups': is('backupPruning', 'false'),
    encrypts: Number(Boolean(options.get('encryptionKeyPath'))),
    'checks rules': is('authorizationEnabled', 'true'),
  };
}

async function ofObjects(place: Place): Promise<Protection> {
  const { world, namespace } = place;
  const policies = await world.list('networkpolicies', namespace);
  const pods = await podsOf(place, 'main');
  const broker = { namespace, labels: pods[0]?.metadata.labels ?? {} };
  const closedTo = (from: string): number =>
    closedPorts(policies as unknown as Policy[], { namespace: from, labels: {} }, broker).length;
  return {
    controllers: (await podsOf(place, 'controller')).length,
    'ports closed to other pods of the namespace': closedTo(namespace),
    'ports closed to other namespaces': closedTo('strangers'),
    'brokers on a claim': pods.filter(({ spec }) =>
      JSON.stringify(spec.volumes).includes('persistentVolumeClaim'),
    ).length,
  };
}
