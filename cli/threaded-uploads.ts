/**
 * Runs a broker's uploads to tiered storage on a thread, one at a time. The thread ends when it is idle,
 * which gives its memory back, and when an upload is aborted.
 */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import type { RunUpload, UploadOutcome } from '../broker/mod.ts';
import type { BucketSettings } from '../bucket/mod.ts';
import type { Clock, Timer } from '../runtime/mod.ts';

/** In a build, this file is in `parts/`, and the thread's is an entry (tools/build.ts). */
const PROGRAM = import.meta.url.endsWith('.ts') ? './upload-thread.ts' : '../upload-thread.js';
const IDLE_MS = 10_000;
const YOUNG_HEAP_MIB = 12;

export function threadedUploads(clock: Clock, settings: BucketSettings): RunUpload {
  let idle: { readonly worker: Worker; readonly timer: Timer } | undefined;
  return async (job, signal) => {
    signal.throwIfAborted();
    idle?.timer.cancel();
    // A thread that has ended has no id.
    const worker =
      idle !== undefined && idle.worker.threadId >= 0 ? idle.worker : startWorker(settings);
    idle = undefined;
    const stop = (): void => worker.postMessage('stop', []);
    signal.addEventListener('abort', stop);
    try {
      worker.ref();
      worker.postMessage(job, []);
      const [outcome] = (await once(worker, 'message')) as [UploadOutcome];
      signal.throwIfAborted();
      const timer = clock.after(IDLE_MS, () => {
        idle = undefined;
        void worker.terminate();
      });
      timer.unref?.();
      worker.unref();
      idle = { worker, timer };
      return outcome;
    } catch (error) {
      await worker.terminate();
      throw error;
    } finally {
      signal.removeEventListener('abort', stop);
    }
  };
}

function startWorker(workerData: BucketSettings): Worker {
  const threads = process.getBuiltinModule('node:worker_threads');
  const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB };
  const worker = new threads.Worker(new URL(PROGRAM, import.meta.url), {
    execArgv: [],
    resourceLimits,
    workerData,
  });
  // During a job, `once` reports the error.
  return worker.on('error', () => undefined);
}
