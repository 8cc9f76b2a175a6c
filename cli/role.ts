/**
 * Runs one role in the foreground from RocketMQ's own file: `gantry broker -c broker.conf
 * key=value`. It logs when it is ready, serves its health and metrics, and stops cleanly on
 * request.
 */

import nodeModule from 'node:module';
import { exitCodes, exitNameOf } from '../command/mod.ts';
import { type ConfigOf, logNotes, type Note, type Options, type Schema } from '../config/mod.ts';
import {
  ManagementTls,
  type ManagementTlsSettings,
  type MetricsRegistry,
  serveManagement,
} from '../metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../runtime/mod.ts';
import { configuration, type RoleSources } from './configuration.ts';
import { serverRuntime } from './server-runtime.ts';
import { answerSignals } from './starting-signals.ts';

/** The result of `startBroker`, `startNameServer` and `startOperator`. */
export interface RunningRole {
  /** The address it listens on, with the actual port. */
  readonly address: Address;
  /** Whether it is serving. */
  ready(): boolean;
  /** What does not serve, if the role has several parts. */
  whyNotReady?(): readonly string[];
  readonly registry: MetricsRegistry;
  /** Rejects if the role has to end without a request to stop. If absent, that never happens. */
  readonly ended?: Promise<void>;
  close(): Promise<void>;
}

/** Options that every role has. */
export interface RoleConfig extends ManagementTlsSettings {
  readonly managementAddress: string;
  readonly managementPort: number;
  readonly metricsExporterType: 'DISABLE' | 'PROM' | 'OTLP_GRPC';
  readonly metricsPromExporterHost: string;
  readonly metricsPromExporterPort: number;
}

export interface RoleDefinition<T extends Options> {
  readonly schema: Schema<T>;
  readonly start: (
    runtime: Runtime,
    config: ConfigOf<T>,
    options: { readonly configFile?: string | undefined; readonly given: ReadonlySet<string> },
  ) => Promise<RunningRole>;
  /** The role listens only on its management port, and serves that port itself. */
  readonly managesItself?: boolean;
  /** The role stores nothing that a bug could damage, so an unhandled rejection is contained. */
  readonly isStateless?: boolean;
}

export interface RoleArguments extends RoleSources {
  /** RocketMQ has no management port, so its files give all servers of a machine the same one. */
  readonly mayMoveManagement?: boolean;
  /** What the log must say about the command line. */
  readonly notes?: readonly Note[];
  /** The file of a broker with a proxy, if no other file is named. */
  readonly usualBrokerFile?: string | undefined;
  /** For a broker: a proxy runs in the same process. */
  readonly proxy?: { readonly file: string | undefined } | undefined;
}

/** Loads the configuration, starts the role and runs it until it is told to stop. */
export async function runRole<T extends Options>(
  { schema, start, managesItself = false, isStateless = false }: RoleDefinition<T>,
  options: RoleArguments,
): Promise<void> {
  const { config, given, notes } = configuration(schema, options);
  const runtime = serverRuntime();
  const log = runtime.log.with({ role: schema.role });
  endOnBugs(runtime, isStateless);
  logNotes(log, [...(options.notes ?? []), ...notes]);

  const common = config as unknown as RoleConfig;
  const tls = managesItself ? undefined : ManagementTls.of(runtime, common);
  const role = await start(runtime, config, { configFile: options.file, given });
  const moveManagement = (error: unknown) => {
    const mayMove = options.mayMoveManagement === true && !given.has('managementPort');
    if (!mayMove || exitNameOf(error) !== 'PortInUse') throw error;
    log.warn('The management port is in use: takes any free one', { port: common.managementPort });
    return manage(runtime, role, { ...common, managementPort: 0 }, tls);
  };
  const management = managesItself
    ? undefined
    : await manage(runtime, role, common, tls)
        .catch(moveManagement)
        .catch(async (error: unknown) => {
          await role.close();
          throw error;
        });
  const stop = async (signal: NodeJS.Signals): Promise<void> => {
    log.info('Stopping', { signal });
    await management?.close();
    await role.close();
    log.info('Stopped');
    process.exit(exitCodes.Done.code);
  };
  onSignals(stop, runtime, options);
  role.ended?.catch((error: unknown) => {
    log.error('Ended, to be started again', { error });
    process.exit(exitCodes.Failed.code);
  });
  logWhenReady(role, runtime, {
    role: schema.role,
    ...(management && { address: formatAddress(role.address) }),
    management: formatAddress((management ?? role).address),
  });
}

const NOT_READY = 'it has started and does not serve yet';

function manage(
  { internalErrors }: Runtime,
  role: RunningRole,
  config: RoleConfig,
  tls: ManagementTls | undefined,
) {
  return serveManagement({
    tls,
    internalErrors,
    address: { host: config.managementAddress, port: config.managementPort },
    exporterAddress:
      config.metricsExporterType === 'PROM'
        ? { host: config.metricsPromExporterHost, port: config.metricsPromExporterPort }
        : undefined,
    // A process that answers is alive: a fatal error ends it, and a blocked event loop does not answer.
    live: () => [],
    ready: () => (role.ready() ? [] : (role.whyNotReady?.() ?? [NOT_READY])),
    registry: role.registry,
  });
}

const READY_POLL_MS = 5;
const CACHE_FLUSH_MS = 2_000;

function logWhenReady(
  role: RunningRole,
  { clock, log }: Runtime,
  facts: Readonly<Record<string, unknown>>,
): void {
  const poll = (): void => {
    if (!role.ready()) {
      clock.after(READY_POLL_MS, poll);
      return;
    }
    log.info('Ready', { ...facts, pid: process.pid, ms: Math.round(process.uptime() * 1000) });
    // Node writes its compile cache at a normal exit, but most roles are ended by a signal.
    clock.after(CACHE_FLUSH_MS, () => {
      // Node 20 has no such cache.
      (nodeModule as { flushCompileCache?(): void }).flushCompileCache?.();
    });
  };
  poll();
}

function onSignals(
  stop: (signal: NodeJS.Signals) => Promise<void>,
  { log }: Runtime,
  { isFromScript }: RoleArguments,
): void {
  let isStopping = false;
  answerSignals((signal) => {
    if (isStopping) {
      // Kubernetes and systemd send their own signal after `mqshutdown`.
      if (isFromScript && signal === 'SIGTERM') return;
      log.warn('Stopped at once, at the second signal', { signal });
      process.exit(exitCodes.Failed.code);
    }
    isStopping = true;
    void stop(signal);
  });
}

/** A bug that is not contained ends the process. Kubernetes, the supervisor and the replicas can handle that. */
function endOnBugs({ internalErrors, log }: Runtime, isStateless: boolean): void {
  const end = (error: unknown): void => {
    log.error('Ended by an error that nobody expected', { error });
    process.exit(exitCodes[exitNameOf(error) === 'Bug' ? 'Bug' : 'Failed'].code);
  };
  process.on('uncaughtException', end);
  const contain = (error: unknown): void => internalErrors.contain('background work', error);
  process.on('unhandledRejection', isStateless ? contain : end);
}
