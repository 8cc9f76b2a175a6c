/** `gantry logs`: prints the logs of pods, and with `-f` also new lines. */
import { setTimeout as pause } from 'node:timers/promises';
import { LogTail, lastLines, requireCluster, type StateFolder } from '../../local/mod.ts';
import { CommandError, lastOfAll, merged } from '../../runtime/command/mod.ts';
import { printLog } from '../output.ts';

export interface LogsOptions {
  readonly name?: string | undefined;
  readonly state: string;
  readonly follow?: boolean | undefined;
  readonly lines: string;
}

const POLL_MS = 100;

export async function logs(pod: string | undefined, options: LogsOptions): Promise<void> {
  const folder = requireCluster(options.state, options.name, pod);
  const count = Number(options.lines);
  if (!Number.isInteger(count) || count < 0) {
    const message = `--lines is "${options.lines}", expected a whole number`;
    throw new CommandError('Usage', message);
  }
  const pods = selectPods(folder, pod);
  const logs = pods.map((name) => ({ pod: name, lines: lastLines(folder.log(name), count) }));
  printLog(lastOfAll(logs, count), pods.length > 1);
  if (options.follow === true) await follow(folder, { pods });
}

export interface FollowOptions {
  readonly pods?: readonly string[];
  readonly signal?: AbortSignal;
}

export async function follow(
  folder: StateFolder,
  { pods = selectPods(folder, undefined), signal }: FollowOptions,
): Promise<void> {
  const tails = pods.map((pod) => ({ pod, tail: new LogTail(folder.log(pod)) }));
  while (signal?.aborted !== true) {
    const logs = tails.map(({ pod, tail }) => ({ pod, lines: tail.newLines() }));
    printLog(merged(logs), pods.length > 1);
    await pause(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
}

function selectPods(folder: StateFolder, pod: string | undefined): string[] {
  const known = folder.findDesired()?.processes.map((process) => process.pod) ?? [];
  if (pod === undefined) return known;
  if (known.includes(pod)) return [pod];
  throw new CommandError('NotFound', `There is no pod "${pod}": there is ${known.join(', ')}`);
}
