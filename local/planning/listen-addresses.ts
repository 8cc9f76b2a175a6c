/**
 * Checks whether the servers of a cluster can listen on their addresses. The check runs before a change
 * stops anything, because a server that cannot listen would exit right after it starts.
 */

import { CommandError } from '../../runtime/command/mod.ts';
import { environmentName, parseProperties } from '../../runtime/config/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import type { LocalProcess } from '../pods/local-process.ts';
import { isRunning } from '../process-identity.ts';
import type { StateFolder } from '../state-folder.ts';
import { requireFree } from './port-owner.ts';

interface Place {
  readonly address: Address;
  /** What the user can do instead of stopping the process that uses the address. */
  readonly remedy: string;
}

/** Throws if a pod of `processes` could not listen. Pods that do not change are not checked. */
export async function requireAddresses(
  processes: readonly LocalProcess[],
  folder: StateFolder,
): Promise<void> {
  const running = folder.findRunning()?.pods ?? {};
  const before = new Map(folder.findDesired()?.processes.map(({ pod, hash }) => [pod, hash]));
  const chosen = new Set<string>();
  for (const process of processes) {
    const own = running[process.pod];
    const runs = own !== undefined && isRunning(own);
    const stays = runs && before.get(process.pod) === process.hash;
    for (const { address, remedy } of placesOf(process)) {
      const where = formatAddress(address);
      if (chosen.has(where)) {
        const message = `Cannot listen on ${where}: another server of the cluster is to listen there; ${remedy}`;
        throw new CommandError('PortInUse', message);
      }
      chosen.add(where);
      if (!stays) await requireFree(address, remedy, runs ? own.pid : undefined);
    }
  }
}

/** The addresses for clients, for health and metrics, and for RocketMQ's own metrics port. */
function placesOf({ role, host, port, probes, files, env }: LocalProcess): Place[] {
  const settings = new Map(files.flatMap(settingsIn));
  const exporter = {
    host: settings.get('metricsPromExporterHost') ?? host,
    port: Number(settings.get('metricsPromExporterPort') ?? 5557),
  };
  const otherCluster = 'choose another cluster name with --name';
  const remedy = findOtherAddress(role, { host, port }) ?? otherCluster;
  const remotingPort =
    role === 'proxy' ? Number(env[environmentName(role, 'remotingListenPort')]) : 0;
  return [
    { address: { host, port }, remedy },
    ...(remotingPort === 0 ? [] : [{ address: { host, port: remotingPort }, remedy }]),
    { address: { host: probes.readiness.host, port: probes.readiness.port }, remedy: otherCluster },
    ...(settings.get('metricsExporterType') === 'PROM' && exporter.port !== 0
      ? [{ address: exporter, remedy: 'change metricsPromExporterHost or metricsPromExporterPort' }]
      : []),
  ];
}

function settingsIn({ path, text }: LocalProcess['files'][number]): [string, string][] {
  if (path.endsWith('.json')) return Object.entries(JSON.parse(text) as Record<string, string>);
  return parseProperties(text).entries.map(({ key, value }) => [key, value]);
}

/** The roles whose address can be set with an option of `gantry up`, and how many ports each uses. */
const MOVABLE: Readonly<Record<string, number>> = { nameserver: 1, proxy: 2 };

/** Suggests another address. It is always on loopback, whatever host was requested. */
function findOtherAddress(role: string, { host, port }: Address): string | undefined {
  const step = MOVABLE[role];
  if (step === undefined) return undefined;
  const near = {
    host: host.startsWith('127.') ? host : '127.0.0.1',
    port: ((port + step - 1) % 65_535) + 1,
  };
  return `choose another address: --${role} ${formatAddress(near)}`;
}
