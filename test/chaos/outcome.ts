/** What all clients of a cluster have seen, and what they are promised. */
import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { check, describeViolations } from '../history/checker.ts';
import { figuresOf, longestQueuePauseMs } from '../history/figures.ts';
import type { JavaClient } from '../history/java-client.ts';
import type { Findings, Models } from './models.ts';

/** Sends without a break, and writes a history. */
export type Load = Pick<JavaClient, 'resumed' | 'acknowledgements' | 'finish'> & AsyncDisposable;

export interface Outcome extends Omit<Findings, 'messages'> {
  /** What the checker has found in the history of the load. */
  readonly violations: readonly string[];
  /** Of the load and of the models together. */
  readonly acknowledged: number;
  readonly duplicates: number;
  readonly consumerPauseMs: number;
}

const ofModels = { lost: 0, skipped: 0, undone: 0, rewound: 0 };
export const promised = { violations: [], ...ofModels };

/** Ends the clients. Prints the servers' logs if a promise is broken. */
export async function settle(
  cluster: ProcessCluster,
  load: Load,
  models: Models,
): Promise<Outcome> {
  const [history, { messages, ...findings }] = await Promise.all([load.finish(), models.close()]);
  const violations = describeViolations(check(history));
  const isBroken = Object.keys(ofModels).some((it) => findings[it as keyof typeof ofModels] > 0);
  if (isBroken || violations.length > 0) console.log(cluster.story(400));
  const { acknowledged, duplicates } = figuresOf(history);
  return {
    ...findings,
    violations,
    acknowledged: acknowledged + messages,
    duplicates,
    consumerPauseMs: longestQueuePauseMs(history),
  };
}
