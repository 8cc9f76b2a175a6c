/**
 * `kubectl gantry admin`: runs `gantry admin` in a pod of the cluster, where all broker addresses can
 * be reached. It connects the user's terminal, and passes on the exit code.
 */
import { Command } from 'commander';
import {
  BROKER_FILE,
  CONFIG_FOLDER,
  CONTROLLER_FILE,
  NAME_SERVER_FILE,
} from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { addAdmin } from '../admin/admin-command.ts';
import { adminCommands } from '../admin/commands.ts';
import {
  type ClusterObject,
  containerOf,
  exitOf,
  isReady,
  type Kubectl,
  listPods,
  type PodObject,
  requireCluster,
} from '../kubectl/mod.ts';

const SERVER_FILES: ReadonlyMap<string, string> = new Map([
  ['nameserver', NAME_SERVER_FILE],
  ['controller', CONTROLLER_FILE],
  ['broker', BROKER_FILE],
]);

export async function admin(
  kubectl: Kubectl,
  name: string,
  words: readonly string[],
): Promise<void> {
  const [{ cluster }, pods] = await Promise.all([
    requireCluster(kubectl, name),
    listPods(kubectl, name),
  ]);
  const isClosed = (cluster.status?.tls ?? cluster.status?.auth) !== undefined;
  const usable = isClosed ? pods.filter((one) => SERVER_FILES.has(containerOf(one))) : pods;
  const pod = requirePod(usable, kubectl.hint(`status ${name}`));
  const more = isClosed
    ? ['--connect-as', `${CONFIG_FOLDER}/${SERVER_FILES.get(containerOf(pod))}`]
    : [];
  const command = ['gantry', 'admin', ...withNameServers(words, nameServersOf(cluster), more)];
  // Ask for a TTY only if input and output are both terminals, or line endings would be wrong.
  const isTerminal = process.stdin.isTTY && process.stdout.isTTY;
  const flags = [...(isTerminal ? ['--tty'] : []), '--stdin', `--container=${containerOf(pod)}`];
  const args = ['exec', ...flags, pod.metadata.name, '--', ...command];
  const child = kubectl.start(args, ['inherit', 'inherit', 'pipe']);
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    process.stderr.write(text.replace(/^command terminated with exit code \d+\n/m, ''));
  });
  process.exitCode = await exitOf(child);
}

/** Picks a ready pod. Prefers a name server, because brokers are busy with other work. */
function requirePod(pods: readonly PodObject[], hint: string): PodObject {
  const ready = pods.filter(isReady);
  const pod = ready.find((one) => containerOf(one) === 'nameserver') ?? ready[0];
  if (pod !== undefined) return pod;
  const message = `No pod of the cluster is ready, and the command has to run in one: \`${hint}\` shows why`;
  throw new CommandError('NotReady', message);
}

function nameServersOf({ metadata, status }: ClusterObject): string {
  const all = status?.endpoints?.find(({ name }) => name === 'nameservers');
  return all?.address ?? `${metadata.name}-nameserver:9876`;
}

/** Inserts `--nameserver` and `more` after the command's name, unless the user gave name servers. */
export function withNameServers(
  words: readonly string[],
  addresses: string,
  more: readonly string[] = [],
): readonly string[] {
  const before = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  if (before.some((word) => /^(?:-n|--nameserver(?:=|$))/.test(word))) return words;
  const program = new Command();
  addAdmin(program, adminCommands);
  let command = program.commands[0];
  for (const [index, word] of words.entries()) {
    command = command?.commands.find((one) => one.name() === word);
    if (command === undefined) return words;
    if (command.commands.length > 0) continue;
    const after = index + 1;
    return [...words.slice(0, after), '--nameserver', addresses, ...more, ...words.slice(after)];
  }
  return words;
}
