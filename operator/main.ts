/**
 * The operator: creates clusters from manifests and keeps them as the manifests describe.
 * Composition root: the one file of this folder that uses the real clock, network and environment.
 */
import { homedir, hostname } from 'node:os';
import type { KeyTable } from '../manifest/mod.ts';
import {
  type Management,
  ManagementTls,
  MetricsRegistry,
  serveManagement,
} from '../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime, uuid } from '../runtime/mod.ts';
import { liveAccess } from './admin/mod.ts';
import { clusterReconciler } from './cluster/reconciler.ts';
import { consumerGroupReconciler } from './entities/consumergroup/reconciler.ts';
import { tenantReconciler } from './entities/tenant/reconciler.ts';
import { topicReconciler } from './entities/topic/reconciler.ts';
import { userReconciler } from './entities/user/reconciler.ts';
import { asAccepted, guarded } from './guard/guard.ts';
import { ApiServer } from './kube/api/api-server.ts';
import { httpTransport } from './kube/api/transport.ts';
import { loadCredentials } from './kube/credentials/discovery.ts';
import type { LeaseOptions } from './kube/leadership/leader-election.ts';
import type { Reconciler } from './kube/mod.ts';
import { findLabelSelector } from './kube/objects/label-selector.ts';
import { scopeMark } from './kube/reconciling/ownership.ts';
import { Reconcilers } from './kube/reconciling/reconcilers.ts';
import { operatorMeter, timeCalls } from './metrics.ts';
import type { OperatorConfig } from './options.ts';
import { brokerSetReconciler } from './workloads/brokerset/reconciler.ts';
import { controllerReconciler } from './workloads/controller/reconciler.ts';
import { nameServerReconciler } from './workloads/nameserver/reconciler.ts';
import { proxyReconciler } from './workloads/proxy/reconciler.ts';

export interface RoleKeys {
  readonly broker: KeyTable;
  readonly nameServer: KeyTable;
  readonly controller: KeyTable;
  readonly proxy: KeyTable;
}

export interface OperatorOptions {
  readonly version: string;
  /** The known options of each role, used to check the keys in the role's configuration file. */
  readonly keys: RoleKeys;
  readonly registry?: MetricsRegistry;
}

export interface Operator extends AsyncDisposable {
  /** The address that the management server actually listens on. */
  readonly address: Address;
  readonly registry: MetricsRegistry;
  /** Rejects when the lease is lost. The process must then exit. */
  readonly ended: Promise<void>;
  /** Whether the caches are complete. To act, the operator must also be the leader. */
  ready(): boolean;
  /** Waits for running reconciles and releases the lease. */
  close(): Promise<void>;
}

/** Resolves once the management port is served. The operator then works, or waits to lead. */
export async function startOperator(
  runtime: Runtime,
  config: OperatorConfig,
  { version, keys, registry = new MetricsRegistry() }: OperatorOptions,
): Promise<Operator> {
  const { clock, random, log } = runtime;
  const meter = operatorMeter(registry);
  const { credentials, namespace } = await loadCredentials(config.kubeconfig, {
    clock,
    environment: process.env,
    homeFolder: homedir(),
  });
  const identity = `${hostname()}_${uuid(random)}`;
  const transport = httpTransport(credentials, clock, `gantry-operator/${version}`);
  const access = liveAccess(runtime);
  const reconcilers = new Reconcilers(
    { clock, random, log },
    new ApiServer(runtime, transport, timeCalls(meter)),
    {
      reconcilers: allReconcilers(keys, config, namespace),
      keep: asAccepted,
      namespaces: namespacesOf(config),
      selector: findLabelSelector(config.selector) ?? (() => false),
      concurrency: config.concurrency,
      lease: leaseOf(config, namespace, identity),
      identity,
      access,
      version,
    },
    meter,
  );
  const management = await serve(runtime, config, reconcilers, registry);
  reconcilers.start();
  const { address } = management;
  log.info('Operator started', { version, identity, management: formatAddress(address) });
  let closing: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    await reconcilers.close();
    await access[Symbol.asyncDispose]();
    transport.close();
    await management.close();
  };
  const close = (): Promise<void> => (closing ??= stop());
  return {
    address,
    registry,
    ended: reconcilers.ended,
    ready: () => reconcilers.ready().length === 0,
    close,
    [Symbol.asyncDispose]: close,
  };
}

export function allReconcilers(
  keys: RoleKeys,
  config: OperatorConfig,
  ownNamespace?: string,
): readonly Reconciler[] {
  const { imageRepository: images, supervisedUpgrades: isSupervised, upgradePause } = config;
  const { upgradeWindow: window, runbookUrl } = config;
  const turns = { pauseMs: upgradePause * 1000, isSupervised, window };
  const reconcilers = [
    clusterReconciler(turns, images, ownNamespace, runbookUrl),
    nameServerReconciler(keys.nameServer, images),
    controllerReconciler(keys.controller, images),
    brokerSetReconciler(keys.broker, images),
    proxyReconciler(keys.proxy, images),
    topicReconciler(),
    consumerGroupReconciler(),
    userReconciler(),
    tenantReconciler(),
  ] as Reconciler[];
  return reconcilers.map(guarded);
}

function namespacesOf({ namespaces }: Pick<OperatorConfig, 'namespaces'>): readonly string[] {
  return namespaces === '' ? [] : namespaces.split(',');
}

function leaseOf(
  { leaderElection, leaseName, leaseNamespace, selector, ...config }: OperatorConfig,
  ownNamespace: string,
  identity: string,
): LeaseOptions | undefined {
  if (!leaderElection) return undefined;
  const namespace = leaseNamespace === '' ? ownNamespace : leaseNamespace;
  const marks = scopeMark({ namespaces: namespacesOf(config), selector });
  return { name: leaseName, namespace, identity, marks };
}

function serve(
  runtime: Runtime,
  config: OperatorConfig,
  reconcilers: Reconcilers,
  registry: MetricsRegistry,
): Promise<Management> {
  return serveManagement({
    address: { host: config.managementAddress, port: config.managementPort },
    live: () => reconcilers.live(),
    ready: () => reconcilers.ready(),
    registry,
    internalErrors: runtime.internalErrors,
    tls: ManagementTls.of(runtime, config),
  });
}
