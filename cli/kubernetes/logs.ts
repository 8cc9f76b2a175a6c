/** `kubectl gantry logs`: merges the logs of a cluster's pods, including pods that start later. */

import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { labels } from '../../manifest/mod.ts';
import { CommandError } from '../command-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { merged, type PodLog } from '../local/log-merge.ts';
import { print } from '../output.ts';
import type { Kubectl } from './kubectl.ts';
import { requireCluster } from './objects.ts';
import { containerOf, listPods, type PodObject } from './workloads.ts';

export interface LogsOptions {
  readonly follow?: boolean | undefined;
  readonly lines: number;
}

const POLL_MS = 3_000;

export async function logs(kubectl: Kubectl, choice: Choice, options: LogsOptions): Promise<void> {
  await requireCluster(kubectl, choice.cluster);
  const pods = chosenPods(await listPods(kubectl, choice.cluster), choice);
  if (options.follow === true) {
    await follow(kubectl, { ...choice, lines: options.lines });
    return;
  }
  const said = await Promise.all(pods.map((pod) => readLog(kubectl, pod, options.lines)));
  const last = options.lines === 0 ? [] : merged(said).slice(-options.lines);
  for (const { pod, line } of last) print(pods.length === 1 ? line : `${pod} | ${line}`);
}

/** A pod that has not started has no log; the others have. */
async function readLog(kubectl: Kubectl, pod: PodObject, count: number): Promise<PodLog> {
  const { name } = pod.metadata;
  try {
    const text = await kubectl.run(logArgs(pod, count));
    return { pod: name, lines: text.split('\n').filter((line) => line !== '') };
  } catch (error) {
    if (!(error instanceof CommandError) || error.exit !== 'Rejected') throw error;
    process.stderr.write(`${name}: ${error.message}\n`);
    return { pod: name, lines: [] };
  }
}

function logArgs(pod: PodObject, lines: number): string[] {
  return ['logs', pod.metadata.name, `--container=${containerOf(pod)}`, `--tail=${lines}`];
}

interface Choice {
  readonly cluster: string;
  /** A pod, a broker group, a component or a role; all pods without it. */
  readonly part: string | undefined;
}

/** Any name under which people know a pod, in `status` and in the manifest. */
export function chosenPods(
  pods: readonly PodObject[],
  { cluster, part }: Choice,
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

interface Following extends Choice {
  readonly lines: number;
}

/** One `kubectl logs` for each container, also for those that are started later. */
async function follow(kubectl: Kubectl, { lines, ...choice }: Following): Promise<never> {
  const known = new Set<string>();
  const children: ChildProcess[] = [];
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      for (const child of children) child.kill();
      process.exit(exitCodes.Interrupted.code);
    });
  }
  for (let isFirst = true; ; isFirst = false) {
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
      children.push(child);
      if (child.stdout === null) continue;
      createInterface({ input: child.stdout }).on('line', (line) => {
        print(`${pod.metadata.name} | ${line}`);
      });
    }
    await sleep(POLL_MS);
  }
}

/** None while the API server does not answer, or all pods are being replaced. */
async function findPods(kubectl: Kubectl, choice: Choice): Promise<readonly PodObject[]> {
  try {
    return chosenPods(await listPods(kubectl, choice.cluster), choice);
  } catch (error) {
    const isPassing =
      error instanceof CommandError && ['Unreachable', 'NotFound'].includes(error.exit);
    if (!isPassing) throw error;
    return [];
  }
}
