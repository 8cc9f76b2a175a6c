/** Kafka with one broker or three. The first is also the only controller, as in KRaft's combined mode. */
import { readFileSync, writeFileSync } from 'node:fs';
import { optionFile } from '../../processes/gantry.ts';
import { Running } from '../../processes/running.ts';
import { Wire } from '../../processes/wire.ts';
import { ADMIN, APPLICATION, BENCH_QUEUES, type User } from '../frames.ts';
import { writeCertificate } from './certificate.ts';
import { CACHE, LoadProcess } from './load-process.ts';
import { FROZEN_MS_MAX, NET, type Place, type Setup, type System, systemOf } from './system.ts';

const JAVA = [
  'java',
  '-Djava.net.preferIPv4Stack=true',
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
  '-cp',
  `${CACHE}/kafka-load:${CACHE}/kafka/*`,
];
/** Those of Kafka's start script. */
const SERVER_FLAGS = [
  '-Xms1g',
  '-Xmx1g',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
];
const CLUSTER_ID = 'Z2FudHJ5LWJlbmNobWFyaw';
const BOOT_MS = 240_000;

/** The brokers must not take the time in which they are frozen for a failure. */
const FROZEN = {
  'broker.session.timeout.ms': FROZEN_MS_MAX,
  'replica.lag.time.max.ms': FROZEN_MS_MAX,
  'replica.socket.timeout.ms': FROZEN_MS_MAX,
  'request.timeout.ms': FROZEN_MS_MAX,
  'connections.max.idle.ms': FROZEN_MS_MAX,
};

export async function startKafka(setup: Setup, { folder, processes }: Place): Promise<System> {
  const { copies = 1, security } = setup;
  const hosts = Array.from({ length: copies }, (_, index) => `${NET}.16.${index + 1}`);
  const tls = security === undefined ? undefined : writeCertificate(folder, hosts);
  const brokers = await Promise.all(
    hosts.map(async (host, index) => {
      const file = optionFile(`${folder}/broker-${index}.properties`, {
        ...brokerOptions(hosts, index, tls),
        'log.dirs': `${folder}/broker-${index}`,
      });
      const format = ['kafka.tools.StorageTool', 'format', '-t', CLUSTER_ID, '-c', file];
      await new Running([...JAVA, '-XX:TieredStopAtLevel=1', ...format]).done(0, BOOT_MS);
      const broker = new Running([...JAVA, ...SERVER_FLAGS, 'kafka.Kafka', file]);
      processes.add(`broker ${host}`, broker, true);
      const ended = broker.exited.then(() => Promise.reject(new Error('A broker has ended')));
      (await Promise.race([Wire.connect(`${host}:9092`, BOOT_MS), ended]))[Symbol.dispose]();
      return broker;
    }),
  );
  const client = (user: User): string =>
    optionFile(`${folder}/${user.username}.properties`, {
      'bootstrap.servers': `${hosts[0]}:9092`,
      ...(tls && {
        ...trustOf(tls),
        'security.protocol': 'SASL_SSL',
        'sasl.mechanism': 'PLAIN',
        'sasl.jaas.config': loginOf(user),
      }),
    });
  const words = [client(ADMIN), client(APPLICATION), String(copies), APPLICATION.username];
  const command = [...JAVA, '-Xms1g', '-Xmx1g', '-XX:+UseParallelGC', 'KafkaLoad', ...words];
  const load = processes.add('load', new LoadProcess(command), true);
  const pids = brokers.map(({ pid }) => pid);
  return systemOf(load, pids, BENCH_QUEUES);
}

function brokerOptions(hosts: readonly string[], index: number, tls: string | undefined) {
  const clients = `CLIENTS://${hosts[index]}:9092`;
  const controller = `${hosts[0]}:9093`;
  return {
    'node.id': index,
    'process.roles': index === 0 ? 'broker,controller' : 'broker',
    'controller.quorum.voters': `0@${controller}`,
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'CLIENTS',
    listeners: index === 0 ? `${clients},CONTROLLER://${controller}` : clients,
    'advertised.listeners': clients,
    'listener.security.protocol.map': `CONTROLLER:PLAINTEXT,CLIENTS:${tls ? 'SASL_SSL' : 'PLAINTEXT'}`,
    'min.insync.replicas': Math.min(2, hosts.length),
    'offsets.topic.replication.factor': hosts.length,
    'offsets.topic.num.partitions': 1,
    // The kernel then sizes the buffers, as it does for the other sides.
    'socket.send.buffer.bytes': -1,
    'socket.receive.buffer.bytes': -1,
    'replica.socket.receive.buffer.bytes': -1,
    ...FROZEN,
    ...(tls && securityOf(tls, index)),
  };
}

function securityOf(tls: string, index: number) {
  const keyStore = `${tls}/broker-${index}.pem`;
  const pems = ['tls.key', 'tls.crt'].map((name) => readFileSync(`${tls}/${name}`));
  writeFileSync(keyStore, Buffer.concat(pems));
  return {
    ...trustOf(tls),
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': keyStore,
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.clients.plain.sasl.jaas.config': loginOf(ADMIN, [ADMIN, APPLICATION]),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    // The controller's port has no users. No message passes through it.
    'super.users': `User:${ADMIN.username};User:ANONYMOUS`,
  };
}

const trustOf = (tls: string) => ({
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': `${tls}/ca.crt`,
});

function loginOf({ username, password }: User, accepted: readonly User[] = []): string {
  const users = accepted.map((user) => ` user_${user.username}="${user.password}"`).join('');
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  return `${module} required username="${username}" password="${password}"${users};`;
}
