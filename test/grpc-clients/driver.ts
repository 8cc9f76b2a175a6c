/**
 * Controls the driver of one language: a process that runs commands with that language's client
 * library. README.md describes the lines that pass between the two.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { createInterface } from 'node:readline';
import { isAtLeast } from '../levels/level.ts';
import { endLater } from '../processes/leftovers.ts';

export const CACHE = `${process.env['GANTRY_PEER_CACHE'] ?? `${homedir()}/.cache/gantry-peer`}/grpc`;
const LOG_CHARACTERS_MAX = 3000;

const programs = {
  java: [
    'java',
    '-Xmx2g',
    '-XX:TieredStopAtLevel=1',
    '-Duser.home=.',
    '-cp',
    `${CACHE}/java:${CACHE}/java/*`,
    'Driver',
  ],
  go: [`${CACHE}/go/driver`],
  python: ['python3', '-B', `${import.meta.dirname}/python/driver.py`],
  node: [process.execPath, `${import.meta.dirname}/node/driver.ts`],
  rust: [`${CACHE}/rust/driver`],
} as const;

export type Language = keyof typeof programs;
/** Compiling the library for Rust takes five minutes, so only the release level uses it. */
export const LANGUAGES = (Object.keys(programs) as Language[]).filter(
  (language) => isAtLeast('release') || language !== 'rust',
);

/** A message as the library has shown it to the application. */
export interface Delivery {
  readonly body: string;
  readonly id: string;
  readonly attempt: number;
  readonly tag: string;
  /** The message group, or the lite topic. */
  readonly group: string;
  readonly keys: string;
  readonly colour: string;
  readonly atMs: number;
}

interface DriverOptions {
  readonly timeoutSeconds?: number;
  /** With ACCESS_KEY and SECRET_KEY, the library signs and uses TLS. */
  readonly variables?: Readonly<Record<string, string>>;
}

export class Driver implements AsyncDisposable {
  readonly language: Language;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<void>;
  readonly #open = new Map<string, PromiseWithResolvers<string[]>>();
  readonly #events = new Map<string, Delivery[]>();
  #commandCount = 0;
  #log = '';
  #hasEnded = false;

  /** The library writes its logs below `folder`. Three seconds are the default of each library. */
  constructor(
    language: Language,
    endpoints: string,
    folder: string,
    { timeoutSeconds = 3, variables }: DriverOptions = {},
  ) {
    this.language = language;
    const [program, ...rest] = programs[language];
    const env = {
      ...process.env,
      HOME: folder,
      'user.home': folder,
      PYTHONPATH: `${CACHE}/python`,
      ...variables,
    };
    this.#child = spawn(program, [...rest, endpoints, String(timeoutSeconds)], {
      env,
      cwd: folder,
    });
    const forget = endLater(() => this.#child.kill('SIGKILL'));
    const { stdin, stdout, stderr } = this.#child;
    this.#child.on('error', (error) =>
      this.#read(`${error.message}; run test/grpc-clients/install`),
    );
    stdin.on('error', (error) => this.#read(error.message));
    for (const stream of [stdout, stderr]) {
      createInterface(stream).on('line', (line) => this.#read(line));
    }
    this.#exited = new Promise((resolve) => {
      this.#child.on('close', () => {
        forget();
        this.#hasEnded = true;
        for (const { reject } of this.#open.values()) reject(this.#endError());
        resolve();
      });
    });
  }

  /** Resolves with the words of the result. Many commands may run at the same time. */
  async run(command: string, topic: string, ...words: (string | number)[]): Promise<string[]> {
    this.requireRunning();
    const number = `${command}#${this.#commandCount++}`;
    const answer = Promise.withResolvers<string[]>();
    this.#open.set(number, answer);
    this.#child.stdin.write(`${[number, command, topic, ...words].join(' ')}\n`);
    return await answer.promise.finally(() => this.#open.delete(number));
  }

  /** The list grows as events arrive. */
  events(kind: 'got' | 'checked', topic: string): Delivery[] {
    const key = `${kind} ${topic}`;
    const events = this.#events.get(key) ?? [];
    this.#events.set(key, events);
    return events;
  }

  requireRunning(): void {
    if (this.#hasEnded) throw this.#endError();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  #read(line: string): void {
    const [mark, kind, subject = '', ...words] = line.split(' ');
    if (mark !== '>') this.#log = `${this.#log}\n${line}`.slice(-LOG_CHARACTERS_MAX);
    else if (kind === 'ok') this.#open.get(subject)?.resolve(words);
    else if (kind === 'got' || kind === 'checked') {
      this.events(kind, subject).push(parseDelivery(words));
    } else this.#open.get(subject)?.reject(new Error(`${subject} failed: ${words.join(' ')}`));
  }

  #endError(): Error {
    return new Error(`The driver for ${this.language} has ended: ${this.#log}`);
  }
}

function parseDelivery(words: readonly string[]): Delivery {
  const [body = '', id = '', attempt, tag = '', group = '', keys = '', colour = ''] = words;
  return { body, id, attempt: Number(attempt), tag, group, keys, colour, atMs: Date.now() };
}
