/** `gantry up --test`: runs a test cluster in the foreground, for tests in any language. */
import { readFileSync } from 'node:fs';
import { CommandError } from '../../runtime/command/mod.ts';
import { decodeFile } from '../../runtime/mod.ts';
import { serveControls, startWithManifests, type TestTopic } from '../../testing/mod.ts';
import { readBytes } from '../configuration.ts';

export interface UpTestOptions {
  readonly file?: string | undefined;
  readonly topic?: readonly string[] | undefined;
  readonly brokerOption?: readonly string[] | undefined;
  readonly proxyOption?: readonly string[] | undefined;
  readonly handlerWaitMs?: string | undefined;
  readonly owner?: string | undefined;
}

const OWNER_POLL_MS = 200;

/** Prints one line of JSON when the cluster takes sends. Resolves when nothing of it is left. */
export async function upTest(options: UpTestOptions): Promise<void> {
  const { brokerOption, file, handlerWaitMs, proxyOption, topic = [] } = options;
  const ended = Promise.withResolvers<void>();
  using _watch = watchOwner(options.owner, ended.resolve);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => ended.resolve());
  const manifests = file === undefined ? [] : [{ file, text: readManifests(file) }];
  await using cluster = await startWithManifests(
    {
      topics: Object.fromEntries(topic.map(topicOf)),
      broker: configOf('--broker-option', brokerOption),
      proxy: configOf('--proxy-option', proxyOption),
      ...(handlerWaitMs !== undefined && { handlerWaitMs: Number(handlerWaitMs) }),
    },
    manifests,
  );
  const controls = await serveControls(cluster);
  const { endpoints, httpUrl, nameServers } = cluster;
  const addresses = { nameServers, endpoints, httpUrl, controlUrl: controls.url };
  process.stdout.write(`${JSON.stringify(addresses)}\n`);
  await Promise.race([ended.promise, controls.stopped]);
  controls.close();
}

/** The owner is the parent process, unless the option names another. */
function watchOwner(option: string | undefined, onGone: () => void): Disposable {
  const parent = process.ppid;
  const pid = Number(option ?? parent);
  if (option !== undefined && !(Number.isInteger(pid) && pid > 0 && isRunning(pid))) {
    throw new CommandError('Usage', `--owner is "${option}", expected the id of a running process`);
  }
  return setInterval(() => {
    if (pid === parent ? process.ppid !== parent : !isRunning(pid)) onGone();
  }, OWNER_POLL_MS);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function readManifests(file: string): string {
  return decodeFile(file === '-' ? readFileSync(0) : readBytes(file));
}

/** The schema of topics checks the type. */
function topicOf(text: string): [string, TestTopic] {
  const [name = '', ...type] = text.split(':');
  return [name, (type.length === 0 ? {} : { messageType: type.join(':') }) as TestTopic];
}

function configOf(option: string, assignments: readonly string[] = []): Record<string, string> {
  return Object.fromEntries(
    assignments.map((text) => {
      const at = text.indexOf('=');
      if (at < 1) throw new CommandError('Usage', `${option} is "${text}", expected key=value`);
      return [text.slice(0, at), text.slice(at + 1)];
    }),
  );
}
