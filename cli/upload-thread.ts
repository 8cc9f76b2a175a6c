/** The program of the thread that uploads a broker's log to tiered storage; see `threaded-uploads.ts`. */
import { getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { runUpload, type UploadJob } from '../broker/mod.ts';
import { type BucketSettings, openBucket } from '../bucket/mod.ts';
import { loadNativeCrc32 } from '../protocol/mod.ts';
import { nodeRuntime } from '../runtime/node/mod.ts';

/** Beside a busy thread, it gets a tenth of the core. */
const NICENESS = 10;

const runtime = nodeRuntime();
const stopping = new AbortController();
let bucket: Awaited<ReturnType<typeof openBucket>> | undefined;
const open = async () =>
  (bucket ??= await openBucket(runtime, workerData as BucketSettings, stopping.signal));

loadNativeCrc32();
lowerPriority();
parentPort?.on('message', (order: UploadJob | 'stop') => {
  if (order === 'stop') stopping.abort();
  // A rejection ends the thread, which reports the error.
  else {
    void runUpload(runtime, open, order, stopping.signal).then((it) =>
      parentPort?.postMessage(it, []),
    );
  }
});

/** Only Linux has a priority for each thread. A process with a lower one may not raise it. */
function lowerPriority(): void {
  if (process.platform === 'linux' && getPriority() < NICENESS) setPriority(NICENESS);
}
