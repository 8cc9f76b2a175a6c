/** Starts threads. A small one comes from the text of a function, so that it needs no file in a bundle. */
import type { MessagePort, Worker } from 'node:worker_threads';
import type { SecondThread } from '../runtime.ts';

/** The function must use nothing from outside its own source text, except globals. */
export type ThreadMain<Data> = (port: MessagePort, data: Data) => void;

/** Returns undefined if the process cannot start another thread. */
export function startThread<Data>(main: ThreadMain<Data>, data: Data): Worker | undefined {
  const threads = process.getBuiltinModule('node:worker_threads');
  const source = `const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
(${main.toString()})(parentPort, workerData);`;
  try {
    return new threads.Worker(source, {
      eval: true,
      execArgv: [],
      workerData: data,
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
  } catch {
    return undefined;
  }
}

/** The second thread as a worker, which gets the shared memory as its `workerData`. */
export function nodeSecondThread(program: URL): SecondThread {
  return {
    loopCpuMs() {
      const { user, system } = process.threadCpuUsage();
      return (user + system) / 1000;
    },
    start(workerData, onFailed) {
      const threads = process.getBuiltinModule('node:worker_threads');
      const resourceLimits = { maxYoungGenerationSizeMb: 1 };
      let worker: Worker | undefined;
      try {
        worker = new threads.Worker(program, { execArgv: [], resourceLimits, workerData });
        worker.on('error', onFailed).unref();
      } catch (error) {
        // The process may have reached its limit of threads.
        setImmediate(onFailed, error);
      }
      return { stop: () => void worker?.terminate() };
    },
  };
}
