/** Starts the Java servers, tools and clients of `test/java`. Run `test/java/install` first. */
import { fileURLToPath } from 'node:url';
import { type BrokerPlace, type BrokerProcess, ready } from './broker-process.ts';
import { Running } from './running.ts';

const PEER = fileURLToPath(new URL('../java/peer', import.meta.url));

/** Ten seconds of computing, which take minutes on a busy machine. */
const BOOT_MS = 240_000;
/** A broker that is killed before it has stopped leaves another store than the test expects. */
const BROKER_STOP_MS = 120_000;
const TOO_SLOW = /Remoting(?:Timeout|Connect|TooMuchRequest)Exception/;
const ATTEMPTS_MAX = 5;

interface Surroundings {
  /** The folder for the logs and stores of clients and servers. */
  readonly folder: string;
  readonly nameServer?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly namespace?: string | undefined;
  /** Where tools write files without a path; by default where the test runs. */
  readonly cwd?: string;
}

/** Runs any `peer` command; its process becomes the Java process. */
export function peer(
  command: readonly string[],
  { folder, nameServer, env, namespace, cwd }: Surroundings,
): Running {
  const servers = nameServer === undefined ? {} : { PEER_NAMESRV: nameServer };
  return new Running([PEER, ...command], {
    env: { PEER_RUN: folder, ...servers, ...env },
    namespace,
    ...(command[0] === 'broker' && { stopTimeoutMs: BROKER_STOP_MS }),
    ...(cwd !== undefined && { cwd }),
  });
}

/**
 * Runs a command that may be repeated, and returns its output, also if it has failed. The tool's
 * limit of three seconds is fixed, and can be too short for a new JVM on a busy machine.
 */
export async function runMqadmin(
  words: readonly string[],
  surroundings: Surroundings,
): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    await using tool = peer(['mqadmin', ...words], surroundings);
    await tool.exited;
    if (attempt === ATTEMPTS_MAX || !TOO_SLOW.test(tool.output)) return tool.output;
  }
}

export async function startJavaNameServer(
  address: string,
  folder: string,
  jars: 'server' | 'newer' = 'server',
): Promise<Running> {
  const env = { PEER_HEAP: '-Xmx128m', PEER_JARS: jars };
  const server = peer(['namesrv', '--listen', address], { folder, env });
  await server.seen(/boot success/, BOOT_MS);
  return server;
}

/** Like `startJavaBroker`, with RocketMQ 5.5.1. */
export function startNewerBroker(place: BrokerPlace): Promise<BrokerProcess> {
  return startJavaBroker(place, undefined, 'newer');
}

/** The store is `store/` in the folder of `place`, because `peer` calls the server's folder so. */
export async function startJavaBroker(
  place: BrokerPlace,
  heap = '-Xmx512m',
  jars: 'server' | 'older' | 'newer' = 'server',
): Promise<BrokerProcess> {
  const { address, folder, nameServer = '127.0.0.1:1', options = {} } = place;
  const pairs = Object.entries(options).map(([key, value]) => `${key}=${value}`);
  const paths = [
    `storePathRootDir=${folder}/store`,
    `storePathCommitLog=${folder}/store/commitlog`,
  ];
  const env = { PEER_HEAP: `${heap} -XX:MaxDirectMemorySize=1g`, PEER_JARS: jars };
  const command = ['broker', '--listen', address, ...paths, ...pairs];
  const server = peer(command, { folder: `${folder}/java`, nameServer, env });
  // On a busy machine a minute is not enough.
  await server.seen(/boot success/, 180_000).catch(async (error: unknown) => {
    await server.stop('SIGKILL');
    throw error;
  });
  return ready(server, place);
}
