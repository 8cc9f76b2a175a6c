/**
 * The commands for clusters on Kubernetes: `gantry kubernetes …`, and `kubectl gantry …` where
 * `kubectl-gantry` is on the PATH. Each is loaded only when it runs.
 */
import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { secondsMs, wholeNumber } from '../admin/arguments.ts';
import type { Kubectl, KubectlOptions } from '../kubectl/mod.ts';

export const KUBERNETES_DOC =
  'look after clusters on Kubernetes, with your kubectl; as a plugin of it: kubectl gantry';

const LINES_MAX = 1_000_000;

export function addKubernetes(kubernetes: Command): void {
  // Use positional options, so that the options after `admin` are not parsed here.
  withKubectlOptions(kubernetes).enablePositionalOptions();
  addStatus(kubernetes);
  addChanges(kubernetes);
  addDrain(kubernetes);
  addInspection(kubernetes);
  addStorageVersion(kubernetes);
}

/** These options may also precede the command's name. */
function withKubectlOptions(command: Command): Command {
  return command
    .option('-n, --namespace <namespace>', 'of the cluster; without it that of the context')
    .option('--context <context>', 'of the kubeconfig; without it the current one')
    .option('--kubeconfig <file>', 'the kubeconfig file; without it the one that kubectl finds');
}

/** Accepts only a Kubernetes name, which `kubectl` cannot mistake for an option. */
function objectName(text: string): string {
  if (/^[a-z0-9](?:[-.a-z0-9]*[a-z0-9])?$/.test(text)) return text;
  throw new InvalidArgumentError('Expected a name of small letters, digits and dashes.');
}

function ofCluster(command: Command): Command {
  return withKubectlOptions(command).argument(
    '<cluster>',
    'name of the RocketMQCluster',
    objectName,
  );
}

function waiting(command: Command): Command {
  return command
    .option('--wait', 'show how far it is, until it is done')
    .option('--timeout <seconds>', 'the longest time for --wait', secondsMs);
}

async function kubectlFor(command: Command): Promise<Kubectl> {
  const options: KubectlOptions = { ...command.parent?.opts(), ...command.opts() };
  return (await import('../kubectl/mod.ts')).findKubectl(options);
}

function addStatus(kubernetes: Command): void {
  withKubectlOptions(kubernetes.command('status'))
    .description('show whether clusters serve, what needs a person, and what is under way')
    .argument('[cluster]', 'name of the RocketMQCluster; all when left out', objectName)
    .option('-A, --all-namespaces', 'of all namespaces')
    .addOption(
      new Option('-o, --output <form>', 'how to print it')
        .choices(['table', 'json'])
        .default('table'),
    )
    .action(async (name: string | undefined, options, command: Command) => {
      const { status } = await import('./status.ts');
      await status(await kubectlFor(command), name, options);
    });
}

function addChanges(kubernetes: Command): void {
  waiting(ofCluster(kubernetes.command('restart')))
    .description('replace all pods, one after another, while the cluster serves')
    .action(async (name: string, options, command: Command) => {
      const { restart } = await import('./changes.ts');
      await restart(await kubectlFor(command), name, options);
    });
  const descriptions = {
    pause: 'keep the operator from changing or repairing a cluster; it serves on',
    resume: 'let the operator change and repair a cluster again',
  } as const;
  for (const want of ['pause', 'resume'] as const) {
    ofCluster(kubernetes.command(want))
      .description(descriptions[want])
      .action(async (name: string, _options, command: Command) => {
        const { setPaused } = await import('./changes.ts');
        await setPaused(await kubectlFor(command), name, want === 'pause');
      });
  }
}

function addDrain(kubernetes: Command): void {
  waiting(ofCluster(kubernetes.command('drain')))
    .description('remove the newest broker group of a set, once consumers have read its messages')
    .argument('<broker set>', 'its name in the RocketMQCluster', objectName)
    .option('--cancel', 'keep the groups that are being removed')
    .option('--yes', 'do not ask')
    .action(async (cluster: string, set: string, options, command: Command) => {
      const { drain } = await import('./changes.ts');
      await drain(await kubectlFor(command), { cluster, set }, options);
    });
}

function addStorageVersion(kubernetes: Command): void {
  withKubectlOptions(kubernetes.command('storage-version'))
    .description('store the objects of all namespaces in one version of the CRDs')
    .addArgument(
      new Argument('<version>', 'v1, or v1alpha1 before a rollback').choices(['v1', 'v1alpha1']),
    )
    .action(async (version: string, _options, command: Command) => {
      const { storeAs } = await import('./changes.ts');
      await storeAs(await kubectlFor(command), version);
    });
}

function addInspection(kubernetes: Command): void {
  ofCluster(kubernetes.command('logs'))
    .description('show the logs of all pods in one')
    .argument('[part]', 'a component, a role, a broker group or a pod; all when left out')
    .option('-f, --follow', 'keep printing new lines, also new pods')
    .option(
      '-l, --lines <count>',
      'how many of the last lines; with --follow of each pod',
      wholeNumber(0, LINES_MAX),
      100,
    )
    .action(async (cluster: string, part: string | undefined, options, command: Command) => {
      const { logs } = await import('./inspection.ts');
      await logs(await kubectlFor(command), { cluster, part }, options);
    });
  ofCluster(kubernetes.command('admin'))
    .description('run a command of `gantry admin` in a pod of the cluster')
    .argument('<words...>', 'what follows `gantry admin`, with its options')
    .passThroughOptions()
    .action(async (name: string, words: readonly string[], _options, command: Command) => {
      const { admin } = await import('./admin.ts');
      await admin(await kubectlFor(command), name, words);
    });
  ofCluster(kubernetes.command('report'))
    .description('collect what a maintainer needs in a folder, without secrets')
    .option('--folder <folder>', 'a new one; named after the cluster and the time when left out')
    .action(async (name: string, options, command: Command) => {
      const { report } = await import('./inspection.ts');
      await report(await kubectlFor(command), name, options);
    });
}
