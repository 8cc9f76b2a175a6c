/** A cluster of real processes that all tests of a file share. */
import { afterAll, beforeAll } from 'vitest';
import { ProcessCluster } from './process-cluster.ts';
import type { ClusterSpec } from './spec.ts';

/** Its addresses are known at once. Its servers run from before the first test until after the last. */
export async function useCluster(spec: ClusterSpec): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.make(spec);
  beforeAll(() => cluster.heal());
  afterAll(() => cluster[Symbol.asyncDispose]());
  return cluster;
}
