/** Starts a small thread from the text of a function, so that a bundle needs no file for it. */
import type { MessagePort, Worker } from 'node:worker_threads';

/** Must use nothing from outside of its own text, except globals. */
export type ThreadMain<Data> = (port: MessagePort, data: Data) => void;

export function startThread<Data>(main: ThreadMain<Data>, data: Data): Worker {
  const threads = process.getBuiltinModule('node:worker_threads');
  const source = `const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
(${main.toString()})(parentPort, workerData);`;
  return new threads.Worker(source, {
    eval: true,
    execArgv: [],
    workerData: data,
    resourceLimits: { maxYoungGenerationSizeMb: 1 },
  });
}
