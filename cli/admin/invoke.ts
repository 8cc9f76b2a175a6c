/** Runs a command of `gantry admin` in a terminal. */
import { readFileSync } from 'node:fs';
import { isTopicMissing } from '../../admin/mod.ts';
import { withCredentials, withTls } from '../../client/mod.ts';
import { clustersOf, findSupervisor, type Security, type StateFolder } from '../../local/mod.ts';
import { CommandError, calledAs, explain } from '../../runtime/command/mod.ts';
import {
  type Clock,
  type Facts,
  type Log,
  type Runtime,
  requireAsciiValues,
  sleep,
  type Timer,
} from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { localSecurity, securityIn } from '../connect-as.ts';
import { type OutputForm, Progress, print } from '../output.ts';
import {
  doubtNotFound,
  explained,
  findAbsence,
  findNearTopic,
  type TargetCluster,
} from './error-advice.ts';
import type { Invocation } from './invocation.ts';
import { chooseNameServers, type NameServerOptions } from './name-server-choice.ts';
import { PERIOD_MS, type Screen, watch } from './watching.ts';

export interface ConnectionOptions extends NameServerOptions {
  readonly output: OutputForm;
  readonly tls?: string;
  readonly certificate?: string;
  readonly certificateKey?: string;
  /** A server's configuration file. The command uses its TLS settings and administrator credentials. */
  readonly connectAs?: string;
  /** Repeats the command at this interval in milliseconds; `true` for the default interval. */
  readonly watch?: number | true;
}

/** After this time without output, the waiting message is shown again. */
const QUIET_MS = 250;

export async function invoke(
  options: ConnectionOptions,
  body: (invocation: Invocation) => Promise<void>,
): Promise<void> {
  const choice = chooseNameServers(options, process.env);
  const invocation = new TerminalInvocation(choice.addresses, options);
  const target = { addresses: choice.addresses, state: options.state };
  const { runtime } = invocation;
  const withAdvice = async (error: unknown): Promise<unknown> => {
    if (!isTopicMissing(error)) {
      return doubtNotFound(explained(error, choice, invocation.gantry), runtime, target);
    }
    const [absence, near] = await Promise.all([
      findAbsence(runtime, target),
      findNearTopic(runtime, choice.addresses, error),
    ]);
    return explained(error, { ...choice, absence, near }, invocation.gantry);
  };
  try {
    await untilStarted(target, {
      clock: runtime.clock,
      wait: (text) => invocation.wait(text),
    });
    if (options.watch === undefined) await body(invocation);
    else {
      await watch(invocation, body, {
        periodMs: options.watch === true ? PERIOD_MS : options.watch,
        screen: terminalScreen,
        explain: async (error) => explain(await withAdvice(error)),
      });
    }
  } catch (error) {
    throw await withAdvice(error);
  } finally {
    invocation.stopWaiting();
  }
  // Exit explicitly, because a hanging broker could keep a connection and this process alive.
  process.stdout.write('', () => process.exit());
}

const terminalScreen: Screen = {
  get rows() {
    return process.stdout.isTTY ? process.stdout.rows : undefined;
  },
  write: (text) => {
    process.stdout.write(text);
  },
};

export class TerminalInvocation implements Invocation {
  readonly runtime: Runtime;
  readonly nameServers: readonly string[];
  readonly form: OutputForm;
  readonly gantry = calledAs();
  readonly #progress = new Progress();
  readonly #interrupted = new AbortController();
  #waitedFor: string | undefined;
  #quiet: Timer | undefined;

  constructor(nameServers: readonly string[], options: ConnectionOptions) {
    this.nameServers = nameServers;
    this.form = options.output;
    const runtime = nodeRuntime({ log: noteLog((text) => this.note(text)) });
    const { tls, credentials } = securityOf(nameServers, options);
    const signing = signedIn(
      credentials === undefined ? runtime : withCredentials(runtime, credentials),
      options,
    );
    this.runtime = tls === undefined ? signing : withTls(signing, tls);
    process.stdout.on('error', (error: NodeJS.ErrnoException) => {
      // EPIPE means that the reader of the output, such as `head`, has read enough.
      if (error.code !== 'EPIPE') throw error;
      this.#interrupted.abort();
    });
  }

  print(text: string): void {
    this.#progress.end();
    if (!process.stdout.destroyed) print(text);
    this.#waitQuietly();
  }

  note(text: string): void {
    this.#progress.line(text);
    this.#waitQuietly();
  }

  wait(text: string): void {
    this.#waitedFor = text;
    this.#progress.wait(text);
  }

  interruption(): AbortSignal {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => {
        this.#interrupted.abort();
      });
    }
    return this.#interrupted.signal;
  }

  stopWaiting(): void {
    this.#waitedFor = undefined;
    this.#quiet?.cancel();
    this.#progress.end();
  }

  #waitQuietly(): void {
    this.#quiet?.cancel();
    const text = this.#waitedFor;
    if (text === undefined) return;
    this.#quiet = this.runtime.clock.after(QUIET_MS, () => this.#progress.wait(text));
  }
}

/** Chooses the TLS settings and credentials. For a local cluster, the user is the administrator. */
function securityOf(
  nameServers: readonly string[],
  { certificate, certificateKey: key = certificate, connectAs, tls, state }: ConnectionOptions,
): Security {
  const local = clustersOf(state).find(
    (folder) =>
      folder.findRunning() !== undefined &&
      folder.findDesired()?.nameServers.includes(nameServers[0] ?? ''),
  );
  const known = connectAs === undefined ? local && localSecurity(local) : securityIn(connectAs);
  const security = { ...known, ...(tls !== undefined && { tls: { trusted: readPem(tls) } }) };
  if (key === undefined) return security;
  if (certificate === undefined) {
    throw new CommandError('Usage', 'Cannot use --certificate-key: expected --certificate too');
  }
  return { ...security, tls: { ...security.tls, certificateFile: certificate, keyFile: key } };
}

/** Takes credentials from the environment. Arguments would be visible to other users. */
function signedIn(runtime: Runtime, { certificate }: ConnectionOptions): Runtime {
  const { GANTRY_ACCESS_KEY: accessKey, GANTRY_SECRET_KEY: secretKey } = process.env;
  const tokenFile = process.env['GANTRY_TOKEN_FILE'] || undefined;
  if (accessKey && (secretKey || tokenFile || certificate)) {
    return withCredentials(runtime, { accessKey, secretKey, tokenFile });
  }
  if (!accessKey && !secretKey && !tokenFile) return runtime;
  const expected =
    'both GANTRY_ACCESS_KEY and GANTRY_SECRET_KEY, or neither. GANTRY_TOKEN_FILE or --certificate may replace GANTRY_SECRET_KEY';
  throw new CommandError('Usage', `Cannot sign in: expected ${expected}`);
}

function readPem(file: string): string {
  try {
    return requireAsciiValues(readFileSync(file), file);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new CommandError('NotFound', `Cannot read the authorities for --tls: ${reason}`, {
      cause,
    });
  }
}

/** Sends the client's log to standard error, so that it does not mix with the results. */
function noteLog(note: (text: string) => void, above: Facts = {}): Log {
  const line = (sentence: string, facts: Facts = {}): void => {
    // A client's problem also fails the command or reaches its `onError`, which says it again.
    if ('nextStep' in facts) return;
    const shown = Object.entries({ ...above, ...facts }).map(([name, value]) => {
      return ` ${name}=${value instanceof Error ? value.message : String(value)}`;
    });
    note(`${sentence}${shown.join('')}`);
  };
  return {
    info: () => undefined,
    warn: line,
    error: line,
    with: (facts) => noteLog(note, { ...above, ...facts }),
  };
}

const WAIT_MAX_MS = 3000;
const POLL_MS = 50;

interface WaitOptions {
  readonly clock: Clock;
  readonly wait: (text: string) => void;
  /** Lists the pods that are starting. By default, asks the supervisors of the target cluster. */
  readonly starting?: () => Promise<readonly string[]>;
}

/**
 * Waits briefly for the starting pods of a local cluster, so that a command does not fail right after a
 * pod was killed or started.
 */
export async function untilStarted(
  target: TargetCluster,
  { clock, wait, starting = () => startingPods(target) }: WaitOptions,
): Promise<void> {
  const untilMs = clock.monotonicMs() + WAIT_MAX_MS;
  for (;;) {
    const pods = await starting();
    if (pods.length === 0 || clock.monotonicMs() >= untilMs) return;
    wait(`Waiting for ${pods.join(', ')}`);
    await sleep(clock, POLL_MS);
  }
}

async function startingPods({ addresses, state }: TargetCluster): Promise<string[]> {
  const clusters = clustersOf(state).filter((folder) => {
    return folder.findDesired()?.nameServers.some((address) => addresses.includes(address));
  });
  return (await Promise.all(clusters.map(startingPodsOf))).flat();
}

async function startingPodsOf(folder: StateFolder): Promise<string[]> {
  try {
    const status = await (await findSupervisor(folder))?.ask({ want: 'status' });
    return (status?.pods ?? []).filter((pod) => pod.state === 'starting').map(({ name }) => name);
  } catch (error) {
    // Ignore a cluster that is going down, because the command itself will notice that.
    if (error instanceof CommandError) return [];
    throw error;
  }
}
