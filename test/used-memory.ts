/** Measures memory without garbage, whose amount depends on when the collector last ran. */
import { memoryUsage } from 'node:process';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** The bytes of all buffers of this process. */
export function usedBufferBytes(): number {
  // Buffers are freed in the background. The next collection waits until that is done.
  collectGarbage();
  collectGarbage();
  return memoryUsage().arrayBuffers;
}

/** The bytes of all objects and texts of this process. */
export function usedHeapBytes(): number {
  collectGarbage();
  return memoryUsage().heapUsed;
}
