/** The command line of `gantry migrate`. Its code is loaded only when it runs. */
import type { Command, Option } from 'commander';

export function addMigrate(gantry: Command, outputOption: Option): void {
  gantry
    .command('migrate')
    .description('move a cluster of Apache RocketMQ to Gantry')
    .command('check')
    .description('report what works, what differs and what blocks; it changes nothing')
    .option(
      '-n, --nameserver <addresses>',
      'look at the running cluster of these name servers; GANTRY_ACCESS_KEY and GANTRY_SECRET_KEY sign the requests',
    )
    .option(
      '-c, --config-file <files...>',
      'look at files of brokers, containers, name servers, controllers and proxies, and at their stores',
    )
    .option('-f, --file <files...>', "look at resources of Apache's operator and their ConfigMap")
    .option('--store <folders...>', 'look at these stores: the storePathRootDir of brokers')
    .option('--manifest <file>', 'write the manifests for the same cluster into this new file')
    .option(
      '--tls <file>',
      'connect by TLS, and trust the certificate authorities in this PEM file',
    )
    .option(
      '--connect-as <file>',
      'use the TLS settings and the administrator of the server with this properties file',
    )
    .addOption(outputOption)
    .action(async (flags) => (await import('./check.ts')).check(flags));
}
