/**
 * Runs the user's own `kubectl` as a child process, so that all its contexts and login methods
 * work. Arguments are passed as a list, without a shell.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import {
  CommandError,
  calledAs,
  type ExitName,
  PLUGIN,
  quoted,
} from '../../runtime/command/mod.ts';

/** Options that `kubectl` has for every command, and that are passed on to it. */
export interface KubectlOptions {
  readonly namespace?: string | undefined;
  readonly context?: string | undefined;
  readonly kubeconfig?: string | undefined;
}

export interface Kubectl {
  /** Returns the output of a command. If `kubectl` fails, throws an error with its message. */
  run(args: readonly string[]): Promise<string>;
  /** Starts a command whose output is read while it runs. */
  start(args: readonly string[], stdio: SpawnOptions['stdio']): ChildProcess;
  /** Formats one of our commands with the options that select the same Kubernetes cluster. */
  hint(command: string): string;
}

/** If `kubectl` runs longer than this, its stderr is shown, because it may be asking for a login. */
const QUIET_MS = 2_000;

export function findKubectl(options: KubectlOptions, program = 'kubectl'): Kubectl {
  const given = Object.entries({
    kubeconfig: options.kubeconfig,
    context: options.context,
    namespace: options.namespace,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}=${value}`]));
  const start: Kubectl['start'] = (args, stdio) => spawn(program, [...given, ...args], { stdio });
  return {
    start,
    run: (args) => outputOf(start(args, ['inherit', 'pipe', 'pipe'])),
    hint: (command) => [ownName(), command, ...given.map(quoted)].join(' '),
  };
}

function ownName(): string {
  return calledAs() === PLUGIN ? PLUGIN : `${calledAs()} kubernetes`;
}

async function outputOf(child: ChildProcess): Promise<string> {
  const output: Buffer[] = [];
  const errors = new LateErrors();
  child.stdout?.on('data', (bytes: Buffer) => output.push(bytes));
  child.stderr?.on('data', (bytes: Buffer) => errors.add(bytes.toString('utf8')));
  try {
    const code = await exitOf(child);
    if (code !== 0) throw explainKubectl(errors.text);
  } finally {
    errors.end();
  }
  return Buffer.concat(output).toString('utf8');
}

/** The exit code, once all output was read; 130 after a signal. */
export function exitOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.on('close', (code) => resolve(code ?? 130));
    child.on('error', (cause: NodeJS.ErrnoException) => {
      const why =
        cause.code === 'ENOENT'
          ? 'it is not installed, or not on the PATH: https://kubernetes.io/docs/tasks/tools'
          : cause.message;
      reject(new CommandError('Unavailable', `Cannot run kubectl: ${why}`, { cause }));
    });
  });
}

class LateErrors {
  text = '';
  #shown = 0;
  #isLate = false;
  readonly #timer = setTimeout(() => {
    this.#isLate = true;
    this.#show();
  }, QUIET_MS);

  add(text: string): void {
    this.text += text;
    if (this.#isLate) this.#show();
  }

  end(): void {
    clearTimeout(this.#timer);
  }

  #show(): void {
    process.stderr.write(this.text.slice(this.#shown));
    this.#shown = this.text.length;
  }
}

interface Meaning {
  readonly pattern: RegExp;
  readonly exit: ExitName;
  /** What to do about the error, if the message of `kubectl` does not say so. */
  readonly remedy?: string;
}

/** Known error messages of `kubectl`. The first match applies. */
const MEANINGS: readonly Meaning[] = [
  {
    pattern: /doesn't have a resource type "[a-z]+"|no matches for kind/,
    exit: 'NotFound',
    remedy:
      'The kinds of Gantry are not installed there: install the operator, or choose another Kubernetes with --context',
  },
  {
    pattern:
      /\(NotFound\)|context "[^"]*" does not exist|context was not found|no such file or directory/,
    exit: 'NotFound',
  },
  {
    pattern: /\(Forbidden\)/,
    exit: 'Rejected',
    remedy:
      'It takes the ClusterRole `view` in the namespace to look at clusters, and `edit` to change them',
  },
  { pattern: /\(Unauthorized\)|must be logged in/, exit: 'Rejected' },
  {
    pattern:
      /Unable to connect|connection to the server|connection refused|no such host|i\/o timeout|deadline exceeded|handshake timeout|\(ServiceUnavailable\)/,
    exit: 'Unreachable',
    remedy: '`kubectl cluster-info` shows which API server is asked; --context chooses another',
  },
  { pattern: /^Error from server/m, exit: 'Rejected' },
];

/** Matches the log lines of `kubectl` itself, which are repeated for each attempt. */
const LOG_LINE = /^[EWI]\d{4} .*\n?/gm;

function explainKubectl(said: string): CommandError {
  const text = said.replaceAll(LOG_LINE, '').trim() || said.trim() || 'it ended without a word';
  const meaning = MEANINGS.find((one) => one.pattern.test(text));
  const remedy = meaning?.remedy === undefined ? '' : `\n${meaning.remedy}`;
  return new CommandError(meaning?.exit ?? 'Failed', `kubectl failed: ${text}${remedy}`);
}
