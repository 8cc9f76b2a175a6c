/**
 * Runs one role in the foreground from RocketMQ's own file: `gantry broker -c broker.conf
 * key=value`. It logs when it is ready, serves its health and metrics, and stops cleanly on
 * request.
 */

import nodeModule from 'node:module';
import { exitCodes, exitNameOf, explain } from '../runtime/command/mod.ts';
import {
  type ConfigOf,
  logNotes,
  type Note,
  type Options,
  type Schema,
} from '../runtime/config/mod.ts';
import {
  ManagementTls,
  type ManagementTlsSettings,
  type MetricsRegistry,
  serveManagement,
} from '../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../runtime/mod.ts';
import { configuration, type RoleSources } from './configuration.ts';
import { watchGarbage } from './garbage-watch.ts';
import type { UsualFiles } from './missed-files.ts';
import { serverRuntime } from './server-runtime.ts';
import { answerSignals } from './starting-signals.ts';

export interface RunningRole {
  /** The address that the role actually listens on. */
  readonly address: Address;
  ready(): boolean;
  /** If the role has several parts, names the parts that are not serving. */
  whyNotReady?(): readonly string[];
  readonly registry: MetricsRegistry;
  /** Rejects if the role must exit on its own. Absent if that never happens. */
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
    options: {
      readonly configFile?: string | undefined;
      readonly given: ReadonlySet<string>;
      readonly overridden?: ReadonlySet<string> | undefined;
    },
  ) => Promise<RunningRole>;
  /** The role listens only on its management port, and serves that port itself. */
  readonly managesItself?: boolean;
  /** True if the role stores nothing that a bug could damage. It then survives unhandled rejections. */
  readonly isStateless?: boolean;
}

export interface RoleArguments extends RoleSources {
  /** Whether to use a free port if the default management port is taken. RocketMQ's files set none. */
  readonly mayMoveManagement?: boolean;
  /** Notes about the command line, for the log. */
  readonly notes?: readonly Note[];
  /** The default configuration file of a broker that runs with a proxy. */
  readonly usualBrokerFile?: string | undefined;
  /** Set if RocketMQ would read files that the command line does not name. */
  readonly usualFiles?: UsualFiles;
  /** Whether a broker starts without its file, because that may be the sample of RocketMQ's image. */
  readonly isSample?: boolean;
  /** Set if a broker runs a proxy in the same process. */
  readonly proxy?: { readonly file: string | undefined } | undefined;
}

export async function runRole<T extends Options>(
  { schema, start, managesItself = false, isStateless = false }: RoleDefinition<T>,
  options: RoleArguments,
): Promise<void> {
  const { config, given, notes, overridden } = configuration(schema, options);
  const runtime = serverRuntime();
  const log = runtime.log.with({ role: schema.role });
  endOnBugs(runtime, isStateless);
  watchGarbage(runtime);
  logNotes(log, [...(options.notes ?? []), ...notes]);

  const common = config as unknown as RoleConfig;
  const tls = managesItself ? undefined : ManagementTls.of(runtime, common);
  const role = await start(runtime, config, { configFile: options.file, given, overridden });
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
    // Always report the role as alive: a failed process exits, and a blocked process cannot answer.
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
    // Flush the compile cache early. Node writes it at a normal exit, but most roles end by a signal.
    clock.after(CACHE_FLUSH_MS, () => nodeModule.flushCompileCache());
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
      // Ignore a second SIGTERM: Kubernetes and systemd send one after `mqshutdown` has sent the first.
      if (isFromScript && signal === 'SIGTERM') return;
      log.warn('Stopped at once, at the second signal', { signal });
      process.exit(exitCodes.Failed.code);
    }
    isStopping = true;
    void stop(signal);
  });
}

/** Ends the process on an uncaught error, or on settings that a role finds wrong while it runs. */
function endOnBugs({ internalErrors, log }: Runtime, isStateless: boolean): void {
  const end = (error: unknown): void => {
    if (exitNameOf(error) === 'Refused') {
      log.error('Ended: the settings must be corrected', { reason: explain(error) });
      process.exit(exitCodes.Refused.code);
    }
    log.error('Ended by an error that nobody expected', { error });
    process.exit(exitCodes[exitNameOf(error) === 'Bug' ? 'Bug' : 'Failed'].code);
  };
  process.on('uncaughtException', end);
  const contain = (error: unknown): void => internalErrors.contain('background work', error);
  process.on('unhandledRejection', isStateless ? contain : end);
}
