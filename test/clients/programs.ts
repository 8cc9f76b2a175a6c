/** Runs the programs of `client`: clients of other projects, in other languages. */
import { fileURLToPath } from 'node:url';
import { Running } from '../processes/running.ts';

const CLIENT = fileURLToPath(new URL('client', import.meta.url));
/** Clients refresh routes every half minute, some of them twice before they consume. */
const TIMEOUT_MS = 120_000;

export type Language = 'go' | 'python' | 'node' | 'java';

/** The programs that use one name server; what they keep on disk is in `folder`. */
export class ClientPrograms {
  readonly #nameServer: string;
  readonly #folder: string;
  readonly #env: Readonly<Record<string, string>>;

  constructor(nameServer: string, folder: string, env: Readonly<Record<string, string>> = {}) {
    this.#env = env;
    this.#nameServer = nameServer;
    this.#folder = folder;
  }

  async send(language: Language, topic: string, tag: string, ...texts: readonly string[]) {
    await using sender = this.#run(language, 'send', topic, tag, ...texts);
    await sender.done();
  }

  /** Sends in transactions, and answers the broker's checks until it is stopped. */
  transact(topic: string, tag: string, ...texts: readonly string[]): Running {
    return this.#run('go', 'transact', topic, tag, ...texts);
  }

  /** Ends at the first send that fails. */
  repeat(language: 'go' | 'java', topic: string): Running {
    return this.#run(language, 'repeat', topic);
  }

  consume(language: Language, topic: string, group: string, expression = '*'): Receiver {
    return new Receiver(this.#run(language, 'consume', topic, group, expression));
  }

  #run(language: Language, action: string, ...words: readonly string[]): Running {
    const command = [CLIENT, language, action, this.#nameServer, ...words];
    return new Running(command, { cwd: this.#folder, env: this.#env });
  }
}

export class Receiver implements AsyncDisposable {
  readonly #process: Running;

  constructor(process: Running) {
    this.#process = process;
  }

  /** Resolves when `text` has arrived, with all received texts, sorted and without duplicates. */
  async received(...texts: readonly string[]): Promise<readonly string[]> {
    for (const text of texts) {
      await this.#process.seen(new RegExp(`^got ${text}$`, 'm'), TIMEOUT_MS);
    }
    return this.all;
  }

  get all(): readonly string[] {
    const lines = this.#process.output.matchAll(/^got (.*)$/gm);
    return [...new Set([...lines].map(([, text = '']) => text))].toSorted();
  }

  async started(): Promise<void> {
    await this.#process.seen(/^started$/m, TIMEOUT_MS);
  }

  /** Leaves its group like an application that ends. */
  async stop(): Promise<void> {
    const { code } = await this.#process.stop();
    if (code === 0 && this.#process.output.includes('\nstopped\n')) return;
    throw new Error(`The consumer did not stop well: ${this.#process.tail()}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop();
  }
}
