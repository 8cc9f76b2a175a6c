/**
 * A test's side of its cluster. The servers run in two other processes (`main.ts`), so this side loads
 * none of their code, and the test's fake timers and mocks do not reach them.
 *
 * The cluster keeps the test's process alive only during a call. When that process ends, the cluster
 * ends too.
 */
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import { inspect } from 'node:util';
import type { ReceivedMessage } from '../client/mod.ts';
import { CommandError } from '../runtime/command/mod.ts';
import { type Addresses, type HostCalls, Line, LineClosed, type TestCalls } from './line.ts';
import type { Duration, TestClusterOptions } from './options.ts';
import { forkServers, whenEnded } from './processes.ts';
import { type ManifestText, settingsOf } from './settings.ts';

/** A name server, a broker and a proxy on free ports of 127.0.0.1. Its calls run one after another. */
export interface TestCluster extends AsyncDisposable {
  /** `host:port` of the name server, for Gantry's client and for remoting clients. */
  readonly nameServers: string;
  /** `host:port` of the proxy, for gRPC clients. */
  readonly endpoints: string;
  /** The URL of the proxy's HTTP interface, without a path. */
  readonly httpUrl: string;
  /**
   * Moves the broker's clock ahead. It stops at each time at which something is due, and waits until
   * the consumers have handled that. So one call can pass several retries.
   */
  advance(duration: Duration): Promise<void>;
  /** Kills the broker's process, as a crash does. Its store stays. */
  killBroker(): Promise<void>;
  /** Starts a killed broker on the same port and store. Resolves when it takes sends, and its consumers are back. */
  startBroker(): Promise<void>;
  /**
   * The broker stores the next send, or the next one to `topic`, and then cuts the connection without
   * an answer. Each call loses one answer.
   */
  loseAnswer(options?: { readonly topic?: string }): Promise<void>;
  /** The messages that consumers can see in a topic, oldest first. It consumes none of them. */
  messages(topic: string): Promise<ReceivedMessage[]>;
  /** The dead letters of a consumer group, oldest first. */
  deadLetters(group: string): Promise<ReceivedMessage[]>;
  /** Ends the servers and removes their files. `await using` calls it. */
  close(): Promise<void>;
}

/** How much of the servers' last output explains their unexpected end. */
const OUTPUT_LENGTH_MAX = 4000;

/** Resolves when the cluster has its topics and takes sends. */
export function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  return startWithManifests(options, []);
}

/** `texts` are manifests that have been read already. */
export async function startWithManifests(
  options: TestClusterOptions,
  texts: readonly ManifestText[],
): Promise<TestCluster> {
  const settings = settingsOf(options, texts);
  const host = new HostProcess(settings.logs);
  try {
    return clusterOf(host, await host.call('start', settings));
  } catch (error) {
    await host.close();
    throw error;
  }
}

function clusterOf(host: HostProcess, addresses: Addresses): TestCluster {
  return {
    ...addresses,
    advance: (duration) => host.call('advance', duration),
    killBroker: () => host.call('killBroker'),
    startBroker: () => host.call('startBroker'),
    loseAnswer: async (options = {}) => await host.call('loseAnswer', topicOf(options)),
    messages: (topic) => host.call('messages', topic),
    deadLetters: (group) => host.call('deadLetters', group),
    close: () => host.close(),
    [Symbol.asyncDispose]: () => host.close(),
  };
}

/** A slip must not be taken for "any topic". */
function topicOf(options: { readonly topic?: string }): string | undefined {
  const isRight =
    typeof options === 'object' && Object.keys(options).every((key) => key === 'topic');
  if (isRight) return options.topic;
  const message = `Cannot lose an answer: the options are ${inspect(options)}, expected { topic } or none`;
  throw new CommandError('Usage', message);
}

class HostProcess {
  readonly #child: ChildProcess;
  readonly #line: Line<HostCalls>;
  readonly #ended: Promise<void>;
  #output = '';
  #waiting = 0;
  #isClosed = false;

  constructor(showsLogs: boolean) {
    this.#child = forkServers('host');
    this.#ended = whenEnded(this.#child);
    const calls: TestCalls = { turn: () => new Promise((resolve) => void setImmediate(resolve)) };
    this.#line = new Line(this.#child, calls);
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#output = (this.#output + text).slice(-OUTPUT_LENGTH_MAX);
      if (showsLogs) process.stderr.write(text);
    });
  }

  readonly call: Line<HostCalls>['call'] = (name, ...values) =>
    this.#keepAlive(this.#line.call(name, ...values)).catch(async (error: unknown) => {
      if (!(error instanceof LineClosed)) throw error;
      await this.#keepAlive(this.#ended);
      const why = this.#isClosed
        ? 'the test cluster is closed'
        : `its servers have ended\n${this.#output}`;
      throw new Error(`Cannot call ${name}: ${why}`, { cause: error });
    });

  close(): Promise<void> {
    this.#isClosed = true;
    this.#line.close();
    return this.#keepAlive(this.#ended);
  }

  async #keepAlive<T>(work: Promise<T>): Promise<T> {
    const child = this.#child;
    const handles = [child, child.channel, child.stderr as Socket | null];
    if (this.#waiting++ === 0) for (const handle of handles) handle?.ref();
    try {
      return await work;
    } finally {
      if (--this.#waiting === 0) for (const handle of handles) handle?.unref();
    }
  }
}
