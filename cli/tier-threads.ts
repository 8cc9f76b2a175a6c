/**
 * Runs a broker's uploads to tiered storage on one thread, and its large reads on another. A thread ends
 * when it is idle, which gives its memory back, and when a job is aborted.
 *
 * A thread without an urgent job slows down while the broker's own thread is saturated. A low priority is
 * not enough: the threads share caches, V8's helper threads and the CPU limit of their container.
 */
import type { Worker } from 'node:worker_threads';
import type { ReadJob, TierThreads, UploadJob } from '../broker/mod.ts';
import type { BucketSettings } from '../network/bucket/mod.ts';
import type { Clock, Timer } from '../runtime/mod.ts';

/** In a build, this file is in `parts/`, and the thread's file is an entry (tools/build.ts). */
const PROGRAM = import.meta.url.endsWith('.ts') ? './tier-thread.ts' : '../tier-thread.js';
const IDLE_MS = 30_000;
const YOUNG_HEAP_MIB = 12;
const PACE_CHECK_MS = 200;
const SATURATED_SHARE = 0.85;

type Job = { readonly upload: UploadJob } | { readonly read: ReadJob };
export type Order = (Job & { readonly id: number }) | 'fast' | 'slow' | 'stop';

export function tierThreads(clock: Clock, settings: BucketSettings): TierThreads {
  const uploader = new Thread(clock, settings);
  const reader = new Thread(clock, settings);
  return {
    read: (read, signal) => reader.run({ read }, signal, () => false),
    upload: (upload, signal, isUrgent) => uploader.run({ upload }, signal, isUrgent),
  };
}

/** Jobs that run at the same time must have the same signal. */
class Thread {
  readonly #clock: Clock;
  readonly #settings: BucketSettings;
  readonly #jobs = new Map<number, PromiseWithResolvers<unknown> & { isUrgent(): boolean }>();
  #lastId = 0;
  #worker: Worker | undefined;
  #idle: Timer | undefined;
  #pace: Timer | undefined;

  constructor(clock: Clock, settings: BucketSettings) {
    this.#clock = clock;
    this.#settings = settings;
  }

  async run<Outcome>(job: Job, signal: AbortSignal, isUrgent: () => boolean): Promise<Outcome> {
    signal.throwIfAborted();
    const id = ++this.#lastId;
    const outcome = Promise.withResolvers<unknown>();
    this.#idle?.cancel();
    this.#jobs.set(id, { ...outcome, isUrgent });
    (this.#worker ??= this.#start()).ref();
    signal.addEventListener('abort', this.#stop);
    this.#give({ ...job, id });
    try {
      return (await outcome.promise) as Outcome;
    } finally {
      this.#jobs.delete(id);
      if (this.#jobs.size === 0) this.#rest(signal);
      signal.throwIfAborted();
    }
  }

  #give(order: Order): void {
    this.#worker?.postMessage(order, []);
  }

  readonly #stop = (): void => this.#give('stop');

  #rest(signal: AbortSignal): void {
    signal.removeEventListener('abort', this.#stop);
    // The abort has stopped the thread, so it cannot take more jobs.
    if (signal.aborted) return this.#end();
    this.#worker?.unref();
    this.#idle = this.#clock.every(IDLE_MS, () => this.#end());
    this.#idle.unref?.();
  }

  #end(): void {
    this.#idle?.cancel();
    this.#pace?.cancel();
    void this.#worker?.terminate();
    this.#worker = undefined;
  }

  #start(): Worker {
    const threads = process.getBuiltinModule('node:worker_threads');
    const worker = new threads.Worker(new URL(PROGRAM, import.meta.url), {
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
      workerData: this.#settings,
    });
    this.#pace = watchLoad(this.#clock, (isSaturated) => {
      const isSlow = isSaturated && ![...this.#jobs.values()].some((job) => job.isUrgent());
      this.#give(isSlow ? 'slow' : 'fast');
    });
    this.#pace.unref?.();
    worker.on('message', ([id, outcome]: [number, unknown]) =>
      this.#jobs.get(id)?.resolve(outcome),
    );
    return worker.on('error', (error) => {
      if (worker !== this.#worker) return;
      this.#end();
      for (const { reject } of this.#jobs.values()) reject(error);
    });
  }
}

function watchLoad(clock: Clock, report: (isSaturated: boolean) => void): Timer {
  let before = performance.eventLoopUtilization();
  return clock.every(PACE_CHECK_MS, () => {
    const now = performance.eventLoopUtilization();
    report(performance.eventLoopUtilization(now, before).utilization > SATURATED_SHARE);
    before = now;
  });
}
