/**
 * The interface to a thread that works beside the event loop, on shared memory. The program that
 * composes the runtime decides what the thread runs. Nothing may wait for the thread, because it can be
 * late or fail.
 */

export interface SecondThread {
  /** The CPU time that the event loop's own thread has used so far. */
  loopCpuMs(): number;
  /** `onFailed` runs at most once, and never inside this call. */
  start(memory: SharedArrayBuffer, onFailed: (error: unknown) => void): { stop(): void };
}
