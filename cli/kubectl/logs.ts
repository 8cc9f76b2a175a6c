/** Reads the logs of a cluster's pods, including pods that start later. */
import { setMaxListeners } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { labels } from '../../manifest/mod.ts';
import { CommandError, type PodLog } from '../../runtime/command/mod.ts';
import type { Kubectl } from './kubectl.ts';
import { containerOf, listPods, type PodObject } from './objects.ts';

const POLL_MS = 3_000;

/** Reads the last `count` lines. If the pod has not started yet, calls `warn` with the reason. */
export async function readLog(
  kubectl: Kubectl,
  pod: PodObject,
  count: number,
  warn: (text: string) => void,
): Promise<PodLog> {
  const { name } = pod.metadata;
  try {
    const text = await kubectl.run(logArgs(pod, count));
    return { pod: name, lines: text.split('\n').filter((line) => line !== '') };
  } catch (error) {
    if (!(error instanceof CommandError) || error.exit !== 'Rejected') throw error;
    warn(`${name}: ${error.message}`);
    return { pod: name, lines: [] };
  }
}

function logArgs(pod: PodObject, lines: number): string[] {
  return ['logs', pod.metadata.name, `--container=${containerOf(pod)}`, `--tail=${lines}`];
}

export interface PodChoice {
  readonly cluster: string;
  /** A pod, a broker group, a component or a role; all pods if undefined. */
  readonly part: string | undefined;
}

/** Selects pods by any name that people may know from `status` or from the manifest. */
export function chosenPods(
  pods: readonly PodObject[],
  { cluster, part }: PodChoice,
): readonly PodObject[] {
  const names = pods.map((pod) => namesOf(pod, cluster));
  const wanted = part?.toLowerCase();
  const chosen = pods.filter((_, at) => wanted === undefined || names[at]?.includes(wanted));
  if (chosen.length > 0) return chosen;
  const message =
    pods.length === 0
      ? `${cluster} has no pods`
      : `${cluster} has no "${part}": it has ${[...new Set(names.flat())].join(', ')}`;
  throw new CommandError('NotFound', message);
}

function namesOf(pod: PodObject, cluster: string): string[] {
  const { name, labels: given = {} } = pod.metadata;
  const role = containerOf(pod);
  const set = given[labels.brokerSet.name];
  const group = given[labels.brokerGroup.name];
  const ofSet = set === undefined ? [] : [set, set.replace(`${cluster}-`, ''), `brokerset/${set}`];
  const ofServers = set === undefined ? [`${role}/${cluster}`] : [];
  return [role, ...ofServers, ...ofSet, ...(group === undefined ? [] : [group]), name];
}

interface Following extends PodChoice {
  readonly lines: number;
  /** Aborting this signal stops following the logs, and ends the `kubectl` processes. */
  readonly signal: AbortSignal;
  readonly onLine: (pod: string, line: string) => void;
}

/** Runs one `kubectl logs` for each container, even for containers that start later. */
export async function followLogs(kubectl: Kubectl, following: Following): Promise<void> {
  const { lines, signal, onLine, ...choice } = following;
  const known = new Set<string>();
  setMaxListeners(0, signal);
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    const pods = await findPods(kubectl, choice);
    for (const pod of pods) {
      const container = pod.status?.containerStatuses?.find(
        ({ name }) => name === containerOf(pod),
      );
      const id = container?.containerID;
      if (id === undefined || known.has(id)) continue;
      known.add(id);
      const args = [...logArgs(pod, isFirst ? lines : -1), '--follow'];
      const child = kubectl.start(args, ['ignore', 'pipe', 'inherit']);
      signal.addEventListener('abort', () => child.kill());
      if (child.stdout === null) continue;
      createInterface({ input: child.stdout }).on('line', (line) =>
        onLine(pod.metadata.name, line),
      );
    }
    await sleep(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
}

/** Returns an empty list while the API server does not answer or all pods are being replaced. */
async function findPods(kubectl: Kubectl, choice: PodChoice): Promise<readonly PodObject[]> {
  try {
    return chosenPods(await listPods(kubectl, choice.cluster), choice);
  } catch (error) {
    const isPassing =
      error instanceof CommandError && ['Unreachable', 'NotFound'].includes(error.exit);
    if (!isPassing) throw error;
    return [];
  }
}
