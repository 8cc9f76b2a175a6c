/** Calls between a test, the host and the broker, in both directions, over Node's channel to a child. */
import type { ChildProcess } from 'node:child_process';
import type { ReceivedMessage } from '../client/mod.ts';
import { CommandError, type ExitName, exitNameOf, explain } from '../runtime/command/mod.ts';
import type { Duration } from './options.ts';
import type { Settings } from './settings.ts';

export interface Addresses {
  readonly nameServers: string;
  readonly endpoints: string;
  readonly httpUrl: string;
}

/** What the host asks of the test. */
export interface TestCalls {
  /** Resolves when the test's process has handled the input that was waiting. */
  turn(): Promise<void>;
}

/** What the test asks of the host. */
export interface HostCalls {
  start(settings: Settings): Promise<Addresses>;
  advance(duration: Duration): Promise<void>;
  killBroker(): Promise<void>;
  startBroker(): Promise<void>;
  loseAnswer(topic: string | undefined): Promise<void>;
  messages(topic: string): Promise<ReceivedMessage[]>;
  deadLetters(group: string): Promise<ReceivedMessage[]>;
}

/** What the broker asks of the host. */
export interface ParentCalls {
  /** Like `turn` of the test, for the proxy too. `skippedMs` is how far the clock is ahead now. */
  turn(skippedMs: number): Promise<void>;
  /** The broker is about to listen on its former ports. */
  freePorts(): void;
}

/** From the real time `atMs` on, the broker's clock is `skippedMs` ahead. */
export interface Skip {
  readonly atMs: number;
  readonly skippedMs: number;
}

/** What a killed broker leaves to the next one. */
export interface Legacy {
  /** What its clients listened to; see `Attendance`. */
  readonly posts: readonly string[];
  /** The topic of each answer that is still to be lost; undefined stands for any. */
  readonly losses: readonly (string | undefined)[];
}

export interface BrokerStart {
  readonly settings: Settings;
  readonly folder: string;
  readonly nameServers: string;
  /** The ports of the first start. */
  readonly ports: readonly number[] | undefined;
  readonly skips: readonly Skip[];
  readonly legacy: Legacy;
}

/** What the host asks of the broker. */
export interface BrokerCalls {
  /** Resolves with the broker's ports. */
  start(start: BrokerStart): Promise<readonly number[]>;
  advance(durationMs: number): Promise<Skip>;
  loseAnswer(topic: string | undefined): void;
  readLegacy(): Legacy;
}

type Letter =
  | { readonly id: number; readonly name: string; readonly values: unknown[] }
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly exit: ExitName; readonly message: string };

type Method = (...values: never[]) => unknown;

export class LineClosed extends Error {
  override readonly name = 'LineClosed';
}

export class Line<Theirs extends Record<keyof Theirs, Method>> {
  readonly #peer: ChildProcess | NodeJS.Process;
  readonly #own: Promise<object>;
  readonly #open = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;

  /** `own` has the methods that the peer may call. Its calls wait while `own` is being loaded. */
  constructor(peer: ChildProcess | NodeJS.Process, own: object | Promise<object>) {
    this.#peer = peer;
    this.#own = Promise.resolve(own);
    const events: NodeJS.EventEmitter = peer;
    events.on('message', (letter: Letter) => this.#receive(letter));
    for (const end of ['disconnect', 'error']) events.once(end, () => this.#rejectOpen());
  }

  /** Rejects with the peer's error as a `CommandError`, or with `LineClosed`. */
  readonly call = <Name extends keyof Theirs & string>(
    name: Name,
    ...values: Parameters<Theirs[Name]>
  ): Promise<Awaited<ReturnType<Theirs[Name]>>> => {
    const id = ++this.#lastId;
    const answer = Promise.withResolvers<unknown>();
    this.#send({ id, name, values });
    this.#open.set(id, answer);
    if (!this.#peer.connected) this.#rejectOpen();
    return answer.promise as Promise<Awaited<ReturnType<Theirs[Name]>>>;
  };

  close(): void {
    if (this.#peer.connected) this.#peer.disconnect?.();
  }

  #receive(letter: Letter): void {
    const { id } = letter;
    if ('name' in letter) {
      void this.#answer(id, letter.name, letter.values);
      return;
    }
    const answer = this.#open.get(id);
    this.#open.delete(id);
    if ('exit' in letter) answer?.reject(new CommandError(letter.exit, letter.message));
    else answer?.resolve(letter.result);
  }

  async #answer(id: number, name: string, values: unknown[]): Promise<void> {
    const own = (await this.#own) as Record<string, (...values: unknown[]) => unknown>;
    try {
      this.#send({ id, result: await own[name]?.(...values) });
    } catch (error) {
      this.#send({ id, exit: exitNameOf(error), message: explain(error) });
    }
  }

  /** A letter to a peer that has ended is dropped. The event `disconnect` reports that end. */
  #send(letter: Letter): void {
    const peer = this.#peer as ChildProcess;
    if (peer.connected) peer.send(letter, () => undefined);
  }

  #rejectOpen(): void {
    for (const { reject } of this.#open.values()) {
      reject(new LineClosed('The other process has ended'));
    }
    this.#open.clear();
  }
}
