/**
 * Other people's clients with access keys and TLS. Each is a Normal user with only the rules that
 * the guide names. The remoting clients for Go, Python and Node have no TLS, so their servers are
 * permissive. Rust has no remoting client by Apache.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { ADMIN } from '../cluster/spec.ts';
import { Driver, LANGUAGES } from '../grpc-clients/driver.ts';
import { runMqadmin } from '../processes/java.ts';
import {
  addApplication,
  closedSpec,
  PASSWORD,
  refusalsOf,
  remotingProxyOf,
} from './closed-cluster.ts';
import { ClientPrograms, type Language } from './programs.ts';

/** Only the user of this name has a rule for it. */
const FOREIGN_TOPIC = 'foreign';
const enforcing = await ProcessCluster.make(closedSpec('enforcing'));
const permissive = await ProcessCluster.make(closedSpec('permissive'));
const authorityFile = `${enforcing.folder}/ca.pem`;
const JAVA_WITH_TLS = [
  '-Xmx256m -Dtls.enable=true -Dtls.test.mode.enable=false -Dtls.client.authServer=true',
  `-Dtls.client.trustCertPath=${authorityFile}`,
].join(' ');
const WRONG_PASSWORD = /check signature failed|signature is wrong/;
const NO_RULE = new RegExp(`no permission to access Topic:${FOREIGN_TOPIC}`);

/** One client in one way. Its user, topic and group have the same name. */
interface Client {
  readonly name: string;
  readonly servers: ProcessCluster;
  sendAndConsume(): Promise<void>;
  /** Rejects with what the client says about a refusal. */
  readonly send: (password: string, topic: string) => Promise<unknown>;
}

function folderOf(servers: ProcessCluster, name: string): string {
  const folder = `${servers.folder}/clients/${name}`;
  mkdirSync(`${folder}/client/conf`, { recursive: true });
  return folder;
}

function remoting(name: string, language: Language, servers: ProcessCluster, to: string): Client {
  const programs = (password: string) =>
    new ClientPrograms(to, folderOf(servers, name), {
      ACCESS_KEY: name,
      SECRET_KEY: password,
      PEER_JAVA: JAVA_WITH_TLS,
    });
  return {
    name,
    servers,
    async sendAndConsume() {
      await programs(PASSWORD).send(language, name, 'red', 'one', 'again');
      await using receiver = programs(PASSWORD).consume(language, name, name);
      await receiver.received('one 0', 'again 1');
    },
    send: (password, topic) => programs(password).send(language, topic, 'red', 'refused'),
  };
}

function grpc(language: (typeof LANGUAGES)[number]): Client {
  const name = `grpc-${language}`;
  // Python and Node read the first file, and Rust the second. Java and Go trust every server.
  const trust = { GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: authorityFile, SSL_CERT_FILE: authorityFile };
  const start = (password: string) =>
    new Driver(language, enforcing.server('proxy0').address, folderOf(enforcing, name), {
      timeoutSeconds: 30,
      variables: { ACCESS_KEY: name, SECRET_KEY: password, ...trust },
    });
  const send = async (driver: Driver, topic: string, body: string) => {
    await driver.run('producer', topic);
    await driver.run('send', topic, body, 'red', '-', '-');
  };
  return {
    name,
    servers: enforcing,
    async sendAndConsume() {
      await using driver = start(PASSWORD);
      await send(driver, name, 'one');
      await driver.run('simple', name, '*');
      while (driver.events('got', name).length === 0) await driver.run('receive', name, 30);
      await driver.run('ack', name, 'one');
      await driver.run('close', name);
    },
    async send(password, topic) {
      await using driver = start(password);
      await send(driver, topic, 'refused');
    },
  };
}

function mqadmin(user: string, password: string, words: string): Promise<string> {
  const folder = folderOf(enforcing, `${user}-${password}`);
  writeFileSync(`${folder}/client/conf/tools.yml`, `accessKey: ${user}\nsecretKey: ${password}\n`);
  const command = [...words.split(' '), '-n', enforcing.nameServers];
  return runMqadmin(command, { folder, env: { PEER_JAVA: JAVA_WITH_TLS } });
}

const tool: Client = {
  name: 'mqadmin',
  servers: enforcing,
  async sendAndConsume() {
    await this.send(PASSWORD, 'mqadmin');
    const consume = 'consumeMessage -t mqadmin -g mqadmin';
    expect(await mqadmin('mqadmin', PASSWORD, consume)).toContain('BODY: hello');
  },
  async send(password, topic) {
    const output = await mqadmin('mqadmin', password, `sendMessage -t ${topic} -p hello`);
    if (!output.includes('SEND_OK')) throw new Error(output);
  },
};

const clients: readonly Client[] = [
  remoting('remoting-java', 'java', enforcing, enforcing.nameServers),
  remoting('remoting-java-by-proxy', 'java', enforcing, remotingProxyOf(enforcing)),
  ...(['go', 'python', 'node'] as const).map((language) =>
    remoting(`remoting-${language}-without-tls`, language, permissive, permissive.nameServers),
  ),
  ...LANGUAGES.map(grpc),
  tool,
];

beforeAll(async () => {
  await Promise.all([enforcing.heal(), permissive.heal()]);
  for (const servers of [enforcing, permissive]) await addApplication(servers, FOREIGN_TOPIC);
  for (const { name, servers } of clients) await addApplication(servers, name);
});

afterAll(async () => {
  await Promise.all([enforcing, permissive].map((servers) => servers[Symbol.asyncDispose]()));
});

/** The libraries at the same time, and then the impatient mqadmin. Returns what has failed. */
async function failuresOf(play: (client: Client) => Promise<void>): Promise<string[]> {
  const failures: string[] = [];
  const playOne = (client: Client) =>
    play(client).catch((error: unknown) => failures.push(`${client.name}: ${String(error)}`));
  await Promise.all(clients.filter((client) => client !== tool).map(playOne));
  await playOne(tool);
  return failures;
}

/** Most libraries hide the reason from the application. The audit log has it. */
async function requireRefusal(
  { name, servers, send }: Client,
  [password, topic]: readonly [string, string],
  reason: RegExp,
): Promise<void> {
  const said = await send(password, topic).then(() => undefined, String);
  if (said === undefined) throw new Error('It has sent the message');
  const logged = () => refusalsOf(servers).filter((line) => line.includes(`"user":"${name}"`));
  await vi.waitFor(() => expect([said, ...logged()].join('\n')).toMatch(reason), 10_000);
}

test('each client sends and consumes, and none of its requests is refused', async () => {
  expect(await failuresOf((client) => client.sendAndConsume())).toEqual([]);
  expect([...refusalsOf(enforcing), ...refusalsOf(permissive)]).toEqual([]);
});

test('each client is refused with a wrong password', async () => {
  const play = (client: Client) =>
    requireRefusal(client, ['wrong-password', client.name], WRONG_PASSWORD);
  expect(await failuresOf(play)).toEqual([]);
});

test('each client is refused on a topic without a rule', async () => {
  const play = (client: Client) => requireRefusal(client, [PASSWORD, FOREIGN_TOPIC], NO_RULE);
  expect(await failuresOf(play)).toEqual([]);
});

test('mqadmin changes the broker and the name server as the administrator', async () => {
  const remove = `deleteTopic -c DefaultCluster -t ${FOREIGN_TOPIC}`;
  const output = await mqadmin(ADMIN.accessKey, ADMIN.secretKey, remove);
  expect(output).toMatch(/from cluster \[DefaultCluster\] success.*from NameServer success/s);
});
