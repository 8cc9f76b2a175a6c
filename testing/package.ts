/** What `gantry/testing` exports. `mod.ts` adds what only `gantry up` uses. */

export type {
  Duration,
  ServerConfig,
  TestClusterOptions,
  TestGroup,
  TestTopic,
} from './options.ts';
export { startTestCluster, type TestCluster } from './test-cluster.ts';
