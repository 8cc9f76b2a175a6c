/** The command line of `gantry backups`. Its code is loaded only when it runs. */
import { type Command, Option } from 'commander';
import { needs } from './needed-option.ts';

export function addBackups(gantry: Command, outputOption: Option): void {
  const backups = gantry
    .command('backups')
    .description('the scheduled backups of a cluster in S3-compatible storage');
  withBucket(backups.command('list'), {})
    .description('list the backups of all groups, with the times that can be restored')
    .addOption(outputOption)
    .action(async (flags) => (await import('./commands/backups.ts')).list(flags));
  withBucket(backups.command('restore'), {
    '--group <name>': 'the group that was backed up: its brokerName',
    '-c, --config-file <file>': 'the broker.conf of the new broker, whose store is empty',
  })
    .description('make the store of a broker from the backups of a group')
    .option('--id <id>', 'the id of the cluster; needed if several had that name')
    .option('--until <time>', 'such as 2030-01-31T12:00:00Z; the whole last backup when left out')
    .option('--keys <file>', 'the key file; encryptionKeyPath of the broker when left out')
    .action(async (flags) => (await import('./commands/backups.ts')).restore(flags));
  needs(
    backups.command('check'),
    new Option('-c, --config-file <file>', 'the broker.conf of a broker of the group'),
  )
    .description(
      "restore a group's newest backup into a scratch folder, read all of it, and remove it; exit code 9 if it is damaged",
    )
    .option('--scratch <folder>', 'where the store is made for that time', '.')
    .action(async (flags) => (await import('./commands/backups.ts')).check(flags));
  withBucket(backups.command('prune'), {})
    .description(
      'remove old backups, if brokers have no right to delete; the last one of each group stays',
    )
    .option('--id <id>', 'the id of the cluster; needed if several had that name')
    .option('--group <name>', 'only this group')
    .option('--days <count>', 'keep what a restore to this many days before the last backup needs')
    .option('--key-id <id>', 'instead remove the backups that need this key; "none" for plain ones')
    .option('--dry-run', 'only say what would be removed')
    .action(async (flags) => (await import('./commands/backups.ts')).prune(flags));
}

/** Adds the options for the bucket. `more` maps further required options to their help texts. */
function withBucket(command: Command, more: Readonly<Record<string, string>>): Command {
  const needed = {
    '--endpoint <url>': 'the S3 server, such as https://s3.example.com',
    '--bucket <name>': 'the bucket',
    '--cluster <name>': 'the cluster that was backed up',
    ...more,
  };
  for (const [flags, meaning] of Object.entries(needed)) needs(command, new Option(flags, meaning));
  return command
    .hook('preAction', requireKeys)
    .option(
      '--credentials <folder>',
      'has the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and perhaps AWS_SESSION_TOKEN',
    )
    .option('--sts-endpoint <url>', 'get the keys by web identity, from this STS')
    .option('--role-arn <arn>', 'the role for web identity')
    .option('--pod-identity-endpoint <url>', 'get the keys by pod identity, from this agent')
    .option('--token-file <file>', 'the token for web identity or pod identity')
    .option('--prefix <folder>', 'the folder in the bucket')
    .option('--region <name>', 'the region of the bucket', 'us-east-1')
    .option('--virtual-host', 'name the bucket in the host name, not in the path')
    .option('--ca <file>', 'the authorities of the server (PEM); the public ones when left out');
}

function requireKeys(command: Command): void {
  const sources = ['credentials', 'stsEndpoint', 'podIdentityEndpoint'];
  if (sources.some((name) => command.getOptionValue(name) !== undefined)) return;
  command.error('error: expected --credentials, --sts-endpoint or --pod-identity-endpoint');
}
