/** Starts a small thread from the text of a function, so that a bundle needs no file for it. */
import type { MessagePort, Worker } from 'node:worker_threads';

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
