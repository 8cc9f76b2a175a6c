/** The roles that a process can run. Each is loaded only when needed. */

import { ownFile, ownVersion, PAGE_FOLDER } from '../runtime/command/mod.ts';
import type { Runtime } from '../runtime/mod.ts';
import { configuration } from './configuration.ts';
import { requireStoreOfSample, requireUsualFile } from './missed-files.ts';
import { type RoleArguments, runRole } from './role.ts';
import { limitYoungHeap } from './young-heap.ts';

export const roles: Readonly<Record<string, (options: RoleArguments) => Promise<void>>> = {
  nameserver: async (options) => {
    const { nameServerSchema, startNameServer } = await import('../nameserver/mod.ts');
    const isSkipped = (key: string): boolean => key !== 'enableControllerInNamesrv';
    // Reads only `enableControllerInNamesrv`, because it decides which other keys are known.
    const schema = { ...nameServerSchema, check: () => [] };
    if (configuration(schema, { ...options, isSkipped }).config.enableControllerInNamesrv) {
      await (await import('./name-server-with-controller.ts')).runNameServerWithController(options);
    } else {
      await runRole({ schema: nameServerSchema, start: startNameServer }, options);
    }
  },
  broker: runBroker,
  container: runContainer,
  proxy: async (options) => {
    const { isLocalMode, proxySchema, startProxy } = await import('../proxy/mod.ts');
    // Skip the checks here, because each mode checks the whole configuration later.
    const { config, given } = configuration({ ...proxySchema, check: () => [] }, options);
    if (isLocalMode(config)) {
      await runBroker({ ...options, file: undefined, proxy: { file: options.file } });
    } else {
      requireUsualFile('rmq-proxy.json', options.file, given, options.usualFiles);
      await runRole({ schema: proxySchema, start: tuned(startProxy) }, options);
    }
  },
  controller: async (options) => {
    const { controllerSchema, startController } = await import('../controller/mod.ts');
    await runRole({ schema: controllerSchema, start: startController }, options);
  },
  dashboard: async (options) => {
    const { dashboardSchema, startDashboard } = await import('../dashboard/mod.ts');
    const { sendFetchByProxy } = await import('../runtime/node/mod.ts');
    const files = { version: ownVersion(), pageFolder: ownFile(PAGE_FOLDER) };
    await runRole(
      {
        schema: dashboardSchema,
        isStateless: true,
        start: (runtime, config) => {
          limitYoungHeap(runtime.clock);
          collectEarlier();
          sendFetchByProxy();
          return startDashboard(runtime, config, files);
        },
      },
      { ...options, mayMoveManagement: true },
    );
  },
  operator: async (options) => {
    const { operatorSchema, startOperator } = await import('../operator/mod.ts');
    const { keyTable } = await import('../manifest/mod.ts');
    const { nameServerSchema } = await import('../nameserver/mod.ts');
    const { controllerSchema } = await import('../controller/mod.ts');
    const { brokerSchema } = await import('../broker/mod.ts');
    const { proxySchema } = await import('../proxy/mod.ts');
    const keys = {
      broker: keyTable(brokerSchema),
      nameServer: keyTable(nameServerSchema),
      controller: keyTable(controllerSchema),
      proxy: keyTable(proxySchema),
    };
    const version = ownVersion();
    await runRole(
      {
        schema: operatorSchema,
        start: (runtime, config) => startOperator(runtime, config, { version, keys }),
        managesItself: true,
      },
      options,
    );
  },
};

/** Size of a broker's young heap. V8's minimum size would slow transactions down by a sixth. */
const BROKER_YOUNG_MIB = 3;

async function runBroker(options: RoleArguments): Promise<void> {
  const { brokerSchema, startBroker } = await import('../broker/mod.ts');
  const { tierThreads: openTierThreads } = await import('./tier-threads.ts');
  const withVersion: typeof startBroker = (runtime, config, more) => {
    if (options.isSample) {
      requireStoreOfSample(runtime.disk, config.storePathRootDir, more?.given ?? new Set());
    }
    return startBroker(runtime, config, { ...more, openTierThreads, version: ownVersion() });
  };
  const start = tuned(withVersion, BROKER_YOUNG_MIB);
  if (options.proxy === undefined) await runRole({ schema: brokerSchema, start }, options);
  else await (await import('./local-mode.ts')).runLocalMode(start, options);
}

async function runContainer(options: RoleArguments): Promise<void> {
  const { containerSchema, startContainer } = await import('./container/server/mod.ts');
  const { openThreadedBroker: openBroker } = await import('./container/threaded-broker.ts');
  const { loadNativeCrc32 } = await import('../protocol/mod.ts');
  // Load the library in the main thread, or it is unloaded when the last thread that uses it ends.
  loadNativeCrc32();
  await runRole(
    {
      schema: containerSchema,
      start: (runtime, config, more) => {
        // Flags of V8 apply to all threads, and must not change while threads run.
        inlineMore();
        return startContainer(runtime, config, { ...more, openBroker });
      },
    },
    options,
  );
}

/** Wraps `start` to tune V8 for a role that carries message traffic. */
function tuned<Rest extends unknown[], Role>(
  start: (runtime: Runtime, ...rest: Rest) => Role,
  youngMiB?: number,
) {
  return (runtime: Runtime, ...rest: Rest): Role => {
    limitYoungHeap(runtime.clock, youngMiB);
    runtime.clock.after(0, inlineMore);
    return start(runtime, ...rest);
  };
}

/**
 * Raises V8's inlining limit, because a send calls many small functions. This saves 4 % of a send's
 * time. Call this after the code is loaded, because changed flags invalidate the compile cache.
 */
function inlineMore(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=2500');
}

/** Makes V8 collect garbage earlier, or up to four snapshots of a cluster would stay in the heap. */
function collectEarlier(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--heap-growing-percent=40');
}
