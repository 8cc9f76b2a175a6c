/** The runtime of a server. Unlike the runtime of a command, it can start a second thread. */
import type { Runtime } from '../runtime/mod.ts';
import { countCores, nodeRuntime, nodeSecondThread } from '../runtime/node/mod.ts';

/** In a build, this file is in `parts/`, and the thread's file is an entry (tools/build.ts). */
const PROGRAM = import.meta.url.endsWith('.ts')
  ? './signature-thread.ts'
  : '../signature-thread.js';

export function serverRuntime(cores = countCores()): Runtime {
  const program = new URL(PROGRAM, import.meta.url);
  return { ...nodeRuntime(), secondThread: cores < 2 ? undefined : nodeSecondThread(program) };
}
