/**
 * Runs a broker of a container on its own thread. This file is the main thread's side. When the thread
 * ends for any reason, Node closes its sockets and files, which also releases the lock on its store.
 */
import { resolve as resolvePath } from 'node:path';
import { Worker } from 'node:worker_threads';
import { workingFolder } from '../configuration.ts';
import type { BrokerFacts, HostedBroker, Inherited } from './server/mod.ts';
import type { Order, Report, ThreadData, ThreadFailure } from './thread-messages.ts';

/** In a build, this file is in `parts/`, and the thread's file is an entry (tools/build.ts). */
const PROGRAM = import.meta.url.endsWith('.ts') ? './broker-thread.ts' : '../broker-thread.js';
/** Three times the semi-space size that `young-heap.ts` allows a process. */
const YOUNG_HEAP_MIB = 24;
/** A broker whose thread has been blocked for this long is not ready. */
const BLOCKED_NS = 10_000_000_000n;
/** A metrics scrape omits a broker that takes longer than this to answer. */
const METRICS_TIMEOUT_MS = 5000;

export async function openThreadedBroker(
  file: string,
  inherited: Inherited,
): Promise<HostedBroker> {
  const thread = new BrokerThread(resolvePath(workingFolder(), file), inherited);
  const { facts } = await thread.next('opened');
  return new ThreadedBroker(thread, facts);
}

class ThreadedBroker implements HostedBroker {
  readonly facts: BrokerFacts;
  readonly ended: Promise<Error | undefined>;
  readonly #thread: BrokerThread;
  /** Scrapes share one request, so that requests do not pile up at a blocked thread. */
  #page: Promise<string> | undefined;

  constructor(thread: BrokerThread, facts: BrokerFacts) {
    this.facts = facts;
    this.ended = thread.ended;
    this.#thread = thread;
  }

  async start(parts: number): Promise<void> {
    this.#thread.send({ kind: 'start', parts });
    await this.#thread.next('started');
  }

  ready(): boolean {
    const atNs = Atomics.load(this.#thread.readyAtNs, 0);
    return atNs > 0n && process.hrtime.bigint() - atNs < BLOCKED_NS;
  }

  beats(): number {
    return Atomics.load(this.#thread.beats, 0);
  }

  inherit(changes: Inherited): void {
    this.#thread.send({ kind: 'inherit', changes });
  }

  printMetrics(): Promise<string> {
    this.#page ??= this.#askForPage();
    return this.#page;
  }

  close(): Promise<Error | undefined> {
    this.#thread.send({ kind: 'close' });
    return this.ended;
  }

  abort(reason: Error): void {
    this.#thread.abort(reason);
  }

  #askForPage(): Promise<string> {
    const { promise, resolve } = Promise.withResolvers<string>();
    const timer = setTimeout(resolve, METRICS_TIMEOUT_MS, '');
    const finish = (page: string): void => {
      clearTimeout(timer);
      this.#page = undefined;
      resolve(page);
    };
    this.#thread.send({ kind: 'printMetrics' });
    this.#thread.next('metrics').then(
      ({ page }) => finish(page),
      () => finish(''),
    );
    return promise;
  }
}

class BrokerThread {
  readonly readyAtNs = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  readonly beats = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  /** Resolves when the thread has ended, with the error that ended it, if any. */
  readonly ended: Promise<Error | undefined>;
  readonly #worker: Worker;
  readonly #waiting = new Map<Report['kind'], PromiseWithResolvers<Report>>();
  #error: Error | undefined;
  #hasEnded = false;

  constructor(file: string, inherited: Inherited) {
    const workerData: ThreadData = {
      file,
      inherited,
      readyAtNs: this.readyAtNs,
      beats: this.beats,
    };
    this.#worker = new Worker(new URL(PROGRAM, import.meta.url), {
      workerData,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    });
    this.#worker.on('message', (report: Report) => {
      if (report.kind === 'failed') this.#error ??= errorOf(report);
      this.#waiting.get(report.kind)?.resolve(report);
      this.#waiting.delete(report.kind);
    });
    // Catch the errors that the thread cannot report itself, such as a full heap.
    this.#worker.on('error', (error: Error) => {
      this.#error ??= error;
    });
    this.ended = new Promise((resolve) => {
      this.#worker.once('exit', () => {
        this.#hasEnded = true;
        Atomics.store(this.readyAtNs, 0, 0n);
        for (const { reject } of this.#waiting.values()) reject(this.#whyEnded());
        resolve(this.#error);
      });
    });
  }

  send(order: Order): void {
    this.#worker.postMessage(order, []);
  }

  abort(reason: Error): void {
    this.#error ??= reason;
    void this.#worker.terminate();
  }

  /** Waits for the next report of this kind. Rejects if the thread ends first. */
  next<Kind extends Report['kind']>(kind: Kind): Promise<Extract<Report, { kind: Kind }>> {
    if (this.#hasEnded) return Promise.reject(this.#whyEnded());
    const report = Promise.withResolvers<Report>();
    this.#waiting.set(kind, report);
    return report.promise as Promise<Extract<Report, { kind: Kind }>>;
  }

  #whyEnded(): Error {
    return this.#error ?? new Error('The broker has stopped');
  }
}

function errorOf({ name, message, stack, exit }: ThreadFailure): Error {
  return Object.assign(new Error(message), { name, stack, exit });
}
