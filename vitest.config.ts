/**
 * The kinds of tests, by where they are: `vitest run --project unit store` runs the unit tests of a
 * folder. `test/form.ts` chooses how long they run.
 */
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { byForm } from './test/form.ts';
import { LongestFirst } from './test/longest-first.ts';
import { layers } from './tools/architecture.ts';

// Workers and the programs that they start keep compiled code between runs.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/gantry');

const hasCoverage = process.argv.includes('--coverage');
const components = layers.flat().join(',');
/** Long tests of whole simulated clusters. They run with the simulations, without coverage. */
const longClusters = [
  `{${components}}/**/planted-defects.test.ts`,
  'broker/{limits,poison-messages}.test.ts',
  'broker/failover/{full-disks,lost-records,mistakes,recovery}.test.ts',
  'broker/tier/owning/ownership.test.ts',
  'controller/containment.test.ts',
  'dashboard/{teams,tenants}.test.ts',
  'test/{closed-cluster,closed-teams,closed-retries,counted-requests,fair-shares,shared-users}.test.ts',
  'test/missing-keys.test.ts',
  'test/tenant-limits*.test.ts',
  'broker/limits/shared-tables.test.ts',
  'test/servers/*.test.ts',
];

/** Slow files that a form leaves to the other forms. */
const leftOut = byForm({
  quick: [
    ...longClusters,
    'admin/survey/topology-reader.test.ts',
    'broker/{bad-requests,delivery-model,live-options}.test.ts',
    'broker/{backup/{backups,encrypted-backups,restoring},users/{audited-reads,key-rotation}}.test.ts',
    'broker/backup-check/check.test.ts',
    'broker/{changed-bytes,changed-derived-files,changed-entries,changed-files,damaged-files}.test.ts',
    'broker/tier/{consumers,lost-objects,mistakes,searches,sharing,threads,tiered-requests,tiering,converting/conversion}.test.ts',
    'broker/failover/majority.test.ts',
    '{broker/canary/slaves,client/consumer/canary}.test.ts',
    'broker/acting/{acting,lacking-messages,slave-commits}.test.ts',
    'broker/dledger/{conversion,dledger}.test.ts',
    'broker/failover/{damaged-logs,imperfect-stores,lost-controllers}.test.ts',
    'broker/failover/{failover,hand-over,light-queues,rolling-update,unlisted-master}.test.ts',
    'broker/{failover/redirects,pulling/zone-reads}.test.ts',
    'broker/idempotence/duplicates.test.ts',
    'broker/{retention/removals,clients/held-memory,journal/{log-tables,repair-snapshots}}.test.ts',
    'broker/{retention/{forecast,pressure},waiting/waiting}.test.ts',
    'broker/limits/disk-shares.test.ts',
    'broker/offsets/{lag,lost-offsets,promotions}.test.ts',
    'broker/pop/many-queues.test.ts',
    'broker/site/{log-stream,rebuilt-sites,site}.test.ts',
    '{admin/sites/{lost-messages,new-groups},cli/admin/sites/{lost,lost-tiered,sites}}.test.ts',
    'broker/replication/{compacted-copy,copied-tables,replication}.test.ts',
    'cli/{admin/{dead-letters/commands,users/take-over},young-heap}.test.ts',
    'migrate/files.test.ts',
    'client/{consumer/sql-filter,transactions/{half-retries,transaction-producer}}.test.ts',
    'client/{consumer/{ordered,pop-consumer,lite-consumer},producer/requests}.test.ts',
    'controller/relay.test.ts',
    'manifest/{kinds/every-field,objects/components}.test.ts',
    'operator/admin/replicated-access.test.ts',
    'operator/brokerset/scaling/{delivery-model,readers,returning-groups}.test.ts',
    'operator/brokerset/tiering/tiering.test.ts',
    'operator/{cluster/security-steps,entitlement,revocation,site-changes,sites,tenants}.test.ts',
    '{protocol,remoting}/fuzz.test.ts',
    'proxy/{http/operations,limits,receiving/consumer-handlers,sending/producer-handlers}.test.ts',
    'simulation/fleet/fleet.test.ts',
    'simulation/life/{acting-master,models,two-sites,versions}.test.ts',
    'simulation/scenarios/{*-and-crash,*failover,elected-master}.test.ts',
    'store/{durability,long-run,appending/record-copier,checkpoint/write-behind}.test.ts',
    'store/repair/{index-build,log-repair}.test.ts',
    'test/{closed-*,internal-records,quotas,searches-and-lists,survey,without-server-user}.test.ts',
    'test/browser/website.test.ts',
    'test/integration/!(ali-ons|launcher|leftovers).test.ts',
    'test/java/{moving/*,both-ways/rocksdb,both-ways/light-guard,rolling-update,tiered-storage}.test.ts',
    'test/kubernetes/with-api-server/add-ons.test.ts',
    'test/outside-programs/grpc-libraries.test.ts',
    'test/packages/release.test.ts',
    'test/sign-in/*.test.ts',
    'test/site-{clients,routes}.test.ts',
    'tools/shipped/shipped.test.ts',
  ],
  gate: [
    'operator/site-changes.test.ts',
    'test/browser/website.test.ts',
    'test/integration/keycloak.test.ts',
    'test/packages/release.test.ts',
    'test/java/{moving/*,both-ways/rocksdb,both-ways/light-guard,rolling-update,tiered-storage}.test.ts',
    // `make test-java` runs these.
    'test/java/{checksums,dledger,log-folders,priorities,static-topics,verdicts-java-broker}.test.ts',
    'test/java/{delays,promotion,verdicts}.test.ts',
    'test/java/{exported-metrics,traces}.test.ts',
    'test/grpc-clients/{canary/release,gateways,slow-consumer}.test.ts',
    // `make test-kubernetes` runs these, except `add-ons`.
    'test/kubernetes/campaigns/{fifty-clusters,generated-specs,large-cluster,ledger}.test.ts',
    'test/kubernetes/{campaigns/reinstall,with-api-server/ways-out}.test.ts',
    'test/kubernetes/campaigns/left-out-fields.test.ts',
    'test/kubernetes/with-api-server/{add-ons,api-server,kubelet,prometheus,set-load}.test.ts',
    'test/kubernetes/campaigns/{interrupted-upgrades,unreachable-brokers}.test.ts',
    'test/kubernetes/with-api-server/{chart-install,crd-age,external,kubectl-plugin}.test.ts',
    'test/kubernetes/with-api-server/{api-versions,nameserver-change,older-crds,replication-rules}.test.ts',
    'test/kubernetes/with-api-server/brokerset-{pending,under-load}.test.ts',
    'test/kubernetes/with-api-server/restore.test.ts',
    'test/kubernetes/with-api-server/cluster-{alerts,changes,leaving-set,monitoring,renewal,turns}.test.ts',
    'test/kubernetes/with-api-server/operator-{neighbours,outage,unlucky}.test.ts',
    'test/kubernetes/with-api-server/team-limits.test.ts',
    // `.ci/run` runs `upgrade` alone, in the quick form.
    'test/kubernetes/with-nodes/!(backup|charts|outside|replicated-group).test.ts',
  ],
  long: [],
});

const common = {
  exclude: ['dist/**', 'node_modules/**', '.gantry/**', ...leftOut],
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
  testTimeout: byForm({ quick: 120_000, gate: 300_000, long: 3_600_000 }),
  hookTimeout: 120_000,
};

/** In the gate, simulations and their hooks get only the processor time that other tests leave. */
const simulationTimeout = byForm({ quick: 120_000, gate: 3_600_000, long: 3_600_000 });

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
          include: [`{${components},tools,bench}/**/*.test.ts`],
          exclude: [...common.exclude, ...longClusters],
        },
      },
      {
        test: {
          ...inProcess,
          name: 'architecture',
          // The memory bound of fuzzed parsers is slow with much garbage, so it is freed as usual.
          execArgv: workerFlags,
          include: [
            'test/*.test.ts',
            'test/{contract,outside-programs,shards,sign-in,soak,wire}/**/*.test.ts',
          ],
          exclude: [...common.exclude, ...longClusters],
        },
      },
      {
        test: {
          ...inProcess,
          name: 'simulation',
          // With coverage they take more than twice as long, and add little to it.
          include: hasCoverage ? [] : ['simulation/**/*.test.ts', ...longClusters],
          testTimeout: simulationTimeout,
          hookTimeout: simulationTimeout,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'integration',
          include: ['test/integration/**/*.test.ts'],
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'java',
          env,
          include: ['test/{java,clients,grpc-clients,chaos}/**/*.test.ts'],
          // These tests mostly wait for timers. The long forms measure outages, so they run alone.
          maxConcurrency: 100,
          maxWorkers: byForm({ quick: 4, gate: 4, long: 1 }),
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
          include: ['test/browser/**/*.test.ts'],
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
          include: ['test/packages/**/*.test.ts'],
          fileParallelism: false,
          testTimeout: 120_000,
          hookTimeout: 600_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          name: 'kubernetes-api',
          include: ['test/kubernetes/{with-api-server,campaigns}/**/*.test.ts'],
          maxWorkers: byForm({ quick: 3, gate: 3, long: 2 }),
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
          include: ['test/gitops/**/*.test.ts'],
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...onKubernetes,
          name: 'kubernetes-nodes',
          env,
          include: ['test/kubernetes/with-nodes/**/*.test.ts'],
          fileParallelism: false,
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
    ],
  },
});
