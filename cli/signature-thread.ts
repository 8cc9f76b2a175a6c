/** The program of a broker's second thread: it verifies signatures until the broker ends it. */
import { workerData } from 'node:worker_threads';
import { SignatureVerifier } from '../protocol/mod.ts';

const verifier = new SignatureVerifier(workerData as SharedArrayBuffer);
for (;;) {
  if (verifier.takeJob()) verifier.finishJob();
  else verifier.waitForJobs();
}
