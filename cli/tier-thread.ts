/** The program of the threads that upload to tiered storage and read from it; see `tier-threads.ts`. */
import { getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { runRead, runUpload } from '../broker/mod.ts';
import { type Bucket, type BucketSettings, openBucket } from '../network/bucket/mod.ts';
import { loadNativeCrc32 } from '../protocol/mod.ts';
import { nodeRuntime } from '../runtime/node/mod.ts';
import type { Order } from './tier-threads.ts';

/** With this niceness, the thread gets a tenth of a core that it shares with a busy thread. */
const NICENESS = 10;
/** The pause after each slice of work while the thread is throttled. A slice takes under 1 ms. */
const PAUSE_MS = 3;

let isSlow = false;
const usual = nodeRuntime();
const endOfTurn = (run: () => void): void =>
  isSlow ? void usual.clock.after(PAUSE_MS, run) : usual.clock.endOfTurn(run);
const runtime = { ...usual, clock: { ...usual.clock, endOfTurn } };
const stopping = new AbortController();
let bucket: Promise<Bucket> | undefined;

loadNativeCrc32();
lowerPriority();
parentPort?.on('message', (order: Order) => {
  if (order === 'stop') stopping.abort();
  else if (typeof order === 'string') isSlow = order === 'slow';
  // If the promise rejects, the thread ends and reports the error.
  else void run(order);
});

/** Opens the bucket once. If that fails, the next job tries again. */
function open(): Promise<Bucket> {
  bucket ??= openBucket(runtime, workerData as BucketSettings, stopping.signal);
  bucket.catch(() => (bucket = undefined));
  return bucket;
}

async function run(order: Exclude<Order, string>): Promise<void> {
  const outcome = await ('read' in order
    ? runRead(runtime, open, order.read)
    : runUpload(runtime, open, order.upload, stopping.signal));
  const moved = outcome.result instanceof Uint8Array ? [outcome.result.buffer as ArrayBuffer] : [];
  parentPort?.postMessage([order.id, outcome], moved);
}

/** Only Linux has per-thread priorities. A priority that is already lower is kept. */
function lowerPriority(): void {
  if (process.platform === 'linux' && getPriority() < NICENESS) setPriority(NICENESS);
}
