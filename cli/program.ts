/** The commands of `gantry`. The code of a command is loaded only when it runs. */
import { Command, Option, type ParseOptionsResult } from 'commander';
import {
  calledAs,
  DEFAULT_NAME_SERVER,
  DEFAULT_STATE,
  ownVersion,
  PLUGIN,
} from '../runtime/command/mod.ts';
import { withoutPasswords } from '../runtime/config/mod.ts';
import { findNearest } from '../runtime/mod.ts';
import { addAdmin } from './admin/admin-command.ts';
import type { CommandTable } from './admin/command-table.ts';
import { addBackups } from './backup-commands.ts';
import { addKubernetes, KUBERNETES_DOC } from './kubernetes/commands.ts';
import { addMigrate } from './migrate/commands.ts';

const nameOption = (neededWhen = 'there are several') =>
  new Option('--name <cluster>', `the local cluster; needed when ${neededWhen}`);
const stateOption = () =>
  new Option('--state <folder>', 'where local clusters keep their state and data').default(
    DEFAULT_STATE,
  );
const outputOption = () =>
  new Option('-o, --output <form>', 'how to print it').choices(['table', 'json']).default('table');

/** Reads its own options anywhere, but leaves a line of `kubernetes` whole: `admin` passes it on. */
class Gantry extends Command {
  override parseOptions(words: string[]): ParseOptionsResult {
    this.enablePositionalOptions(words[0] === 'kubernetes');
    return super.parseOptions(words);
  }
}

/** `adminCommands` take long to load, so a command line that cannot need them leaves them out. */
export function program(adminCommands: CommandTable = {}): Command {
  const gantry = new Gantry('gantry')
    .description("A messaging cluster that speaks Apache RocketMQ 5's protocols.")
    .version(ownVersion(), '-v, --version')
    .exitOverride()
    .hook('preSubcommand', async (_gantry, command) => {
      // This import does not slow a role's normal start, which `role-line.ts` handles on its own.
      const { addKeys } = await import('./role-help.ts');
      await addKeys(command);
    });
  addRoles(gantry);
  addCluster(gantry);
  addPods(gantry);
  addStores(gantry);
  addBackups(gantry, outputOption());
  addAdmin(gantry, adminCommands);
  addMigrate(gantry, outputOption());
  addKubernetes(gantry.command('kubernetes').description(KUBERNETES_DOC));
  gantry
    .command('health')
    .description('end with 0 if a server is ready and with 1 if not, for health checks')
    .argument('[host:port]', 'its management port', '127.0.0.1:8090')
    .action(async (where: string) => (await import('./commands/health.ts')).health(where));
  gantry
    .command('hash-password')
    .description(
      "read a password from standard input, and print its hash for a dashboard's account",
    )
    .action(async () => (await import('./commands/hash-password.ts')).printPasswordHash());
  gantry
    .command('version')
    .description('print the version')
    .action(() => {
      process.stdout.write(`gantry ${ownVersion()} (Node ${process.version})\n`);
    });
  explainUsageErrors(gantry);
  return gantry;
}

export function kubectlPlugin(): Command {
  const plugin = new Command(PLUGIN)
    .description('Look after messaging clusters on Kubernetes.')
    .version(ownVersion(), '-v, --version')
    .exitOverride();
  addKubernetes(plugin);
  explainUsageErrors(plugin);
  return plugin;
}

interface RoleFlags {
  readonly configFile?: string;
  readonly enableProxy?: boolean;
  readonly proxyConfig?: string;
  readonly brokerConfigFiles?: string;
}

function addRoles(gantry: Command): void {
  const descriptions = {
    nameserver: 'run a name server in the foreground, from a namesrv.conf',
    broker: 'run a broker in the foreground, from a broker.conf',
    container: 'run several brokers in one process in the foreground, from a broker-container.conf',
    controller: 'run a controller in the foreground, from a controller.conf',
    proxy: 'run a proxy for gRPC and remoting clients in the foreground, from an rmq-proxy.json',
    dashboard: 'run the web dashboard in the foreground, for a cluster of Gantry or of RocketMQ',
    operator:
      'run the operator in the foreground: it makes clusters of the manifests in a Kubernetes',
  };
  for (const [role, description] of Object.entries(descriptions)) {
    const format =
      role === 'proxy'
        ? "JSON, as RocketMQ's own file has it"
        : "properties, as RocketMQ's own file has them";
    const command = gantry
      .command(role)
      .description(description)
      .argument('[key=value...]', 'options that override the file')
      .option('-c, --config-file <file>', format)
      .action((assignments: string[], flags: RoleFlags) => runWithFlags(role, assignments, flags));
    if (role === 'container') {
      command.option('-b, --broker-config-files <files>', 'the same as brokerConfigPaths=<files>');
    }
    if (role !== 'broker') continue;
    command
      .option('--enable-proxy', 'also run a proxy in this process')
      .option('--proxy-config <file>', 'the rmq-proxy.json of that proxy');
  }
}

async function runWithFlags(
  role: string,
  pairs: readonly string[],
  { configFile, enableProxy, proxyConfig, brokerConfigFiles: files }: RoleFlags,
): Promise<void> {
  const { roles } = await import('./roles.ts');
  const hasProxy = enableProxy === true || proxyConfig !== undefined;
  const proxy = hasProxy ? { file: proxyConfig } : undefined;
  const assignments = files === undefined ? pairs : [...pairs, `brokerConfigPaths=${files}`];
  await roles[role]?.({ file: configFile, assignments, proxy });
}

function addCluster(gantry: Command): void {
  const up = gantry
    .command('up')
    .description('run the cluster of a manifest as local processes, or a cluster for a test')
    .option(
      '-f, --file <manifest>',
      'YAML with a RocketMQCluster and perhaps its topics, groups, users and tenants, - for standard input; one name server, one broker and one proxy when left out',
    )
    .option('--name <cluster>', 'use this name instead of the one in the manifest')
    .option(
      '--nameserver <host:port>',
      `where the first name server listens; when left out, where it did before, or ${DEFAULT_NAME_SERVER}`,
    )
    .option(
      '--proxy <host:port>',
      'where the first proxy serves gRPC; when left out, where it did before, or 127.0.0.1:8081 if the name server has its default address',
    )
    .option(
      '--timeout <seconds>',
      'how long to wait until it is ready, and until a removed broker group is empty',
      '120',
    )
    .option('--attach', 'stay with the logs; Ctrl-C stops the cluster')
    .addOption(stateOption())
    .action(async (options) => {
      if (options.test === true) return (await import('./commands/up-test.ts')).upTest(options);
      const ofTests = testOptions().find((one) => one.attributeName() in options);
      if (ofTests !== undefined) up.error(`error: option '${ofTests.long}' needs --test`);
      return (await import('./commands/up.ts')).up(options);
    });
  for (const option of testOptions()) up.addOption(option);
  gantry
    .command('down')
    .description('stop a local cluster; its data stays')
    .option('--delete-data', 'delete the data too')
    .option('--yes', 'do not ask')
    .addOption(nameOption())
    .addOption(stateOption())
    .action(async (options) => (await import('./commands/down.ts')).down(options));
  gantry
    .command('status')
    .description('show a local cluster; without --name all that run, as JSON one document each')
    .addOption(outputOption())
    .addOption(nameOption())
    .addOption(stateOption())
    .action(async (options) => (await import('./commands/status.ts')).status(options));
  gantry
    .command('supervise', { hidden: true })
    .argument('<state>')
    .argument('<cluster>')
    .action(async (state: string, cluster: string) => {
      const { supervise } = await import('../local/mod.ts');
      await supervise(state, cluster);
    });
}

function testOptions(): Option[] {
  return [
    new Option(
      '--test',
      'run a cluster for a test in the foreground: on free ports, with a temporary store, and with controls for its clock and its faults. It prints its addresses as JSON, and takes only topics and groups from --file',
    ).conflicts(['name', 'nameserver', 'proxy', 'timeout', 'attach', 'state']),
    new Option(
      '--topic <topics...>',
      'with --test: topics, perhaps with their types, such as jobs or orders:FIFO',
    ),
    new Option('--broker-option <key=value...>', 'with --test: options of the broker'),
    new Option('--proxy-option <key=value...>', 'with --test: options of the proxy'),
    new Option(
      '--handler-wait-ms <ms>',
      'with --test: how long the clock waits for a consumer to finish a message; 1000 when left out',
    ),
    new Option(
      '--owner <pid>',
      'with --test: the cluster ends with this process; the parent process when left out',
    ),
  ];
}

function addPods(gantry: Command): void {
  gantry
    .command('logs')
    .description('show the logs of a local cluster')
    .argument('[pod]', 'one of them; all when left out')
    .option('-f, --follow', 'keep printing new lines')
    .option('-l, --lines <count>', 'how many of the last lines, of all pods together', '100')
    .addOption(nameOption())
    .addOption(stateOption())
    .action(async (pod, options) => (await import('./commands/logs.ts')).logs(pod, options));
  const descriptions = {
    stop: 'stop one pod cleanly; it stays stopped',
    start: 'start a pod that was stopped',
    kill: 'kill one pod as a crash would (kill -9); it is started again',
  } as const;
  for (const want of ['stop', 'start', 'kill'] as const) {
    gantry
      .command(want)
      .description(descriptions[want])
      .argument('<pod>')
      .addOption(nameOption('several have the pod'))
      .addOption(stateOption())
      .action(async (pod, options) => {
        const { changePod } = await import('./commands/pods.ts');
        await changePod(want, pod, options);
      });
  }
}

function addStores(gantry: Command): void {
  gantry
    .command('backup')
    .description('copy the store of a broker, which may be running, to standard output (tar)')
    .argument('<store>', "the store's folder, as storePathRootDir of the broker")
    .option(
      '--keys <file>',
      'encrypt with the first key of this file; in a pod, that of its broker',
    )
    .action(async (store, flags) => (await import('./commands/backup.ts')).backup(store, flags));
  gantry
    .command('restore')
    .description('make a store of a backup from standard input')
    .argument('<store>', 'a new or empty folder, the storePathRootDir of the broker to start')
    .option('--keys <file>', 'the key file for an encrypted backup; in a pod, that of its broker')
    .action(async (store, flags) =>
      (await import('./commands/backup.ts')).restoreStore(store, flags),
    );
  gantry
    .command('keygen')
    .description('print a new key for stored passwords and backups, as a line of a key file')
    .action(async () => (await import('./commands/backup.ts')).printKey());
}

/** Formats errors in a command line like all other errors, and points to the matching help. */
function explainUsageErrors(command: Command, words: readonly string[] = []): void {
  const typed = [calledAs(), ...words].join(' ');
  const what = command.commands.length > 0 ? 'shows all commands' : 'says what it takes';
  command
    .showHelpAfterError(`(${typed} --help ${what})`)
    // Turn off Commander's suggestions, which are often far off. `suggestion` replaces them.
    .showSuggestionAfterError(false)
    .configureOutput({
      outputError: (text, write) => write(explained(text, command)),
    });
  for (const below of command.commands) explainUsageErrors(below, [...words, below.name()]);
}

function explained(text: string, command: Command): string {
  return text
    .replace(/(?<=unknown option ').*(?=')/, withoutPasswords)
    .replace(/^error: /, 'gantry: ')
    .trimEnd()
    .concat(suggestion(text, command), '\n');
}

function suggestion(text: string, command: Command): string {
  const [, kind, word = ''] = /unknown (command|option) '([^']+)'/.exec(text) ?? [];
  const names =
    kind === 'option'
      ? command.options.flatMap(({ long }) => long ?? [])
      : command
          .createHelp()
          .visibleCommands(command)
          .map((below) => below.name());
  const nearest = kind === undefined ? undefined : findNearest(word, names);
  return nearest === undefined ? '' : ` (did you mean ${nearest}?)`;
}
