/** `kubectl gantry logs` and `report`. */
import { exitCodes, lastOfAll } from '../../runtime/command/mod.ts';
import {
  chosenPods,
  collectReport,
  followLogs,
  type Kubectl,
  listPods,
  type PodChoice,
  readLog,
  requireCluster,
} from '../kubectl/mod.ts';
import { print, printLog } from '../output.ts';

const NOTICE = `Look through it before you send it to anybody.
Secrets were not read; passwords, tokens, keys and environment variables are left out. Names of
topics, groups and nodes, addresses, and whatever was logged are in it.`;

export async function logs(
  kubectl: Kubectl,
  choice: PodChoice,
  { follow, lines }: { readonly follow?: boolean | undefined; readonly lines: number },
): Promise<void> {
  await requireCluster(kubectl, choice.cluster);
  const pods = chosenPods(await listPods(kubectl, choice.cluster), choice);
  if (follow === true) {
    const onLine = (pod: string, line: string) => printLog([{ pod, line }], true);
    return followLogs(kubectl, { ...choice, lines, signal: exitOnSignals(), onLine });
  }
  const warn = (text: string) => process.stderr.write(`${text}\n`);
  const all = await Promise.all(pods.map((pod) => readLog(kubectl, pod, lines, warn)));
  printLog(lastOfAll(all, lines), pods.length > 1);
}

export async function report(
  kubectl: Kubectl,
  name: string,
  options: { readonly folder?: string },
) {
  const { contents, path } = await collectReport(kubectl, name, options.folder);
  print(`${contents.join('\n')}\n\nAll of this is in ${path}. ${NOTICE}`);
}

/** The returned signal is aborted right before the process ends. */
function exitOnSignals(): AbortSignal {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      interrupted.abort();
      process.exit(exitCodes.Interrupted.code);
    });
  }
  return interrupted.signal;
}
