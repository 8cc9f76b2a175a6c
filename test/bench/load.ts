/** Runs the load generators: `load.c`, `grpc/main.c` and the unmodified Java client. */
import { execFile, execFileSync } from 'node:child_process';
import { globSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { peer } from '../processes/java.ts';
import {
  BENCH_QUEUES,
  BENCH_TOPIC,
  commitFrame,
  eachKey,
  type Header,
  type Kind,
  LONG_DELAY_MS,
  manyTopic,
  PULL_MESSAGES,
  pullFrame,
  sendFrame,
  type User,
} from './frames.ts';
import { type Reading, takeReading, type Usage, usageBetween } from './usage.ts';

export interface Load {
  readonly perSecond: number;
  readonly messagesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly maxMs: number;
  readonly percentWithin1Ms: number;
  readonly brokerCpuUs: number;
  /** For a request, if messages travel in batches of the C load. */
  readonly usage: Usage;
  /** 0 without a proxy. */
  readonly proxyCpuUs: number;
  readonly sent: number;
  readonly answered: number;
  /** Answers that report success. */
  readonly accepted: number;
  /** Messages that consumers of the C loads have got, also before and after the measured time. */
  readonly consumed?: number;
  readonly refused: Readonly<Record<string, number>>;
}

export interface Target {
  readonly address: string;
  readonly pid: number;
  /** Servers whose CPU time counts too. */
  readonly otherPids?: readonly number[];
  /** Signs every request. Like `hasTls`, it needs the headers of OpenSSL. */
  readonly user?: User | undefined;
  readonly hasTls?: boolean;
}

export interface Shape {
  readonly connections: number;
  /** Requests in flight on each connection, or requests per second in total. */
  readonly depth?: number;
  readonly ratePerSecond?: number;
  readonly header?: Header;
  readonly bodyBytes?: number;
  /** `half`: each message is committed as soon as it is stored. */
  readonly kind?: Kind;
  /** Sends to this many topics in turn, with the names of `manyTopic`. */
  readonly topics?: number;
  /** The connections go to these hosts in turn, instead of the host of the target. */
  readonly hosts?: readonly string[];
  /** Messages in a request; `default`: as many as the client gathers by itself. */
  readonly batch?: number | 'default';
  readonly seconds: number;
  readonly warmSeconds: number;
  /** Ends the run earlier, after this many answers. */
  readonly answersMax?: number;
}

const run = promisify(execFile);
const SOURCES = fileURLToPath(new URL('.', import.meta.url));
const BUILT = fileURLToPath(new URL('./out/programs', import.meta.url));
/** The programs, and their sources in addition to driver.c. */
const generators = {
  'remoting-load': { pattern: 'load.c', flags: [] },
  'grpc-load': { pattern: 'grpc/*.c', flags: [] },
  'lite-load': { pattern: 'lite/load.c', flags: [] },
  'closed-load': { pattern: 'load.c', flags: ['-DWITH_OPENSSL', '-lssl', '-lcrypto'] },
} as const;
type Generator = keyof typeof generators;

const findSources = (pattern: string): string[] =>
  globSync(pattern, { cwd: SOURCES }).map((path) => join(SOURCES, path));

/** Compiles the generators if a source has changed since the last time. */
export function buildLoad(names: readonly Generator[] = ['remoting-load', 'grpc-load']): void {
  const changedMs = Math.max(...findSources('**/*.[ch]').map((path) => statSync(path).mtimeMs));
  mkdirSync(BUILT, { recursive: true });
  for (const name of names) {
    const { pattern, flags } = generators[name];
    const program = join(BUILT, name);
    const built = statSync(program, { throwIfNoEntry: false });
    if (built && built.mtimeMs > changedMs) continue;
    const sources = ['driver.c', pattern].flatMap(findSources);
    execFileSync('cc', ['-O2', '-D_GNU_SOURCE', '-o', program, ...sources, ...flags]);
  }
}

/** All counts, rates and CPU times refer to messages, also if they travel in batches. */
export async function sendLoad(target: Target, shape: Shape, folder: string): Promise<Load> {
  const count = typeof shape.batch === 'number' ? shape.batch : 1;
  const bound = shape.answersMax && { answersMax: Math.ceil(shape.answersMax / count) };
  const load = await generate(target, { ...shape, ...bound }, sendOptions(target, shape, folder));
  return {
    ...load,
    perSecond: load.perSecond * count,
    messagesPerSecond: load.perSecond * count,
    brokerCpuUs: load.brokerCpuUs / count,
    sent: load.sent * count,
    answered: load.answered * count,
    accepted: load.accepted * count,
  };
}

/** Like `sendLoad`, to one topic, with another unique key for each message. */
export function uniqueLoad(
  target: Target,
  shape: Shape & { readonly topic: string; readonly run: number },
  folder: string,
): Promise<Load> {
  const { header = 'json', bodyBytes = 1024, topic, run: number } = shape;
  const frame = sendFrame(header, bodyBytes, { topic, uniqueKey: eachKey(number) });
  return generate(target, shape, frameFile(folder, 'send-unique', frame));
}

function sendOptions({ user }: Target, shape: Shape, folder: string): string[] {
  const { header = 'json', bodyBytes = 1024, kind = 'plain', topics, batch } = shape;
  if (batch === 'default') throw new Error('The C load has no default size of a batch');
  const topic = topics === undefined ? BENCH_TOPIC : manyTopic(0);
  const frame = sendFrame(header, bodyBytes, { topic, kind, batch, user, uniqueKey: eachKey(0) });
  const send = frameFile(folder, 'send', frame);
  if (topics !== undefined) return [...send, '-t', String(topics)];
  if (kind !== 'half') return send;
  const [, commit = ''] = frameFile(folder, 'commit', commitFrame());
  return [...send, '-x', commit];
}

export interface Consumers {
  /** Number of consumers for each queue; each gets every message. */
  readonly perQueue: number;
  /**
   * `newest`: the consumers wait for new messages, and latency is the time from a send to its
   * arrival there. `oldest`: they read all stored messages, which ends the run, and latency is that
   * of the simultaneous sends.
   */
  readonly from: 'newest' | 'oldest';
  /** Whether each pull also commits the offset of the group, as a push consumer's does. */
  readonly commits?: boolean;
}

/** Sends and consumes at once. `messagesPerSecond` and `brokerCpuUs` refer to consumed messages. */
export function consumeLoad(
  target: Target,
  shape: Shape,
  { perQueue, from, commits = false }: Consumers,
  folder: string,
): Promise<Load> {
  const [, path = ''] = frameFile(
    folder,
    'wait',
    pullFrame({ waits: true, commits, user: target.user }),
  );
  const consumers = ['-e', path, '-g', String(perQueue), ...(from === 'oldest' ? ['-b'] : [])];
  if (commits) consumers.push('-o');
  const delay = shape.kind === 'late' ? ['-l', String(LONG_DELAY_MS)] : [];
  return generate(target, shape, [...sendOptions(target, shape, folder), ...consumers, ...delay]);
}

/** Repeatedly pulls the offsets from `first` to below `end` of every queue, 32 messages per request. */
export function pullLoad(
  target: Target,
  shape: Shape & { first: number; end: number; filters?: boolean },
  folder: string,
): Promise<Load> {
  const offsets = ['-k', String(PULL_MESSAGES), '-y', String(shape.first), '-z', String(shape.end)];
  return generate(target, shape, [
    ...frameFile(folder, 'pull', pullFrame({ ...shape, user: target.user })),
    ...offsets,
  ]);
}

function frameFile(folder: string, name: string, frame: Buffer): string[] {
  const path = join(folder, `${name}.frame`);
  writeFileSync(path, frame);
  return ['-f', path];
}

function generate(target: Target, shape: Shape, rest: readonly string[]): Promise<Load> {
  const { pid, otherPids = [], user, hasTls } = target;
  const closing = [...(user ? ['-K', user.password] : []), ...(hasTls ? ['-T'] : [])];
  if (user?.certificate !== undefined) closing.push('-C', user.certificate);
  if (closing.length > 0) buildLoad(['closed-load']);
  const servers = [pid, ...otherPids].flatMap((one) => ['-P', one]);
  const options = [...servers, '-q', BENCH_QUEUES, ...closing, ...rest];
  return runGenerator(closing.length > 0 ? 'closed-load' : 'remoting-load', target, shape, options);
}

/**
 * Sends through a proxy, or with `group` receives and acknowledges: then one request is a receive
 * with all its acks. `messagesPerSecond` and `accepted` count sends or acks with the status OK.
 */
export function grpcLoad(
  proxy: Target,
  broker: Target,
  shape: Shape & { readonly group?: string },
): Promise<Load> {
  const group = shape.group === undefined ? [] : ['-g', shape.group];
  const options = ['-X', proxy.pid, '-P', broker.pid, '-t', BENCH_TOPIC, ...group];
  return runGenerator('grpc-load', proxy, shape, options);
}

export async function runGenerator(
  name: Generator,
  { address, pid, otherPids = [] }: Target,
  shape: Shape,
  rest: readonly (string | number)[],
): Promise<Load> {
  const [host = '', port = ''] = address.split(':');
  const pace =
    shape.ratePerSecond === undefined ? ['-d', shape.depth ?? 1] : ['-r', shape.ratePerSecond];
  const time = ['-c', shape.connections, '-s', shape.seconds, '-W', shape.warmSeconds];
  const bound = shape.answersMax === undefined ? [] : ['-n', shape.answersMax];
  const to = (shape.hosts ?? [host]).flatMap((one) => ['-a', one]);
  const options = [...to, '-p', port, ...time, ...pace, ...bound, ...rest].map(String);
  const running = run(join(BUILT, name), options);
  const readings: Reading[] = [];
  createInterface(running.child.stdout as NodeJS.ReadableStream).on('line', (line) => {
    if (line === 'begin' || line === 'end') readings.push(takeReading([pid, ...otherPids]));
  });
  const { stdout } = await running;
  const printed = JSON.parse(stdout.slice(stdout.indexOf('{'))) as Omit<Load, 'usage'>;
  const load = { ...printed, usage: usageBetween(readings, printed.messagesPerSecond) };
  // The first calls of a cold proxy may all time out, so its parts check this themselves.
  if (load.accepted > 0 || load.sent === 0 || name === 'grpc-load') return load;
  throw new Error(`No request of the load was accepted: ${stdout}`);
}

export interface ClientLoad {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly sent: number;
  readonly answered: number;
  readonly failed: number;
}

/** Sends through the unmodified Java client, which finds the broker through its name server. */
export function clientLoad(nameServer: string, shape: Shape, folder: string): Promise<ClientLoad> {
  const pace =
    shape.ratePerSecond === undefined
      ? `inflight=${shape.depth ?? 1}`
      : `rate=${shape.ratePerSecond}`;
  return runClient(
    [
      'LoadClient',
      `namesrv=${nameServer}`,
      `topic=${BENCH_TOPIC}`,
      `clients=${shape.connections}`,
      pace,
      `seconds=${shape.seconds}`,
      `warm=${shape.warmSeconds}`,
    ],
    folder,
  );
}

/** Like `pullLoad`, through the unmodified Java client. `cores`: what the client itself used. */
export function clientPullLoad(
  nameServer: string,
  { end, warmSeconds, seconds }: Pick<Shape, 'seconds' | 'warmSeconds'> & { end: number },
  folder: string,
): Promise<{ readonly perSecond: number; readonly cores: number }> {
  const numbers = [end, warmSeconds, seconds].map(String);
  return runClient(['BacklogClient', nameServer, BENCH_TOPIC, ...numbers], folder);
}

async function runClient<T>(command: readonly string[], folder: string): Promise<T> {
  const client = peer(['client', ...command], { folder });
  await client.done();
  const line = client.output.split('\n').find((text) => text.startsWith('{'));
  if (line === undefined) throw new Error(`${command[0]} printed no figures: ${client.tail()}`);
  return JSON.parse(line) as T;
}
