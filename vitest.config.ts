/**
 * The kinds of tests, by where they are: `vitest run --project unit store` runs the unit tests of a
 * folder. What needs processes, much time or Java is a project of its own.
 */
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Takes minutes, and must not begin when all others are done. */
const LONGEST = 'simulation/scenarios/elected-master.test.ts';

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLongest = ({ moduleId }: TestSpecification): boolean => moduleId.endsWith(LONGEST);
    const sorted = await super.sort(files);
    return [...sorted.filter(isLongest), ...sorted.filter((file) => !isLongest(file))];
  }
}

const common = {
  exclude: ['dist/**', 'node_modules/**', '.gantry/**'],
  setupFiles: ['test/seeded.ts'],
  // The default of one second is too short for a machine that others use too.
  expect: { poll: { timeout: 20_000 } },
};
/** Ends what a test started and left behind; those on Kubernetes share what one of them restarts. */
const setupFiles = [...common.setupFiles, 'test/processes/each-test.ts'];
const components =
  '{runtime,protocol,config,metrics,remoting,grpc,store,raft,nameserver,broker,controller,client,proxy,admin,cli,dashboard,manifest,operator,tools,bench}';

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    // The main process has little to do, so no core is left to it alone.
    maxWorkers: '100%',
    projects: [
      {
        // Properties of many runs take a second, and ten on a machine that others use too.
        test: {
          ...common,
          name: 'unit',
          include: [`${components}/**/*.test.ts`],
          testTimeout: 60_000,
        },
      },
      {
        test: {
          ...common,
          name: 'architecture',
          include: ['test/*.test.ts', 'test/contract/**/*.test.ts', 'test/wire/**/*.test.ts'],
          testTimeout: 30_000,
        },
      },
      {
        test: {
          ...common,
          name: 'integration',
          setupFiles,
          include: ['test/integration/**/*.test.ts'],
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          ...common,
          name: 'simulation',
          include: ['simulation/**/*.test.ts'],
          testTimeout: 120_000,
        },
      },
      {
        test: {
          ...common,
          name: 'java',
          setupFiles,
          include: ['test/{java,clients,grpc-clients,chaos}/**/*.test.ts'],
          // The feature tests of the gRPC clients mostly wait for timers.
          maxConcurrency: 100,
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Installs packages, and takes the ports that the README names.
        test: {
          ...common,
          name: 'packages',
          setupFiles,
          include: ['test/packages/**/*.test.ts'],
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 600_000,
        },
      },
      {
        // A real API server for each file: two at once is what two cores and 2 GiB carry.
        test: {
          ...common,
          name: 'kubernetes-api',
          include: ['test/kubernetes/{with-api-server,campaigns}/**/*.test.ts'],
          globalSetup: 'test/kubernetes/clusters.ts',
          maxWorkers: 2,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...common,
          name: 'kubernetes-nodes',
          include: ['test/kubernetes/with-nodes/**/*.test.ts'],
          globalSetup: 'test/kubernetes/clusters.ts',
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
    ],
  },
});
