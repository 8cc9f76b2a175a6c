/**
 * The kinds of tests, by where they are: `vitest run --project unit store` runs the unit tests of a
 * folder. What needs processes, much time or Java is a project of its own.
 */
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Takes minutes, and must not begin when all others are done. */
const LONGEST = 'simulation/elected-master.test.ts';

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLongest = ({ moduleId }: TestSpecification): boolean => moduleId.endsWith(LONGEST);
    const sorted = await super.sort(files);
    return [...sorted.filter(isLongest), ...sorted.filter((file) => !isLongest(file))];
  }
}

const exclude = ['dist/**', 'node_modules/**', '.gantry/**'];
/** Ends what a test started and left behind; those on Kubernetes share what one of them restarts. */
const setupFiles = ['test/processes/each-test.ts'];
const components =
  '{runtime,protocol,config,metrics,remoting,grpc,store,raft,nameserver,broker,controller,client,proxy,cli,dashboard,manifest,operator,tools,bench}';

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    // The main process has little to do, so no core is left to it alone.
    maxWorkers: '100%',
    projects: [
      {
        // Properties of many runs take a second, and ten on a machine that others use too.
        test: {
          name: 'unit',
          include: [`${components}/**/*.test.ts`],
          exclude,
          testTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'architecture',
          include: ['test/*.test.ts', 'test/contract/**/*.test.ts', 'test/wire/**/*.test.ts'],
          exclude,
          testTimeout: 30_000,
        },
      },
      {
        test: {
          name: 'integration',
          setupFiles,
          include: ['test/integration/**/*.test.ts'],
          exclude,
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'simulation',
          include: ['simulation/**/*.test.ts'],
          exclude,
          testTimeout: 120_000,
        },
      },
      {
        test: {
          name: 'java',
          setupFiles,
          include: ['test/{java,clients,grpc-clients,chaos}/**/*.test.ts'],
          // The feature tests of the gRPC clients mostly wait for timers.
          maxConcurrency: 100,
          exclude,
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Installs packages, and takes the ports that the README names.
        test: {
          name: 'packages',
          setupFiles,
          include: ['test/packages/**/*.test.ts'],
          exclude,
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 600_000,
        },
      },
      {
        // A real API server for each file: two at once is what two cores and 2 GiB carry.
        test: {
          name: 'kubernetes-api',
          include: ['test/kubernetes/{with-api-server,campaigns}/**/*.test.ts'],
          exclude,
          globalSetup: 'test/kubernetes/clusters.ts',
          maxWorkers: 2,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          name: 'kubernetes-nodes',
          include: ['test/kubernetes/with-nodes/**/*.test.ts'],
          exclude,
          globalSetup: 'test/kubernetes/clusters.ts',
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
    ],
  },
});
