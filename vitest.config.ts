/**
 * The kinds of tests, by where they are: `vitest run --project unit store` runs the unit tests of a
 * folder. `test/form.ts` chooses how long they run.
 */
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { byForm, type Form, forms, isAtLeast } from './test/form.ts';
import { LongestFirst } from './test/longest-first.ts';
import { layers } from './tools/architecture.ts';

// Workers and the programs that they start keep compiled code between runs.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/gantry');

const components = layers.flat().join(',');
const namesPaths = parseCLI(['vitest', ...process.argv.slice(2)]).filter.length > 0;

/**
 * The test files in some folders, up to the level of this run. A file without the suffix of a level
 * has the level `usual`. A run that names paths gets their files of all levels.
 */
function filesIn(folders: readonly string[], usual: Form) {
  const isRun = (level: Form): boolean => namesPaths || isAtLeast(level);
  const endings = [...forms.filter(isRun).map((it) => `*.${it}`), ...(isRun(usual) ? ['*'] : [])];
  return {
    include: folders.flatMap((folder) => endings.map((ending) => `${folder}/${ending}.test.ts`)),
    exclude: [
      '**/node_modules/**',
      ...forms.filter((it) => !isRun(it)).map((it) => `**/*.${it}.test.ts`),
    ],
  };
}

const common = {
  setupFiles: ['test/seeded.ts'],
  // Node runs the sources as they are, which is faster than through Vite. No test mocks a module.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // The default of one second is too short for a machine that others use too.
  expect: { poll: { timeout: 20_000 } },
};

const workerFlags = [
  // Tests make much short-lived garbage.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  // They run much code a little: the best compiler pays only for the hottest of it.
  '--invocation-count-for-turbofan=30000',
  '--no-flush-bytecode',
  // Some tests set this flag. After a change of flags, V8 refuses the compile cache.
  '--expose-gc',
];

/** Tests without processes keep no global state, so their files share loaded and compiled code. */
const inProcess = {
  ...common,
  isolate: false,
  execArgv: [
    ...workerFlags,
    // By default, the buffers of a few simulated servers are enough to start a full collection.
    '--external-memory-accounted-in-global-limit',
    '--initial-old-space-size=1024',
  ],
  testTimeout: byForm({ quick: 120_000, gate: 300_000, search: 3_600_000 }),
  hookTimeout: 120_000,
};

/** In the gate, simulations and their hooks get only the processor time that other tests leave. */
const simulationTimeout = byForm({ quick: 120_000, gate: 3_600_000, search: 3_600_000 });

const withProcesses = {
  ...common,
  globalSetup: ['test/built.ts'],
  // Ends what a test started and left behind.
  setupFiles: [...common.setupFiles, 'test/processes/each-test.ts'],
};

/** The tests of a file share one cluster, so what one of them restarts must outlive it. */
const onKubernetes = {
  ...common,
  globalSetup: ['test/built.ts', 'test/kubernetes/clusters.ts'],
};

/** Java programs in tests are short-lived: their optimising compiler costs more than it saves. */
const env = { PEER_QUICK_START: 'yes' };

export default defineConfig({
  test: {
    experimental: common.experimental,
    sequence: { sequencer: LongestFirst },
    // The main process has little to do, so no core is left to it alone.
    maxWorkers: '100%',
    coverage: {
      provider: 'v8',
      reportOnFailure: true,
      include: [`{${components}}/**/*.ts`],
      // The page runs in a browser.
      exclude: ['**/*.test.ts', '**/fixtures/**', 'dashboard/web/**'],
      reporter: ['json-summary', 'lcovonly'],
    },
    projects: [
      {
        test: {
          ...inProcess,
          name: 'unit',
          ...filesIn([`{${components},tools,bench}/**`], 'quick'),
        },
      },
      {
        test: {
          ...inProcess,
          name: 'architecture',
          // The memory bound of fuzzed parsers is slow with much garbage, so it is freed as usual.
          execArgv: workerFlags,
          ...filesIn(
            ['test', 'test/{contract,outside-programs,servers,shards,sign-in,soak,wire}/**'],
            'quick',
          ),
        },
      },
      {
        test: {
          ...inProcess,
          name: 'simulation',
          ...filesIn(['simulation/**'], 'quick'),
          ...(!namesPaths &&
            !isAtLeast('gate') && { exclude: ['simulation/scenarios/**', '**/*.gate.test.ts'] }),
          testTimeout: simulationTimeout,
          hookTimeout: simulationTimeout,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'integration',
          ...filesIn(['test/integration/**'], 'gate'),
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'java',
          env,
          ...filesIn(['test/{java,clients,grpc-clients,chaos}/**'], 'release'),
          // These tests mostly wait for timers. The search measures outages, so there they run alone.
          maxConcurrency: 100,
          maxWorkers: byForm({ quick: 4, gate: 4, search: 1 }),
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Chromium, Java clients and a replicated cluster need the whole machine.
        test: {
          ...withProcesses,
          name: 'browser',
          env,
          ...filesIn(['test/browser/**'], 'release'),
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Installs packages, and takes the ports that the README names.
        test: {
          ...withProcesses,
          name: 'packages',
          ...filesIn(['test/packages/**'], 'release'),
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          name: 'kubernetes-api',
          ...filesIn(['test/kubernetes/{with-api-server,campaigns}/**'], 'release'),
          maxWorkers: byForm({ quick: 3, gate: 3, search: 2 }),
          // Longer than `until` waits on an overloaded machine, because its error says more.
          testTimeout: 400_000,
          hookTimeout: 400_000,
        },
      },
      {
        // The libraries of Argo CD, Flux and OLM compile for seven minutes, too long for the gate.
        test: {
          ...onKubernetes,
          name: 'gitops',
          ...filesIn(['test/gitops/**'], 'release'),
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          name: 'kubernetes-nodes',
          env,
          ...filesIn(['test/kubernetes/with-nodes/**'], 'release'),
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
});
