/**
 * How each kind of test runs. `test/levels/projects.ts` says which files it has, and `test/levels/level.ts`
 * chooses the level.
 */
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { byLevel, level } from './test/levels/level.ts';
import { LivesFirst } from './test/levels/lives-first.ts';
import { type Project, patternsOf } from './test/levels/projects.ts';
import { sourceFolders } from './tools/architecture.ts';

// Workers and the programs that they start keep compiled code between runs.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/gantry');

const components = sourceFolders.join(',');
const namesPaths = parseCLI(['vitest', ...process.argv.slice(2)]).filter.length > 0;
/** With coverage the lives take more than twice as long, and add little to it. */
const unmeasured = process.argv.includes('--coverage') ? ['test/simulation/**'] : [];

/** A run that names paths gets their files of all levels. */
function project(name: Project) {
  const { include, exclude } = patternsOf(name, namesPaths ? 'search' : level);
  return { name, include, exclude: [...exclude, ...unmeasured] };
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
  testTimeout: byLevel({ quick: 120_000, gate: 300_000, search: 3_600_000 }),
  hookTimeout: 120_000,
};

/** Above `quick`, simulations and their hooks get only the processor time that other tests leave. */
const simulationTimeout = byLevel({ quick: 120_000, gate: 3_600_000 });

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
    sequence: { sequencer: LivesFirst },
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
          ...project('unit'),
        },
      },
      {
        test: {
          ...inProcess,
          ...project('architecture'),
          // The memory bound of fuzzed parsers is slow with much garbage, so it is freed as usual.
          execArgv: workerFlags,
        },
      },
      {
        test: {
          ...inProcess,
          ...project('simulation'),
          testTimeout: simulationTimeout,
          hookTimeout: simulationTimeout,
        },
      },
      {
        test: {
          ...withProcesses,
          ...project('integration'),
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...withProcesses,
          ...project('java'),
          env,
          // Java clients give up after seconds, and four files of the release level starve them. The
          // search measures outages, so there each file runs alone.
          maxConcurrency: 100,
          maxWorkers: byLevel({ quick: 4, gate: 4, release: 2, search: 1 }),
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Chromium, Java clients and a replicated cluster need the whole machine.
        test: {
          ...withProcesses,
          ...project('browser'),
          env,
          fileParallelism: false,
          testTimeout: 300_000,
          hookTimeout: 300_000,
        },
      },
      {
        // Installs packages, and takes the ports that the README names.
        test: {
          ...withProcesses,
          ...project('packages'),
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          ...project('kubernetes-api'),
          maxWorkers: byLevel({ quick: 3, gate: 3, search: 2 }),
          // Longer than `until` waits on an overloaded machine, because its error says more.
          testTimeout: 400_000,
          hookTimeout: 400_000,
        },
      },
      {
        // The libraries of Argo CD, Flux and OLM compile for seven minutes.
        test: {
          ...onKubernetes,
          ...project('gitops'),
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          ...project('kubernetes-nodes'),
          env,
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
});
