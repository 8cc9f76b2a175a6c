/** Finds the groups of a local cluster's brokers, their masters, and the groups without a master. */

import { setTimeout as pause } from 'node:timers/promises';
import { MASTER_ID } from '../../protocol/mod.ts';
import type { ClusterStatus, PodLine } from '../supervisor/messages.ts';
import { askControllers, type Security, withInSync } from './in-sync.ts';

const POLL_MS = 100;
/** An election ends within this many polls, unless too many brokers of the group are gone. */
const POLLS_MAX = 20;

interface Processes {
  readonly nameServers: readonly string[];
  readonly brokers: readonly string[];
}

interface Found {
  /** What each broker reports about itself, by broker address. */
  readonly brokers: ReadonlyMap<string, Pick<PodLine, 'group' | 'master' | 'standby'>>;
  /** Whether clients find a master for every group. */
  readonly isComplete: boolean;
}

/** Undefined if no name server answers. */
type FindMasters = (processes: Processes) => Promise<Found | undefined>;

export async function withGroups(
  status: ClusterStatus,
  security: Security,
): Promise<ClusterStatus> {
  const found = await withMasters(status, (processes) => askProcesses(processes, security));
  return withInSync(found, (question) => askControllers(question, security));
}

/** Adds the masters to `status`. If a group has no master, waits briefly for an election. */
export async function withMasters(
  status: ClusterStatus,
  findMasters: FindMasters,
): Promise<ClusterStatus> {
  const addressesOf = (wanted: string): string[] =>
    status.pods.filter(({ ready, role }) => ready && role === wanted).map(({ address }) => address);
  const processes = { nameServers: addressesOf('nameserver'), brokers: addressesOf('broker') };
  if (processes.nameServers.length === 0 || processes.brokers.length === 0) return status;
  let found = await findMasters(processes);
  for (let polls = 1; polls < POLLS_MAX && found?.isComplete === false; polls++) {
    await pause(POLL_MS);
    found = await findMasters(processes);
  }
  if (found === undefined) return status;
  const { brokers } = found;
  return { ...status, pods: status.pods.map((pod) => ({ ...pod, ...brokers.get(pod.address) })) };
}

async function askProcesses(
  { nameServers, brokers }: Processes,
  security: Security,
): Promise<Found | undefined> {
  const { Admin, NetworkError, RemoteRefusal } = await import('../../client/mod.ts');
  await using admin = Admin.start({ nameServers, requestTimeoutMs: 1000, ...security });
  const ask = async (broker: string, atOtherSite: readonly string[]) => {
    const settings = await admin.brokerConfig(broker);
    const master = settings.get('brokerId') === String(MASTER_ID);
    const group = settings.get('brokerName') ?? null;
    const site = atOtherSite.includes(group ?? '') && ({ standby: true } as const);
    return [broker, { group, master, ...site }] as const;
  };
  try {
    const { atOtherSite = [], brokers: groups } = await admin.clusterInfo();
    const isComplete = [...groups].every(
      ([name, { addresses }]) => addresses.has(MASTER_ID) || atOtherSite.includes(name),
    );
    const answers = await Promise.all(brokers.map((broker) => ask(broker, atOtherSite)));
    return { isComplete, brokers: new Map(answers) };
  } catch (error) {
    if (error instanceof NetworkError || error instanceof RemoteRefusal) return undefined;
    throw error;
  }
}

export function missingMasters({ supervisor, pods }: ClusterStatus): string[] {
  if (supervisor === null) return [];
  const groups = new Set(pods.flatMap(({ group }) => group ?? []));
  const led = new Set(
    pods.filter(({ master, standby }) => master || standby).map(({ group }) => group),
  );
  const controllers = pods.filter(({ role }) => role === 'controller');
  // Count running controllers, not ready ones, because controllers are unready without a majority.
  const running = controllers.filter(({ pid }) => pid !== null).length;
  const needed = Math.floor(controllers.length / 2) + 1;
  return [
    ...[...groups]
      .filter((group) => !led.has(group))
      .map((group) => `${group} has no master: nobody can send to it`),
    ...(controllers.length === 0 || running >= needed
      ? []
      : [
          `Controllers that run: ${running} of ${controllers.length}; electing a master needs ${needed}`,
        ]),
  ];
}
